"""Shutdown: ends a system in phases, and runs tasks of the program on the way. docs/shutdown.md lists the phases."""

import enum
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

from motet import _native

if TYPE_CHECKING:
    from motet._system.system import System


class ShutdownReason(enum.IntEnum):
    """The reason for a shutdown. If there are several, the first one counts."""

    UNKNOWN = _native.SHUTDOWN_UNKNOWN
    ACTOR_SYSTEM_TERMINATE = _native.SHUTDOWN_ACTOR_SYSTEM_TERMINATE
    PROCESS_EXIT = _native.SHUTDOWN_PROCESS_EXIT
    CLUSTER_LEAVING = _native.SHUTDOWN_CLUSTER_LEAVING
    CLUSTER_DOWNING = _native.SHUTDOWN_CLUSTER_DOWNING
    CLUSTER_JOIN_UNSUCCESSFUL = _native.SHUTDOWN_CLUSTER_JOIN_UNSUCCESSFUL
    INCOMPATIBLE_CONFIGURATION_DETECTED = _native.SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED


class ShutdownTask:
    """A task of a phase."""

    __slots__ = ("_system", "_number")

    def __init__(self, system: System, number: int) -> None:
        self._system = system
        self._number = number

    def cancel(self) -> bool:
        """Removes the task. Returns False if it has begun."""
        return self._system._node.requests.cancel_task(self._number)


class Shutdown:
    """The shutdown of a system: `system.shutdown`."""

    __slots__ = ("_system",)

    def __init__(self, system: System) -> None:
        self._system = system

    def add(self, phase: str, name: str, task: Callable[[], Awaitable[Any] | Any]) -> ShutdownTask:
        """Adds a task to a phase, such as "service-stop". task: a plain or async function without arguments.

        The task runs on the event loop of the system, so a plain function must not block. The tasks of a phase run at
        the same time. The next phase begins when all of them have ended, or when the time is over. An exception of a
        task is logged. name: for the log.
        """
        return ShutdownTask(self._system, self._system._node.requests.add_task(phase, name, task))

    async def run(self, reason: ShutdownReason, *, from_phase: str | None = None, timeout: float | None = None) -> None:
        """Runs the shutdown, or joins it, and waits for its end. In a handler or a task it does not wait.

        from_phase: the first phase to run; None: all. timeout: for the whole shutdown, in seconds; None: each phase has
        its own time.
        """
        await self._system._shut_down(reason, from_phase, timeout)

    @property
    def reason(self) -> ShutdownReason | None:
        """The reason for the shutdown; None if it has not begun."""
        reason = _native.shutdown_reason(self._system._node.any_handle)
        return ShutdownReason(reason) if reason > 0 else None
