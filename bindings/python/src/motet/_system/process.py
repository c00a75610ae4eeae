"""The systems of this process: handles forks, the end of the program, and pools of processes.

Knows multiprocessing and gevent, where the program uses them. Must never know how a system closes.
"""

from __future__ import annotations

import asyncio
import atexit
import os
import sys
import weakref
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from motet._system.system import System

_living: weakref.WeakSet[System] = weakref.WeakSet()


def check() -> None:
    """Raises an error if this process must not start a system now."""
    _check_threads()
    _check_main_module()


def _check_threads() -> None:
    """The threads of a system wait in the engine. As greenlets, they would never let another one run again."""
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    if gevent is not None and any(map(gevent.is_module_patched, ("threading", "queue"))):
        library, cure = "gevent", "gevent.monkey.patch_all(thread=False, queue=False)"
    elif eventlet is not None and eventlet.is_monkey_patched("thread"):
        library, cure = "eventlet", "eventlet.monkey_patch(thread=False)"
    else:
        return
    raise RuntimeError(
        f"a motet.System needs real threads and queues, but {library} has patched them for greenlets, so it would "
        "freeze this process: run gunicorn with `--worker-class gthread`, or Celery with `--pool threads`; if your "
        f"own program patches, call {cure}"
    )


def _check_main_module() -> None:
    """Raises an error while a process of a pool runs the main module again, as multiprocessing does."""
    process = sys.modules.get("multiprocessing.process")
    if process is not None and getattr(process.current_process(), "_inheriting", False):
        raise RuntimeError(
            "a motet.System is started while multiprocessing imports the program for a new process, which would be one "
            'more node: start it below `if __name__ == "__main__":`, or in the function that the process runs'
        )


def new_event_loop() -> asyncio.AbstractEventLoop:
    """Returns a loop for another thread. The selector of gevent would work only in this one."""
    gevent = sys.modules.get("gevent.monkey")
    if gevent is not None and gevent.is_module_patched("selectors"):
        return asyncio.SelectorEventLoop(gevent.get_original("selectors", "DefaultSelector")())
    return asyncio.new_event_loop()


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
