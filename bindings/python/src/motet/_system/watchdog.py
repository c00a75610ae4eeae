"""Watchdog: ends a service after a signal, or when its node has ended, also if a handler blocks the event loop.

Knows signals and the main thread. Must never know how a system closes.
"""

import asyncio
import contextlib
import signal
import threading
from typing import TYPE_CHECKING

from motet import _native
from motet._base.errors import Error
from motet._features.shutdown import ShutdownReason

if TYPE_CHECKING:
    from motet._system.system import System

#: The seconds for which a closed system waits for a handler that blocks its event loop.
LAST_HANDLER = 2.0
#: The seconds between two checks whether a node has ended without its event loop.
WATCH = 1.0

_SIGNALS = (signal.SIGTERM, signal.SIGINT)


class Watchdog:
    """For the main thread. Python runs the handlers of signals there, also while other code waits."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._closing = self._blocked = False
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._watch, name="motet watchdog", daemon=True)

    def __enter__(self) -> Watchdog:
        node = self._system._node
        if node.loop is asyncio.get_running_loop() and not node.scheduler.simulated:
            self._thread.start()
        return self

    def __exit__(self, *error: object) -> None:
        self._done.set()
        if self._thread.is_alive():
            self._thread.join()
        signal.signal(signal.SIGTERM, signal.SIG_DFL)

    async def wait_for_end(self) -> None:
        """Waits until the system has closed, or a signal has begun its close.

        A further signal has its default effect.
        """
        loop, stopped = asyncio.get_running_loop(), asyncio.Event()
        for number in _SIGNALS:
            loop.add_signal_handler(number, stopped.set)  # it wakes the loop, whichever thread receives the signal
            signal.signal(number, self._handle)
        waits = [asyncio.ensure_future(self._system._wait_for_end()), asyncio.ensure_future(stopped.wait())]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for number in _SIGNALS:
                loop.remove_signal_handler(number)
            self._closing = True
            signal.signal(signal.SIGTERM, self._handle)
            for wait in waits:
                wait.cancel()

    def _handle(self, number: int, frame: object) -> None:
        if self._blocked:
            raise SystemExit(
                f"{self._system!r} has ended, and its event loop is still blocked; "
                "use asyncio.to_thread for blocking work"
            )
        if self._closing:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
        with contextlib.suppress(Error):  # it has closed
            _native.shutdown_begin(self._system._node.any_handle, int(ShutdownReason.ACTOR_SYSTEM_TERMINATE), None, -1)

    def _watch(self) -> None:
        while self._system.uid != 0:
            if self._done.wait(WATCH):
                return
        if not self._done.wait(LAST_HANDLER) and not self._system.closed:
            self._blocked = True
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)
