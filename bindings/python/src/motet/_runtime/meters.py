"""HandlerWatch: shows the engine the async handlers that take long, and gives it the stacks of slow ones.

It has its own thread, so that it works while the event loop is blocked. In a test kit, the loop calls it instead as the
simulated time passes. It must never change a task or a cell. See motet/binding/meter.h.
"""

import asyncio
import contextlib
import contextvars
import itertools
import math
import sys
import threading
import traceback
import weakref
from types import FrameType
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._runtime.simulated import SimulatedLoop

if TYPE_CHECKING:
    from motet._runtime.node import Node

#: The seconds between two ticks.
_TICK = 0.5
#: So many of the oldest async handlers are shown.
_MOST_TASKS = 200


class HandlerWatch:
    """A plain handler is in the meter of the scheduler. An async one gets its own when two ticks have seen it."""

    def __init__(self, node: Node, slow_after: float) -> None:
        """slow_after: the seconds after which a blocked loop is logged; 0: never."""
        self._slow_after = slow_after
        self._node = node
        self._scheduler = node.scheduler
        self._loop_thread = 0
        self._is_called = True  # and the loop has not answered
        self._blocked_ticks = 0
        self._meters: dict[asyncio.Task[None], int] = {}  # 0: seen once
        if isinstance(node.loop, SimulatedLoop):
            self._watch_in(node.loop)
            return
        node.loop.call_soon(self._answer, context=contextvars.Context())
        ended = threading.Event()
        threading.Thread(
            target=_watch, args=(weakref.ref(self), self._meters, ended), name="motet handlers", daemon=True
        ).start()
        node.at_end(ended.set)

    def _watch_in(self, loop: SimulatedLoop) -> None:
        def end() -> None:
            loop.watches.remove(self._show_tasks)
            for meter in self._meters.values():
                _native.meter_close(meter)

        loop.watches.append(self._show_tasks)
        self._node.at_end(end)

    def _answer(self) -> None:
        self._loop_thread, self._is_called = threading.get_ident(), False

    def _is_loop_blocked(self) -> bool:
        """Calls the loop, unless the last call is still open. Logs code that blocks it outside of all handlers."""
        node = self._node
        self._blocked_ticks = ticks = self._blocked_ticks + 1 if self._is_called and node.loop.is_running() else 0
        if not self._is_called:
            self._is_called = True
            with contextlib.suppress(RuntimeError):  # the loop has ended
                node.loop.call_soon_threadsafe(self._answer, context=contextvars.Context())
        if ticks == 0:
            return False
        _native.system_stall_time(node.any_handle, "polled")  # the engine measures from one call to the next
        if self._slow_after > 0 and ticks == math.ceil(self._slow_after / _TICK) and not self._runs_handler():
            node.log.warning(
                "the event loop has been blocked for %d s outside of all handlers\n%s", ticks * _TICK, self._stack(None)
            )
        return True

    def _runs_handler(self) -> bool:
        scheduler, running = self._scheduler, asyncio.current_task(self._node.loop)
        return scheduler.read_meter(scheduler.meter, _native.METER_ACTOR) != 0 or running in self._meters

    def tick(self) -> None:
        self._describe(self._scheduler.meter, None)
        self._show_tasks(asyncio.current_task(self._node.loop), self._is_loop_blocked())

    def _show_tasks(self, running: asyncio.Task[Any] | None = None, is_blocked: bool = False) -> None:
        scheduler = self._scheduler
        handlers = list(
            itertools.islice(scheduler.waiting.values(), _MOST_TASKS)
        )  # atomically, under the interpreter lock
        if is_blocked and running is not None:
            handlers += [each for each in list(scheduler.waiting.values())[_MOST_TASKS:] if each[0] is running]
        before = self._meters.copy()
        self._meters.clear()
        for task, _, context in handlers:
            meter = before.pop(task, None)
            if meter == 0 and (meter := _native.meter_open(self._node.dispatcher)):
                number = context._encoded[0] if context._encoded else self._node.asks.number_of(type(context._message))
                scheduler.show_task(meter, context._cell.number, number, context._trace)
            self._meters[task] = meter or 0
            if meter:
                # The others are not to blame for a blocked loop.
                scheduler.show_wait(
                    meter, 0 if task is running else _awaited_by(task) or (_native.METER_WAITING if is_blocked else 0)
                )
                self._describe(meter, None if task is running else task)
        for meter in before.values():
            _native.meter_close(meter)

    def _describe(self, meter: int, suspended: asyncio.Task[None] | None) -> None:
        if sequence := self._scheduler.read_meter(meter, _native.METER_WANTS_STACK):
            _native.meter_describe(meter, sequence, self._stack(suspended))

    def _stack(self, suspended: asyncio.Task[None] | None) -> str:
        """Returns the stack of a task, or else that of the loop."""
        if suspended is not None:
            frames = [(frame, frame.f_lineno) for frame in reversed(_frames_of(suspended))]
        else:
            innermost = sys._current_frames().get(self._loop_thread)
            frames = list(traceback.walk_stack(innermost)) if innermost is not None else []
        lines = (f"{frame.f_code.co_qualname} ({frame.f_code.co_filename}:{line})" for frame, line in frames)
        return "\n".join(lines).encode(errors="replace").decode()


def _watch(owner: weakref.ref[HandlerWatch], meters: dict[asyncio.Task[None], int], ended: threading.Event) -> None:
    """Between two ticks it does not keep the system, which a program can drop without a close."""
    while not ended.wait(_TICK) and (watch := owner()) is not None:
        watch.tick()
        del watch
    for meter in meters.values():
        _native.meter_close(meter)


def _frames_of(task: asyncio.Task[None]) -> list[FrameType]:
    """Returns the frames of a suspended task, the outermost first. Task.get_stack() has only that one."""
    frames = []
    awaited: Any = task.get_coro()
    while (frame := getattr(awaited, "cr_frame", None) or getattr(awaited, "gi_frame", None)) is not None:
        frames.append(frame)
        awaited = getattr(awaited, "cr_await", None) or getattr(awaited, "gi_yieldfrom", None)
    return frames


def _awaited_by(task: asyncio.Task[None]) -> int:
    """Returns the word WAITS. The first frame is that of the cell."""
    if correlation := getattr(getattr(task, "_fut_waiter", None), "correlation", 0):
        return int(correlation)
    modules = (frame.f_globals.get("__name__", "") for frame in _frames_of(task)[1:][-2:])
    is_in_motet = any(module.startswith("motet.") for module in modules)
    return _native.METER_WAITING if is_in_motet else 0
