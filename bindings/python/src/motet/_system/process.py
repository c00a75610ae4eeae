"""The systems of this process: handles forks, the end of the program, reloaders, and pools of processes.

Knows multiprocessing, gevent and the reloaders of web frameworks, where the program uses them.
Must never know how a system closes.
"""

import asyncio
import atexit
import contextvars
import os
import sys
import threading
import traceback
import weakref
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from motet._system.system import System

_living: weakref.WeakSet[System] = weakref.WeakSet()

#: The functions in which a process runs the program in child processes, and starts a new one when a file has changed.
_RELOADERS = {
    "django.utils.autoreload": "restart_with_reloader",
    "werkzeug._reloader": "restart_with_reloader",
    "uvicorn.supervisors.basereload": "run",
}
#: The seconds between two looks for a reloader. They grow from the first to the last, which comes after two minutes.
_FIRST_LOOK, _LAST_LOOK = 0.05, 12.0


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


def leave_if_reloader(system: System, pause: float = _FIRST_LOOK) -> None:
    """Closes a system with a loop of its own, if its process turns out to be the reloader of a development server.

    That process is never reloaded, so it would run its share of the keys with the old code. It often starts its system
    before it becomes a reloader, as with `app.run(debug=True)` in Flask, so nothing shows this in advance.
    """

    def look() -> None:
        if system.closed:
            return
        if reloader := _running_reloader():
            system._node.log.info("this process only watches files for %s, so its system closes", reloader)
            system._node.submit(system._close_at_end())
        elif pause < _LAST_LOOK:
            leave_if_reloader(system, pause * 1.1)

    system._node.loop.call_later(pause, look, context=contextvars.Context())


def _running_reloader() -> str | None:
    if any(module in sys.modules for module in _RELOADERS):
        innermost = sys._current_frames().get(threading.main_thread().ident or 0)
        for frame, _ in traceback.walk_stack(innermost) if innermost is not None else ():
            if _RELOADERS.get(module := frame.f_globals.get("__name__", "")) == frame.f_code.co_name:
                return str(module)
    return None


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
