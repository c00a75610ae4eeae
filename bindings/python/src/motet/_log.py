"""The log of a system: a logger of the program writes the lines of the engine and of this binding.

Knows the engine's log and its levels. Must never keep a program from ending: its thread is a daemon.
"""

from __future__ import annotations

import contextvars
import logging
import sys
import threading
from typing import Any

from motet import _native
from motet.errors import ClosedError

_LEVELS = {
    _native.LOG_DEBUG: logging.DEBUG,
    _native.LOG_INFO: logging.INFO,
    _native.LOG_WARNING: logging.WARNING,
    _native.LOG_ERROR: logging.ERROR,
}


_NAMES = {"debug": logging.DEBUG, "info": logging.INFO, "warning": logging.WARNING, "error": logging.ERROR}


class SystemLog(logging.LoggerAdapter[logging.Logger]):
    """Writes the lines of this binding, such as tracebacks, if the level of their category allows them.

    A logger that blocks must not stop the event loop. So each line is written by a thread, for which the caller waits at
    most a second. While that thread is stuck, lines are dropped and counted.
    """

    def __init__(self, logger: logging.Logger | None, config: Any, category: str) -> None:
        """logger: None for the logger "motet"."""
        super().__init__(logger or logging.getLogger("motet"), {"category": category})
        level = _native.config_get(config, f"log.category.{category}")
        self._level = _NAMES.get(level or "", logging.CRITICAL + 1)
        self._stuck: threading.Thread | None = None
        self._dropped = 0

    def isEnabledFor(self, level: int) -> bool:
        return level >= self._level and super().isEnabledFor(level)

    def log(self, level: int, msg: object, *args: object, exc_info: Any = None, **_: Any) -> None:
        if not self.isEnabledFor(level):
            return
        if self._stuck is not None and self._stuck.is_alive():
            self._dropped += 1
            return
        dropped, self._dropped = self._dropped, 0
        error = sys.exc_info() if exc_info is True else exc_info

        def write() -> None:
            if dropped:
                self.logger.warning("%d lines of the log were dropped: the logger was blocked", dropped, extra=self.extra)
            self.logger.log(level, msg, *args, exc_info=error, extra=self.extra)

        thread = threading.Thread(target=contextvars.copy_context().run, args=(write,), name="motet-log", daemon=True)
        try:
            if sys.is_finalizing():
                raise RuntimeError("no thread starts while the interpreter ends")
            thread.start()
        except RuntimeError:
            write()
            return
        thread.join(1.0)
        self._stuck = thread if thread.is_alive() else None


class LogReader:
    """A log of the engine, and the thread that passes its lines to a logger."""

    def __init__(self, logger: logging.Logger, config: Any) -> None:
        """Selects this log for systems that are started with this configuration."""
        self._handle = _native.log_new()
        _native.config_set_log(config, self._handle)
        self._thread = threading.Thread(target=self._read, args=(logger,), name="motet-log", daemon=True)
        self._thread.start()

    def close(self) -> None:
        """Waits briefly until the last lines are written. Further calls have no effect."""
        _native.log_close(self._handle)
        if threading.current_thread() is not self._thread:  # which may be the one that collects a system
            self._thread.join(1.0)

    def _read(self, logger: logging.Logger) -> None:
        while True:
            try:
                line = _native.log_take(self._handle, -1)
            except ClosedError:
                return
            level = _LEVELS[_native.log_line_level(line)]
            extra = {"category": _native.log_line_category(line)}
            logger.log(level, "%s: %s", _native.log_line_system(line), _native.log_line_text(line), extra=extra)
