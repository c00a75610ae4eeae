"""The log of a system: a logger of the program writes the lines of the engine and of this binding.

Knows the engine's log and its levels. Must never keep a program from ending: its thread is a daemon.
"""

from __future__ import annotations

import collections
import contextvars
import logging
import os
import sys
import threading
import time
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


class _Writer:
    """Passes records to their loggers in a thread, so that a slow or blocked logger does not stop the event loop."""

    MOST = 1000  # records that wait; further ones are dropped and counted

    def __init__(self) -> None:
        self._lock = threading.RLock()  # the garbage collector may log while it is held
        self._records: collections.deque[tuple[contextvars.Context, logging.Logger, logging.LogRecord]] = collections.deque()
        self._thread: threading.Thread | None = None
        self._dropped = 0
        self._slow = False  # the last record took long
        self._progress_at = 0.0

    def add(self, logger: logging.Logger, record: logging.LogRecord) -> None:
        """Waits for a logger that has been quick so far, so that the lines of a program keep their order."""
        with self._lock:
            if len(self._records) >= self.MOST:
                self._dropped += 1
                return
            self._records.append((contextvars.copy_context(), logger, record))
            if self._thread is not None:
                return
            thread = self._thread = threading.Thread(target=self._run, name="motet-log", daemon=True)
            self._progress_at = time.monotonic()
        try:
            if sys.is_finalizing():
                raise RuntimeError("no thread starts while the interpreter ends")
            thread.start()
        except RuntimeError:
            self._run()
            return
        if not self._slow:
            thread.join(1.0)

    def flush(self) -> None:
        """Waits for the last records, unless their logger has taken none for a second."""
        while self._thread not in (None, threading.current_thread()) and time.monotonic() < self._progress_at + 1.0:
            time.sleep(0.01)

    def _run(self) -> None:
        while True:
            with self._lock:
                if not self._records:
                    self._thread = None
                    return
                context, logger, record = self._records.popleft()
                dropped, self._dropped = (0, self._dropped) if self._records else (self._dropped, 0)
            begun = time.monotonic()
            try:
                context.run(_write, logger, record)
                if dropped:
                    text = f"{dropped} lines of the log were dropped: the logger was blocked"
                    _write(logger, logger.makeRecord(logger.name, logging.WARNING, "", 0, text, (), None, extra={"category": "system"}))
            except Exception:  # of a filter or a handler, which must not end the log
                sys.excepthook(*sys.exc_info())
            self._progress_at = time.monotonic()
            self._slow = self._progress_at - begun > 0.1


def _write(logger: logging.Logger, record: logging.LogRecord) -> None:
    """Without a handler, takes no lock of logging or of sys.stderr, for which the end of the program would wait."""
    fallback = logging.lastResort
    if logger.hasHandlers() or fallback is None or sys.stderr is not sys.__stderr__:
        logger.handle(record)
    elif not logger.disabled and logger.filter(record) and record.levelno >= fallback.level:
        left = (fallback.format(record) + "\n").encode(errors="backslashreplace")
        while left:
            left = left[os.write(2, left):]


writer = _Writer()
os.register_at_fork(after_in_child=writer.__init__)  # type: ignore[misc]


class SystemLog(logging.LoggerAdapter[logging.Logger]):
    """Writes the lines of this binding, such as tracebacks, if the level of their category allows them."""

    def __init__(self, logger: logging.Logger | None, config: Any, category: str) -> None:
        """logger: None for the logger "motet"."""
        super().__init__(logger or logging.getLogger("motet"), {"category": category})
        level = _native.config_get(config, f"log.category.{category}")
        self._level = _NAMES.get(level or "", logging.CRITICAL + 1)

    def isEnabledFor(self, level: int) -> bool:
        return level >= self._level and super().isEnabledFor(level)

    def log(self, level: int, msg: object, *args: object, exc_info: Any = None, **_: Any) -> None:
        if self.isEnabledFor(level):
            error = sys.exc_info()[1] if exc_info is True else exc_info
            info = (type(error), error, error.__traceback__) if error else None
            file, line, function, _stack = self.logger.findCaller(stacklevel=2)
            writer.add(self.logger, self.logger.makeRecord(self.logger.name, level, file, line, msg, args, info, function, self.extra))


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
