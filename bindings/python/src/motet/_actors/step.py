"""Step: one handler of a durable actor. See docs/internals/actor-runner.md.

Knows whether its handler still runs, and whether it has run to its end. The engine knows only the present step of an
actor. Must never know the store, or when a message leaves.
"""

from __future__ import annotations

import asyncio
import math
import threading
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from inspect import isawaitable
from typing import TYPE_CHECKING, Any, TypeVar

from motet import _native
from motet._actors.results import Batch
from motet._base.codes import Code
from motet._base.errors import Error, describe, make_error, sayable
from motet._messages.messages import Message
from motet._refs.refs import ActorRef, outcome
from motet._refs.scope import HandlerScope, current

if TYPE_CHECKING:
    from motet._actors.cell import Cell

_T = TypeVar("_T")


class Step:
    """It can be used from any thread."""

    __slots__ = (
        "node",
        "message_id",
        "attempt",
        "_cell",
        "_lock",
        "_is_open",
        "_interruption",
        "_is_dropped",
        "_is_completed",
        "_kept",
    )

    def __init__(self, cell: Cell) -> None:
        self.node = cell.node
        self.message_id = _native.step_message_id(cell)
        self.attempt = _native.step_attempt(cell) if self.message_id else 0
        self._cell = cell
        self._lock = threading.Lock()  # the step cannot end between the look at _is_open and the call of the engine
        self._is_open = True
        self._interruption: str | None = None
        self._is_dropped = False
        self._is_completed = False
        #: The state or its error, for the generator of a stream, which runs after the step.
        self._kept: tuple[Any] | Error | None = None

    def run(self, handler: Callable[..., Any], *arguments: Any) -> Any:
        """Calls the handler. The step ends with it, or with the awaitable that this returns."""
        shared: Any = current.get()
        current.set(HandlerScope(self.node, self._cell, shared.trace, shared.call, self))
        try:
            result = handler(*arguments)
            return self._finish(result) if isawaitable(result) else self._end(result)
        except BaseException:
            self.drop()
            raise

    async def _finish(self, waiting: Awaitable[Any]) -> Any:
        try:
            result = await waiting
            if (task := asyncio.current_task()) is not None and task.cancelling():
                self.interrupt("its handler was canceled")
            return self._end(result)
        except BaseException:
            self.drop()
            raise

    def _end(self, result: Any) -> Any:
        if type(result) is Batch:
            raise make_error(
                Code.INVALID_STATE, "a durable actor handles one message in each step: remove batch= from its handler"
            )
        if hasattr(result, "__anext__"):
            try:
                self._kept = (self.state(object),)
            except Error as error:
                self._kept = error
        with self._lock:
            self._is_open = False
        if self._interruption is not None:
            self.drop(self._interruption)
        return result

    def interrupt(self, reason: str) -> None:
        """Drops the step at its end, even if its handler returns. Has no effect after the end."""
        self._interruption = self._interruption or reason

    def drop(self, reason: str | None = None) -> None:
        """Ends a step that must not be stored, before its turn is completed.

        None: the cell reports this to the engine.
        """
        with self._lock:
            self._is_open, self._is_dropped = False, True
        if reason is not None:
            _native.step_abort(self._cell, reason)

    def call(self, function: Callable[..., _T], *arguments: Any) -> _T:
        """Calls a function of the engine that needs this step."""
        with self._lock:
            if self._is_open:
                return function(self._cell, *arguments)
        raise make_error(
            Code.INVALID_STATE, "the step of this context has ended with its handler: tell the actor a message instead"
        )

    def state(self, cls: type) -> Any:
        """Returns the state, which must be of this class; None if there is none."""
        if isinstance(self._kept, Error):
            raise self._kept
        state = self._read() if self._kept is None else self._kept[0]
        if state is not None and not isinstance(state, cls):
            raise self._reject(f"{cls.__name__} is expected, not {type(state).__name__}")
        return state

    def _read(self) -> Any:
        number, data = self.call(_stored)
        try:
            state = self.node.codec.decode(number, data, None) if number else None
        except Exception as error:
            raise self._reject(sayable(str(error)) or describe(error)) from None
        if type(state) is Message:
            raise self._reject("this program has registered no class for its type")
        return state

    def _reject(self, reason: str) -> Error:
        try:
            if self._kept is None:
                self.call(_native.step_reject_state, reason)
        except Error as error:
            return error
        return make_error(Code.TYPE_MISMATCH, f"the state: {reason}")

    def complete(self, handled: int, code: int, text: str | None) -> int:
        """Completes the turn. The lock keeps other threads from sending ahead of this step, or into the next one."""
        with self._lock:
            self._is_completed = True
            return _native.dispatcher_complete(self.node.dispatcher, self._cell.number, handled, code, text)

    def _refusal(self) -> int:
        """The tasks of a dropped step send nothing."""
        return Code.CLOSED if self.node.closed else Code.NOT_STORED if self._is_dropped else 0

    def tell(self, target: Any, sender: Any, number: int, data: Any, trace: bytes | None) -> int:
        """Sends a message with this step, or behind it once it is completed.

        target: None for a reply without an asker.
        """
        with self._lock:
            if code := self._refusal():
                return code
            if not self._is_completed:
                return _native.step_tell(self._cell, target, sender, number, data, trace)
            if target is None:  # a stored message expects no reply
                return 0 if self.message_id else _native.ref_reply(self._cell, None, number, data, trace)
            try:
                return _native.ref_tell(self.ask_target(target), sender, number, data, trace)
            except Error as error:
                return error.code

    def publish(self, sender: Any, number: int, data: Any, trace: bytes | None) -> int:
        """The engine would add a late event to another step, which can be dropped."""
        return self._refusal() or self.call(_native.step_publish, sender, number, data, trace)

    def _tell_encoded(self, target: ActorRef, message: Any, sender: Any, trace: bytes | None) -> Code:
        """`ActorRef.tell` calls this in the scope of the step."""
        if target._node.closed:
            return Code.CLOSED
        return outcome(self.tell(target._handle, sender, *target._node.codec.encode(message), trace))

    def ask_target(self, target: Any) -> Any:
        """Returns the handle for one ask, stream or late message."""
        return _native.step_ask_target(self._cell, target)


def _stored(cell: Cell) -> tuple[int, bytes]:
    number = _native.step_state_type(cell)
    return number, _native.step_state(cell) if number else b""


def schedule(
    after: float | timedelta | None,
    at: datetime | None,
    every: float | timedelta | None,
    cron: str | None,
    zone: object,
    on_start: bool,
) -> str:
    """Returns the schedule of a reminder, as motet_step_remind() takes it."""
    given = sum(value is not None for value in (after, at, every, cron)) + on_start
    if given != 1:
        raise TypeError(f"a reminder has {given} schedules: give one of after, at, every, cron and on_start")
    if (cron is None) != (zone is None):
        raise TypeError('cron and zone belong together, as in cron="0 6 1 * *", zone="Europe/Berlin"')
    if after is not None:
        return f"after {_milliseconds(after)}ms"
    if every is not None:
        return f"every {_milliseconds(every)}ms"
    if at is not None:
        if at.utcoffset() is None:
            raise make_error(Code.BAD_VALUE, f"at: {at} has no time zone; give it a tzinfo")
        return f"at {_milliseconds(at.timestamp())}"
    return "start" if on_start else f"cron {cron} {zone}"


def _milliseconds(time: float | timedelta) -> int:
    """Rounds up, so that no reminder is early."""
    seconds = time.total_seconds() if isinstance(time, timedelta) else time
    if not math.isfinite(seconds):
        raise make_error(
            Code.BAD_VALUE, f"the time of a reminder: {seconds} is not allowed; use a finite number of seconds"
        )
    return math.ceil(round(seconds * 1000, 3))
