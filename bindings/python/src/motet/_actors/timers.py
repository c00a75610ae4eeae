"""Timers: messages that an actor sends to itself later.

Knows what was started under which key. Must never keep time: the engine does. It delivers nothing of a timer
that was cancelled or replaced.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet.signals import Kill, PoisonPill

if TYPE_CHECKING:
    from motet._actors.cell import Cell

#: The type of a tick; its payload is the number of the timer, its message never leaves the actor.
TICK = "python.Tick"


class Timers:
    """The timers of one instance, by key. The engine identifies each by a number."""

    def __init__(self, cell: Cell) -> None:
        self._cell = cell
        self._numbers: dict[object, int] = {}
        self._timers: dict[
            int, tuple[object, Callable[[], Any], bool]
        ] = {}  # key, source of its message, whether it comes once
        self._last = 0
        #: Stashed messages without an encoding, by negative numbers. They outlast the instance, as the stash does.
        self.stashed: dict[int, object] = {}
        #: The message of a timer at which the instance has failed, for PreRestart.
        self.failed: object = None
        #: In seconds; 0: none.
        self.receive_timeout = 0.0

    def start(
        self, key: object, delay: float, message: Any, interval: float | None, fixed_rate: bool, trace: bytes | None
    ) -> None:
        number = self._numbers.get(key, self._last + 1)
        node = self._cell.node
        source = node.codec.snapshot(message)
        plan = _nanoseconds(delay), _nanoseconds(interval or 0), int(fixed_rate)
        is_for_engine = isinstance(message, PoisonPill | Kill)
        sent = node.codec.encode(message) if is_for_engine else self._tick(number)
        _native.dispatcher_timer(node.dispatcher, self._cell.number, number, *plan, *sent, trace)
        self._last = max(self._last, number)
        self._numbers[key] = number
        self._timers[number] = (key, source, interval is None)

    def cancel(self, key: object) -> None:
        number = self._numbers.pop(key, None)
        if number is not None:
            del self._timers[number]
            _native.dispatcher_timer_cancel(self._cell.node.dispatcher, self._cell.number, number)

    def set_receive_timeout(self, timeout: float) -> None:
        _native.dispatcher_receive_timeout(self._cell.node.dispatcher, self._cell.number, _nanoseconds(timeout))
        self.receive_timeout = timeout

    def take(self, payload: bytes) -> Any:
        """Returns the message of a tick; None if its timer no longer exists."""
        number = int.from_bytes(payload, "little", signed=True)
        if number < 0:
            return self.stashed.pop(number, None)
        key, message, once = self._timers.get(number, (None, None, False))
        if once:
            del self._numbers[key], self._timers[number]
        return None if message is None else message()

    def stash(self, message: object, push: Callable[[int, bytes], None]) -> None:
        """Stashes the message of a timer. If it has no encoding, it stays here, and a tick stands for it."""
        if (encoded := self.encode(message)) is not None:
            return push(*encoded)
        number = -next(self._cell.node.numbers)
        push(*self._tick(number))
        self.stashed[number] = message

    def encode(self, message: object) -> tuple[int, bytes] | None:
        """Returns None unless the message of a timer is a message of the program that could be sent."""
        try:
            encoded = self._cell.node.codec.encode(message)
        except TypeError, ValueError:
            return None
        return encoded if encoded[0] >= _native.TYPE_FIRST_USER else None

    def _tick(self, number: int) -> tuple[int, bytes]:
        return self._cell.node.tick_type, number.to_bytes(8, "little", signed=True)


def _nanoseconds(seconds: float) -> int:
    return min(round(seconds * 1e9), 2**63 - 1)
