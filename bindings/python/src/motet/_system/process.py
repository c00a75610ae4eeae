"""The systems of this process: handles forks, the end of the program, and pools of processes.

Knows multiprocessing, where the program uses it. Must never know how a system closes.
"""

from __future__ import annotations

import atexit
import os
import sys
import weakref
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from motet._system.system import System

_living: weakref.WeakSet[System] = weakref.WeakSet()


def check() -> None:
    """Raises an error while a process of a pool runs the main module again.

    multiprocessing also refuses new processes then.
    """
    process = sys.modules.get("multiprocessing.process")
    if process is not None and getattr(process.current_process(), "_inheriting", False):
        raise RuntimeError(
            "a motet.System is started while multiprocessing imports the program for a new process, which would be one "
            'more node: start it below `if __name__ == "__main__":`, or in the function that the process runs'
        )


def add(system: System) -> None:
    """Closes a system at the end of the process, and notifies it in a forked child."""
    _living.add(system)
    # A process of multiprocessing does not run what atexit knows, but has a list of its own.
    process, util = sys.modules.get("multiprocessing.process"), sys.modules.get("multiprocessing.util")
    if process is not None and util is not None and process.parent_process() is not None:
        util.Finalize(None, _at_exit, exitpriority=0)


def _at_exit() -> None:
    for system in list(_living):
        if not system.closed and not system._node.forked:
            system._end_with_program()
        system._log.close()


def _in_forked_child() -> None:
    for system in list(_living):
        system._node.forked = system._node.scheduler.closed = True


atexit.register(_at_exit)
os.register_at_fork(after_in_child=_in_forked_child)
