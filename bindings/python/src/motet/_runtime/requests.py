"""Requests of the engine to the program: to run a shutdown task, or to look up addresses.

Knows which function of the program answers what. Must never know why something is asked: that is the engine's business.
"""

import contextvars
import threading
from collections.abc import Awaitable, Callable
from functools import partial
from inspect import isawaitable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._base.codes import Code
from motet._base.errors import Error, describe, sayable
from motet._refs.scope import Scope, current

if TYPE_CHECKING:
    from motet._features.discovery import Discovery
    from motet._runtime.node import Node

#: A task: plain or async, without arguments.
Function = Callable[[], Awaitable[object] | object]


class Requests:
    """Answers the requests of one system with its waiting tasks and its discovery."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._lock = threading.Lock()
        self._tasks: dict[int, Function] = {}
        self._discovery: Discovery

    def add_task(self, phase: str, name: str, function: Function) -> int:
        with self._lock:  # it may be its turn before its number is known here
            number = _native.shutdown_add_polled(self._node.dispatcher, phase, name)
            self._tasks[number] = function
        return number

    def cancel_task(self, number: int) -> bool:
        if _native.shutdown_cancel(self._node.handle, number) != 0:
            return False
        with self._lock:
            self._tasks.pop(number, None)
        return True

    def set_discovery(self, discovery: Discovery) -> None:
        self._discovery = discovery
        _native.discovery_set_polled(self._node.dispatcher)

    def begin(self, kind: int, number: int) -> None:
        """Handles a request, on the thread of the loop."""
        answer: Callable[[], Awaitable[str | None]] = self._look_up
        if kind == _native.DELIVERY_TASK:
            with self._lock:
                answer = partial(_run, self._tasks.pop(number))
        self._node.start_task(self._answer(number, answer), contextvars.Context())

    async def _answer(self, number: int, answer: Callable[[], Awaitable[str | None]]) -> None:
        current.set(Scope(self._node, None, None))
        code, text = Code.OK, None
        try:
            text = await answer()
        except BaseException as error:
            if isinstance(error, Error) and error.code < 0:
                code, text = error.code, sayable(error.message)
            else:
                code, text = Code.FAILED, describe(error)
            if not isinstance(error, Exception):
                raise
            if code is Code.FAILED:
                self._node.log.error("a request of the engine failed: %s", text, exc_info=error)
        finally:
            _native.dispatcher_answer(self._node.dispatcher, number, int(code), text)

    async def _look_up(self) -> str:
        found = await _result(self._discovery.lookup())
        if not isinstance(found, (list, tuple, set, frozenset)):
            raise TypeError(f"lookup() of the discovery returned {found!r}; expected a list of addresses")
        return sayable(",".join(found))


async def _run(task: Function) -> None:
    await _result(task())


async def _result(value: Any) -> Any:
    return await value if isawaitable(value) else value
