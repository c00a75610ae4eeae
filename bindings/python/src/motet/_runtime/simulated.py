"""SimulatedLoop: an event loop in the time of a test kit.

Knows a kit's clock, and how to let its systems run. Must never know what they do.
"""

import asyncio
import math
import random
import selectors
from collections.abc import Callable
from typing import Any

from motet import _native

#: The longest wait of a loop without a timer, in seconds.
LONGEST = 86400.0
#: The largest number of steps without passing time.
MOST_AT_ONCE = 1_000_000
#: If so many nanoseconds pass at once, the kit has skipped them. They count as a second, so that an idle test ends too.
_SKIPPED = 30 * 10**9
_BETWEEN_WATCHES = 10**9 // 2


class SimulatedLoop(asyncio.SelectorEventLoop):
    """Waits in the time of the kit, which passes at once if there is nothing else to do."""

    def __init__(self, kit: Any, seed: int) -> None:
        super().__init__(_Selector(kit, self))
        self._kit = kit
        #: Chooses the next of the actors that have direct messages.
        self.random = random.Random(seed)
        #: The nanoseconds that may still pass without being skipped, and what is called once when they have.
        self.budget = math.inf
        self.on_spent: Callable[[], object] = lambda: None
        #: These are called once or twice in a simulated second. A timer would keep the kit from skipping idle time.
        self.watches: list[Callable[[], None]] = []
        self._unwatched = 0

    def _pause(self, timeout: float | None) -> float:
        """Returns the seconds until the next timer. asyncio itself waits at most a day, which would cut each jump."""
        if timeout is None or timeout < LONGEST:
            return LONGEST if timeout is None else max(timeout, 0)
        return float(min(self._scheduled[0].when() - self.time(), 366 * 86400))  # type: ignore[attr-defined]

    def _note_passed(self, nanoseconds: int) -> bool:
        """Returns whether that has spent the budget."""
        # After some months, a float is too coarse for nanoseconds, and asyncio would never find its timer due.
        self._clock_resolution = max(1e-9, math.ulp(self.time()))
        self._unwatched += nanoseconds
        if self._unwatched >= _BETWEEN_WATCHES:
            self._unwatched = 0
            for watch in self.watches:
                watch()
        self.budget -= nanoseconds if nanoseconds < _SKIPPED else 10**9
        if self.budget > 0:
            return False
        self.budget = math.inf
        self.on_spent()
        return True

    def start_system(self, config: Any) -> Any:
        return _native.testkit_start(self._kit, 0, config)

    def time(self) -> float:
        return _native.testkit_now(self._kit) / 1e9

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:  # type: ignore[override]
        """Runs it now, because another thread could not use the time of the kit."""
        future = self.create_future()
        try:
            future.set_result(func(*args))
        except Exception as error:
            future.set_exception(error)
        return future


class _Selector(selectors.DefaultSelector):
    """Runs the systems of the kit, one step after the other, until the loop has work."""

    def __init__(self, kit: Any, loop: SimulatedLoop) -> None:
        super().__init__()
        self._loop = loop
        self._kit = kit
        self._at_once = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        end = _native.testkit_now(self._kit) + math.ceil(self._loop._pause(timeout) * 1e9)
        while True:
            stepped = _native.testkit_step(self._kit)
            self._at_once += 1
            if self._at_once > MOST_AT_ONCE:
                self._at_once = 0
                raise RuntimeError(
                    f"{MOST_AT_ONCE} things have happened without time passing: actors keep each other busy"
                )
            ready = super().select(0)
            left = end - _native.testkit_now(self._kit)
            if ready or left <= 0:
                return ready
            if not stepped and (passed := _native.testkit_skip(self._kit, left)) != 0:
                if passed < 0:
                    raise TimeoutError("the test has reached the end of the kit's clock, after 292 years")
                self._at_once = 0
                if self._loop._note_passed(passed):
                    return ready
