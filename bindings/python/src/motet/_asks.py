"""Asks: the open asks of one system. Its base class sends the direct ones; see docs/internals/direct-messages.md.

Knows the futures that wait for replies, and their event loops. Must never know how an actor handles a message.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._codes import Code
from motet._scope import HandlerScope, outside_spans
from motet.errors import describe, make_error
from motet.refs import ActorRef

if TYPE_CHECKING:
    from motet._node import Node

#: The seconds between two looks at the asks that the engine does not know.
_TICK = 0.01


class Asks(_native.AsksBase):
    """It can be used from any thread. A reply goes to the loop that waits for it."""

    __slots__ = ("_node",)

    def __init__(self, node: Node) -> None:
        self.dispatcher = node.dispatcher
        self.numbers = node.numbers
        self.futures = {}
        self.young = set()
        self.nobody = _native.system_ref(node.any_handle, "/temp/closed")
        self.loop = node.loop
        self.loop_names_thread = hasattr(node.loop, "_thread_id")
        self.replies = []
        self._node = node

    def ask_encoded(
        self, target: Any, message: Any, timeout: float, trace: bytes | None, send: Callable[..., int | None] = _native.dispatcher_ask
    ) -> asyncio.Future[Any]:
        """Asks through the engine. Returns the future of the reply."""
        node = self._node
        number, data = node.codec.encode(message)
        scope = outside_spans()
        if type(scope) is HandlerScope and scope.asks_itself(target):
            raise make_error(
                Code.INVALID_STATE,
                f"{ActorRef(node, target)} asks itself with {node.codec.name(number)} while it handles a message: it takes the question "
                "only after that. Tell it, or call the function that answers",
            )
        correlation = next(self.numbers)
        future = self.futures[correlation] = asyncio.get_running_loop().create_future()
        try:
            code = send(self.dispatcher, target, correlation, number, data, round(timeout * 1000) if timeout > 0.001 else 1, trace)
            if code and code != Code.CLOSED:
                raise make_error(code, f"ask {ActorRef(node, target)}: {_native.code_text(code)}")
        except BaseException:
            self.futures.pop(correlation, None)
            raise
        if code or node.closed:  # close() may have come too early to see this ask
            self.fail_closed(correlation)
        return future

    def answer(self, correlation: int, answered: bool, number: int, sender: Any, data: bytes) -> None:
        """Ends an ask that the engine knows."""
        future, codec = self.futures.pop(correlation, None), self._node.codec
        if future is None or future.done():
            if answered:
                _native.dispatcher_late_reply(self.dispatcher, sender, number, data)
            return
        if not answered:
            _settle(future, future.set_exception, make_error(number, data.decode(errors="replace")))
            return
        try:
            answer = codec.decode(number, data, sender)
        except Exception as error:
            reason = str(error) if isinstance(error, ValueError) else describe(error)
            _settle(future, future.set_exception, make_error(Code.MISFIT, f"reply {codec.name(number)}: {reason}"))
        else:
            _settle(future, future.set_result, answer)

    def resume_soon(self) -> None:
        self.loop.call_soon(self._resume, context=contextvars.Context())

    def _resume(self) -> None:
        """Resumes the tasks that have got direct replies. A callback of the loop for each would be an eighth of an ask."""
        replies, self.replies = iter(self.replies), []
        try:
            for future, reply in replies:
                if waiters := future._callbacks:  # only the task that asks has the future
                    ((resume, variables),) = waiters
                    future.remove_done_callback(resume)
                    future.set_result(reply)
                    variables.run(resume, future)
                else:
                    self.settle(future, reply)
        finally:
            for future, reply in replies:  # a task has raised SystemExit or KeyboardInterrupt
                self.settle(future, reply)

    def settle(self, future: asyncio.Future[Any], reply: Any) -> None:
        _settle(future, future.set_result, reply)

    def fail_closed(self, correlation: int) -> None:
        if (future := self.futures.pop(correlation, None)) is not None:
            _settle(future, future.set_exception, self._node.closed_error())

    def number_of(self, cls: type) -> int:
        return self._node.codec.number_of(cls)

    def start_ticks(self) -> None:
        loop = self.loop
        if loop is asyncio._get_running_loop():
            loop.call_later(_TICK, self._tick, context=contextvars.Context())
        else:
            with contextlib.suppress(RuntimeError):  # the loop has ended, which closes the system
                loop.call_soon_threadsafe(self.start_ticks, context=contextvars.Context())

    def _tick(self) -> None:
        try:
            self.hand_over_old(False)
        finally:
            self.ticking = False  # before the last look, because another thread can ask in between
            if self.young and not self.ticking:
                self.ticking = True
                self.start_ticks()

    def close(self) -> None:
        """Fails all open asks. The scheduler is closed before."""
        self.hand_over_old(True)
        for correlation in list(self.futures):
            self.fail_closed(correlation)


def _settle(future: asyncio.Future[Any], end: Callable[[Any], None], outcome: Any) -> None:
    """Ends the wait for a reply, on the loop that waits."""
    loop = future.get_loop()
    if loop is not asyncio._get_running_loop():
        with contextlib.suppress(RuntimeError):  # that loop has ended
            loop.call_soon_threadsafe(_settle, future, end, outcome)
    elif not future.done():
        end(outcome)
