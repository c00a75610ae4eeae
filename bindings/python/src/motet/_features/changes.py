"""Changes: a subscription as an async iterator.

Knows an actor that takes each change at once, so a slow reader blocks neither a mailbox nor the close of the system.
"""

import asyncio
import contextlib
import threading
from collections import OrderedDict
from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass
from typing import Any

from motet._actors.actor import Actor, Props
from motet._actors.context import Context
from motet._base.codes import Code
from motet._base.errors import Error, make_error
from motet._handlers.results import UNHANDLED
from motet._refs.refs import ActorRef
from motet._refs.scope import running_loop
from motet.signals import Failure, Terminated

#: The number of keys with unread changes at which an iterator fails.
MOST_UNREAD = 1_000_000


async def changes[M, T](
    source: ActorRef,
    subscribe: Callable[[Context], Code],
    kind: type[M],
    read: Callable[[M], T],
    key: Callable[[T], str] | None = None,
) -> AsyncGenerator[T]:
    """Yields what `read` makes of the messages of a subscription, which are of the class `kind`.

    subscribe: sends the request, in the subscriber. key: tells several values apart; None: there is one value.
    """
    unread: _Unread[T] = _Unread(key)
    subscriber = source._node.runner.spawn(Props(_Subscriber, source, subscribe, kind, read, unread), None)
    end = source._node.at_end(unread.end)  # an actor that is cut off has no post_stop
    try:
        while (change := await unread.take()) is not None:
            yield change[0]
    finally:
        end()
        if not source._node.forked:
            subscriber.stop()


class _Unread[T]:
    """The latest unread value of each key. The reader can be on any event loop."""

    def __init__(self, key: Callable[[T], str] | None) -> None:
        self._key = key
        self._loop = asyncio.get_running_loop()
        self._changed = asyncio.Event()
        self._lock = threading.Lock()
        self._values: OrderedDict[str, T] = OrderedDict()
        self._last: tuple[T] | None = None  # only without keys
        self._ended = False
        self._error: Error | None = None

    def put(self, value: T) -> bool:
        """Returns False if too many keys are unread."""
        with self._lock:
            if self._ended:
                return True
            self._values["" if self._key is None else self._key(value)] = value
            count = len(self._values)
        if count == 1:
            self._wake()
        return count < MOST_UNREAD

    def end(self, error: Error | None = None) -> None:
        with self._lock:
            if self._ended:
                return
            self._ended, self._error = True, error
        self._wake()

    async def take(self) -> tuple[T] | None:
        """Returns the next value; None after the end."""
        while True:
            self._changed.clear()
            with self._lock:
                taken = (self._values.popitem(last=False)[1],) if self._values else None
                ended = self._ended
            if taken is None and ended:
                if self._error is not None:
                    raise self._error
                return None
            if taken is None:
                await self._changed.wait()
            elif self._key is not None:
                return taken
            elif taken != self._last:
                self._last = taken
                return taken

    def _wake(self) -> None:
        if self._loop is running_loop():
            self._changed.set()
            return
        with contextlib.suppress(RuntimeError):  # that loop has ended
            self._loop.call_soon_threadsafe(self._changed.set)


@dataclass
class _Subscriber(Actor):
    _source: ActorRef
    _subscribe: Callable[[Context], Code]
    _kind: type
    _read: Callable[[Any], Any]
    _unread: _Unread[Any]

    def pre_start(self, context: Context) -> None:
        if (code := self._subscribe(context)) not in (Code.OK, Code.CLOSED):
            self._fail(context, code, "the subscription was not delivered")

    def receive(self, context: Context, message: Any) -> Any:
        if isinstance(message, Failure):
            self._fail(context, message.code, message.error)
        elif isinstance(message, Terminated):
            self._fail(context, Code.STOPPED, "it has stopped, or its node was lost")
        elif not isinstance(message, self._kind):
            return UNHANDLED
        elif not self._unread.put(self._read(message)):
            self._fail(context, Code.QUEUE_FULL, f"the reader has not taken the changes of {MOST_UNREAD} keys")
        return None

    def post_stop(self, context: Context) -> None:
        self._unread.end()

    def _fail(self, context: Context, code: Code, reason: str) -> None:
        self._unread.end(make_error(code, f"the changes of {self._source} end: {reason}"))
        context.stop()
