"""Step ties the calls of one method or hook of a durable class to its step, by the number of that step.

The engine decides what a late or refused call does (docs/methods.md). This module adds only what the engine
cannot see: a value that cannot be encoded.
"""

import asyncio
import functools
import math
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from inspect import isawaitable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._base.codes import Code
from motet._base.errors import describe, make_error
from motet._handlers import calls
from motet._handlers.results import is_stream
from motet._messages.messages import MessageType
from motet._messages.pages import Row, read_page
from motet._refs.refs import ActorRef, outcome
from motet._refs.scope import HandlerScope, current

if TYPE_CHECKING:
    from motet._actors.cell import Cell
    from motet._actors.context import Context
    from motet._runtime.codec import Codec


EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class Step:
    """It can be used from any thread."""

    __slots__ = ("call_id", "attempt", "_cell", "_number")

    def __init__(self, cell: Cell) -> None:
        self._cell = cell
        self._number = _native.step_number(cell)
        self.attempt = self.call(_native.step_attempt)
        self.call_id = self.call(_native.step_message_id) if self.attempt else ""

    def run(self, handler: Callable[..., Any], context: Context, *arguments: Any) -> Any:
        """Calls the handler. The step ends with it, or with the awaitable that this returns. It includes a stream."""
        shared: Any = current.get()
        current.set(HandlerScope(self._cell.node, self._cell, shared.trace, shared.call, self))
        result = handler(context, *arguments)
        return self._finish(context, result) if isawaitable(result) or is_stream(result) else result

    async def _finish(self, context: Context, result: Any) -> Any:
        if isawaitable(result):
            result = await result
        if is_stream(result) and _native.call_is_stream(context._call):
            await calls.produce(context, result)
            result = None
        return result

    def call[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Calls a function of the engine for this step."""
        return function(self._cell, self._number, *arguments)

    @property
    def codec(self) -> Codec:
        return self._cell.node.codec

    async def read(self, reader: Any, page_name: str, row: MessageType) -> list[Row[Any, Any]]:
        """Returns the rows of a reader that the engine has made for this step."""
        asks = self._cell.node.asks
        page = asks.read(reader, page_name, functools.partial(read_page, row))
        try:
            rows: list[Row[Any, Any]] = await page
        except asyncio.CancelledError:
            asks.cancel(page)
            raise
        return rows

    def drop(self, reason: str) -> None:
        """Drops the step at its end, even if its handler returns. Has no effect after the end."""
        self.call(_native.step_abort, reason)

    def __enter__(self) -> Step:
        """Guards a part of the step. The engine drops a step after its own errors, and this does so after any other."""
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if error is not None:
            self.drop(describe(error))

    def send(self, function: Callable[..., int], *arguments: Any) -> Code:
        """Calls step_tell() or step_reply()."""
        return Code.CLOSED if self._cell.node.closed else outcome(self.call(function, *arguments))

    def _tell_encoded(self, target: ActorRef, message: Any, sender: Any, trace: bytes | None) -> Code:
        """`ActorRef.tell` calls this in the scope of the step."""
        if target._node.closed:
            return Code.CLOSED
        return self.send(_native.step_tell, target._handle, sender, *target._node.codec.encode(message), trace)

    def ask_target(self, target: Any) -> Any:
        """Returns the handle for one ask or stream."""
        return _native.step_ask_target(self._cell, target)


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
        return f"after {milliseconds(after)}ms"
    if every is not None:
        return f"every {milliseconds(every)}ms"
    if at is not None:
        if at.utcoffset() is None:
            raise make_error(Code.BAD_VALUE, f"at: {at} has no time zone; give it a tzinfo")
        return f"at {milliseconds(at.timestamp())}ms"
    return "start" if on_start else f"cron {cron} {zone}"


def time_of(nanoseconds: int) -> datetime:
    """Converts a time of the engine. Raises the error that a negative one stands for."""
    if nanoseconds < 0:
        raise make_error(nanoseconds)
    return EPOCH + timedelta(microseconds=nanoseconds // 1000)


def milliseconds(time: float | timedelta, what: str = "the time of a reminder") -> int:
    """Rounds up, so that nothing happens early."""
    seconds = time.total_seconds() if isinstance(time, timedelta) else time
    if not math.isfinite(seconds):
        raise make_error(Code.BAD_VALUE, f"{what}: {seconds} is not allowed; use a finite number of seconds")
    return math.ceil(round(seconds * 1000, 3))
