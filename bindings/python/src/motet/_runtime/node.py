"""Node: one system as the engine knows it: its handles, and the event loop that runs its actors.

Knows the descriptor of the polled dispatcher, which wakes the loop. Then the ActorRunner runs a batch.
Threads of the engine never call this code.
"""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import itertools
import threading
from collections.abc import AsyncGenerator, Callable, Coroutine, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import msgpack

from motet import _native
from motet._actors.timers import TICK
from motet._base.codes import Code
from motet._base.errors import Error, describe, make_error
from motet._binding import Post
from motet._messages.messages import all_types, listen
from motet._refs.asks import Asks
from motet._refs.refs import LOOK, ActorRef
from motet._refs.scope import current
from motet._runtime.codec import Codec
from motet._runtime.log import LogReader, SystemLog
from motet._runtime.meters import HandlerWatch
from motet._runtime.requests import Requests
from motet._runtime.runner import ActorRunner
from motet._runtime.scheduler import Scheduler
from motet._runtime.simulated import SimulatedLoop
from motet.signals import PoisonPill

if TYPE_CHECKING:
    from motet._features.trace import TraceBridge
    from motet._system.system import System


class Node:
    """One running system. Handlers run on loop; everything else may be called from any thread."""

    def __init__(
        self, system: System, config: Any, loop: asyncio.AbstractEventLoop, log: LogReader, bridge: TraceBridge | None
    ) -> None:
        self.system = system
        self.loop = loop
        self.bridge = bridge
        #: No handler runs, and none will run.
        self.closed = False
        #: The loop has ended before the system. The system closes for this reason.
        self.loop_ended = False
        self.forked = False
        self._slow_after = _native.config_duration(config, "actor.slow-handler-after") / 1e9
        declared = all_types()
        for known in declared:
            _native.config_declare(config, known.schema)
        start = loop.start_system if isinstance(loop, SimulatedLoop) else _native.system_start
        #: Of the system, also when that is closed.
        self.any_handle = start(config)
        self.log = SystemLog(log, config, self.any_handle, "system")
        self.actor_log = SystemLog(log, config, self.any_handle, "actor")
        self.dispatcher = _native.dispatcher_new(self.any_handle)
        self.codec = Codec(self, declared)
        listen(self.codec, declared)
        self.requests = Requests(self)
        self.tick_type = self.codec.number(TICK)
        #: For actors and asks.
        self.numbers = itertools.count(1)
        self.asks = Asks(self)
        self.scheduler = Scheduler(self)
        self.runner = ActorRunner(self)
        self._endings: set[Callable[[], None]] = set()
        self._running: set[asyncio.Task[Any]] = set()
        self._lock = threading.Lock()
        self._awaited: set[object] = set()  # one for each wait of another thread for the loop; under _lock
        self._loop_over = False  # the loop takes no more work of other threads; under _lock
        self._guard: AsyncGenerator[None] | None = None

    @property
    def handle(self) -> Any:
        """Of the system, for calls that need it open. Says so when it has ended with its loop."""
        if self.loop_ended and self.closed:
            raise self.closed_error()
        return self.any_handle

    def attach(self) -> None:
        """Has the loop wake up for work; on the loop's own thread."""
        self._descriptor = _native.dispatcher_fd(self.dispatcher)
        contextvars.Context().run(self.loop.add_reader, self._descriptor, _Reader(self))
        self._handler_watch = HandlerWatch(self, self._slow_after)

    def close_with_loop(self) -> None:
        """Has the loop of a program close the system when it ends; on the loop's own thread.

        asyncio.run() closes the generators that its loop still has, while coroutines can still run.
        """

        async def guard() -> AsyncGenerator[None]:
            try:
                yield
            finally:
                if not self.closed:
                    self.loop_ended = True
                    await self.system._close_at_end()

        self._guard = guard()
        with contextlib.suppress(StopIteration):
            self._guard.__anext__().send(None)  # from here on the loop knows it

    def ref(self, path: str) -> ActorRef:
        return ActorRef(self, _native.system_ref(self.handle, path))

    def log_stack_trace(self, form: str, actor: ActorRef, trace: bytes | None, text: str, error: BaseException) -> None:
        """Logs the failure of a handler, unless the engine writes the only line about it, or it has come too often."""
        name = _native.log_failed_actor(actor._handle, trace).decode(errors="replace")
        if name and _native.log_admit_stack_trace(self.any_handle, text):
            self.actor_log.error(form, name, text, exc_info=error)

    def trace(self) -> bytes | None:
        """Returns the trace context of the running code, if that works for this node."""
        if self.bridge is not None:
            traceparent, tracestate, baggage = self.bridge.current()
            try:
                return (
                    (_native.trace_import(self.any_handle, traceparent, tracestate, baggage) or None)
                    if traceparent or baggage
                    else None
                )
            except Error:  # the system has closed, which the call with this trace reports
                return None
        scope = current.get()
        return scope.trace if scope is not None and scope.node is self else None

    def share_trace(self, trace: bytes | None) -> Callable[[], object]:
        """Makes a trace context the current one of the bridge. Returns a function that restores the previous one."""
        if self.bridge is None or trace is None:
            return lambda: None
        try:
            baggage = _native.trace_baggage_header(self.any_handle, trace).decode()
            tracestate = _native.trace_state(self.any_handle, trace).decode()
        except Error:  # the system has closed
            baggage = tracestate = ""
        return self.bridge.enter(
            _native.trace_format(trace), tracestate, baggage, functools.partial(self._annotate, trace)
        )

    def _annotate(self, trace: bytes, kind: str, text: str, time: int, attributes: Mapping[str, object]) -> bool:
        """Never raises, because the tracing of a handler must not make it fail."""

        def plain(value: object) -> object:
            return (
                dict(value)
                if isinstance(value, Mapping)
                else list(value)
                if isinstance(value, Sequence)
                else str(value)
            )

        try:
            change = [kind, str(text), int(time), {str(key): value for key, value in attributes.items()}]
            packed = msgpack.packb(change, default=plain, unicode_errors="backslashreplace")
            return bool(_native.trace_annotate(self.any_handle, trace, packed) == 1)
        except Exception as error:
            self.actor_log.warning("a change of the current span is lost: %s", describe(error))
            return False

    async def post(self, target: ActorRef, call: Any, key: str | None, timeout: float, *, wants_reply: bool) -> Any:
        """Stores a call for a durable entity. It is here because the messages of the engine depend on ActorRef."""
        if key is not None and not isinstance(key, str):
            raise TypeError(f"an idempotency_key is a str, not {key!r}")
        if key == "":  # for the engine that means no key, so each repetition would count
            raise make_error(Code.INVALID, "the idempotency_key is empty: give 1 to 256 bytes, or None")
        return await target.ask(Post(key or "", call, wants_reply), timeout)

    async def graceful_stop(self, target: Any, message: Any, timeout: float) -> None:
        """Stops an actor. Its end is reported like the reply to an ask."""
        message = PoisonPill() if message is None else message
        await self.asks.graceful_stop(target, message, timeout)

    def submit[T](self, work: Coroutine[Any, Any, T]) -> concurrent.futures.Future[T] | None:
        """Runs a coroutine on the loop of the system, which does not end before; from any thread.

        None when it has ended.
        """
        wait = object()
        try:
            if not self._keep_loop(wait):
                return None
            future = asyncio.run_coroutine_threadsafe(work, self.loop)
            future.add_done_callback(lambda _: self._awaited.discard(wait))
            return future
        except BaseException:  # Ctrl-C: the caller no longer waits
            self._awaited.discard(wait)
            raise

    async def serve(self) -> None:
        """Runs a loop that has no other purpose, until the system has closed and no thread waits for it."""
        await self.wait_closed()
        while not self._end_loop():
            await asyncio.sleep(LOOK)

    def _keep_loop(self, wait: object) -> bool:
        """Keeps the loop running until a wait is discarded. Returns False if the loop has ended."""
        with self._lock:
            if not self._loop_over:
                self._awaited.add(wait)
            return not self._loop_over

    def _end_loop(self) -> bool:
        with self._lock:
            self._loop_over = not self._awaited
            return self._loop_over

    async def wait_closed(self) -> None:
        """Waits, on any loop, until no handler runs."""
        loop, ended = asyncio.get_running_loop(), asyncio.Event()

        def tell() -> None:
            with contextlib.suppress(RuntimeError):  # that loop has ended
                loop.call_soon_threadsafe(ended.set)

        call = self.at_end(tell)
        try:
            await ended.wait()
        finally:
            call()

    def at_end(self, call: Callable[[], object]) -> Callable[[], None]:
        """Calls a function once, when the system has ended. Returns a function that calls it earlier."""

        def once() -> None:
            with self._lock:
                waiting = once in self._endings
                self._endings.discard(once)
            if waiting:
                call()

        with self._lock:
            self._endings.add(once)
        if self.closed:
            once()
        return once

    def start_task[T](
        self, work: Coroutine[Any, Any, T], context: contextvars.Context | None = None
    ) -> asyncio.Task[T]:
        """Runs an awaitable without a waiter as a task, which the loop alone would not keep alive.

        asyncio.run() cancels the tasks that it finds, before it closes the system. It is not to find these: a handler
        that runs may end, as at any close.
        """
        task = self.loop.create_task(work, context=context)
        asyncio._unregister_task(task)
        self._running.add(task)
        task.add_done_callback(self._running.discard)
        return task

    def raise_later(self, error: BaseException) -> None:
        """Passes SystemExit and similar exceptions to the loop, after the present batch."""

        def leave() -> None:
            raise error

        self.loop.call_soon(leave)

    def closed_error(self) -> Error:
        """Returns the error for a call that needs an open system."""
        if self.loop_ended:
            return make_error(
                Code.CLOSED,
                "the system has closed, because its event loop has ended: "
                "a system that is made in a coroutine ends with asyncio.run(). "
                "Use it inside that run, or make it outside of any coroutine",
            )
        return make_error(Code.CLOSED, "the system is closed")

    def finish(self) -> None:
        """Ends what waits for a system that is closed; on the loop's own thread, or when that loop does not run.

        Idempotent.
        """
        with self._lock:
            if self.closed:
                return
            self.closed = True
            endings = list(self._endings)
        if not self.loop.is_closed():
            self.loop.remove_reader(self._descriptor)
        if self._guard is not None and not self._guard.ag_running:  # type: ignore[attr-defined]
            with contextlib.suppress(StopIteration):
                self._guard.aclose().send(None)
        self.scheduler.close()
        for task in list(self._running):  # handlers that were cut off
            if self.loop.is_closed():  # it can cancel nothing
                task._log_destroy_pending = False  # type: ignore[attr-defined]
                if (coroutine := task.get_coro()) is not None:  # an eager task that is done has none
                    coroutine.close()
            elif task is not asyncio.current_task(self.loop):
                task.cancel()
        self.asks.close()
        for call in endings:
            try:
                call()
            except Exception:
                self.log.exception("a function that waited for the end of the system failed")


class _Reader:
    """Called when work waits. A closed loop drops this function, which closes a system that is still open."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._run_batch = node.runner.run_batch

    def __call__(self) -> None:
        self._run_batch()

    def __del__(self) -> None:
        if not self._node.closed and not self._node.forked:
            self._node.system._loop_is_closed()
