"""The log of a system: a thread passes the lines of the engine and of this binding to a logger of the program.

Knows the engine's log and its levels. Must never make a line wait for the logger, or keep a program from ending.
"""

import contextvars
import itertools
import logging
import sys
import threading
from typing import Any

from motet import _native
from motet._base.errors import ClosedError, sayable

_LEVELS = {
    _native.LOG_DEBUG: logging.DEBUG,
    _native.LOG_INFO: logging.INFO,
    _native.LOG_WARNING: logging.WARNING,
    _native.LOG_ERROR: logging.ERROR,
}
_NUMBERS = {level: number for number, level in _LEVELS.items()}
_OFF = logging.CRITICAL + 1
_NAMES = {"debug": logging.DEBUG, "info": logging.INFO, "warning": logging.WARNING, "error": logging.ERROR}

#: For how many of its last lines this binding keeps the record. The logger gets older ones as text.
_MOST_RECORDS = 1000


class LogReader:
    """A log of the engine, and the thread that passes its lines to a logger."""

    def __init__(self, logger: logging.Logger | None, config: Any) -> None:
        """Selects this log for systems that are started with this configuration.

        logger: None for the logger "motet".
        """
        self.logger = logger or logging.getLogger("motet")
        self._system = _native.config_get(config, "system.name") or ""
        self._handle = _native.log_new()
        self._tags = itertools.count(1)
        self._records: dict[int, tuple[contextvars.Context, logging.LogRecord]] = {}  # by the tag of their line
        self._closed = False
        _native.config_set_log(config, self._handle)
        self._thread = threading.Thread(target=self._read, name="motet-log", daemon=True)
        self._thread.start()

    def add(self, category: str, record: logging.LogRecord) -> None:
        """Puts a record among the lines of the engine. The logger gets it with the present context variables."""
        text, tag = record.getMessage().replace("\n", "\\n"), next(self._tags)
        if record.exc_info:
            text += "\n" + logging.Formatter().formatException(record.exc_info)
        if not self._closed:
            self._records[tag] = contextvars.copy_context(), record
            self._records.pop(tag - _MOST_RECORDS, None)
        _native.log_add(self._handle, _NUMBERS[record.levelno], self._system, category, sayable(text), tag)

    def release_records(self) -> None:
        """Waits until a logger that is not blocked has had all records, whose tracebacks keep objects alive."""
        if self._records:
            _native.log_flush(self._handle)

    def close(self) -> None:
        """Waits for the last lines, unless the logger is blocked. Later lines go to standard error. Idempotent."""
        if self._closed:
            return
        self._closed = True
        is_reader = threading.current_thread() is self._thread  # which may be the one that collects a system
        is_written = not is_reader and _native.log_flush(self._handle) == 0
        _native.log_close(self._handle)
        if is_written:
            self._thread.join(1.0)

    def _read(self) -> None:
        while True:
            try:
                line = _native.log_take(self._handle, -1)
                try:
                    self._write(line)
                finally:
                    del line  # The engine counts it as written now, when its record is gone too.
            except ClosedError:
                self._records.clear()
                return
            except Exception:  # of a filter or a handler, which must not end the log
                sys.excepthook(*sys.exc_info())

    def _write(self, line: Any) -> None:
        logger, number = self.logger, _native.log_line_level(line)
        system, category, text = (
            _native.log_line_system(line),
            _native.log_line_category(line),
            _native.log_line_text(line),
        )
        tag = _native.log_line_tag(line)
        own = self._records.pop(tag, None)
        is_requested = tag < 0  # by an operator, with no way to change the level of the logger
        if not logger.hasHandlers() and sys.stderr is sys.__stderr__:
            # The program has not set up logging. The engine takes no lock for which the end of the program would wait.
            if not logger.disabled and (is_requested or _LEVELS[number] >= logger.level):
                _native.log_add(None, number, system, category, text, 0)
        elif is_requested or logger.isEnabledFor(_LEVELS[number]):
            if own is not None:
                context, record = own
                message, _, record.exc_text = text.partition("\n")  # as the engine has escaped them
                if message != record.getMessage():
                    record.msg, record.args = message, ()
                context.run(logger.handle, record)
                return
            record = logger.makeRecord(
                logger.name, _LEVELS[number], "", 0, "%s: %s", (system, text), None, extra={"category": category}
            )
            logged = _native.log_line_time(line)
            record.created, record.msecs = logged / 1e9, logged // 1_000_000 % 1000
            logger.handle(record)


class SystemLog(logging.LoggerAdapter[logging.Logger]):
    """Writes the lines of this binding, such as tracebacks, if the level of their category allows them."""

    def __init__(self, reader: LogReader, config: Any, system: Any, category: str) -> None:
        super().__init__(reader.logger, {"category": category})
        self._reader, self._system, self._category = reader, system, category
        level = _native.config_get(config, f"log.category.{category}")
        self._level = _NAMES.get(level or "", _OFF)

    def release_records(self) -> None:
        self._reader.release_records()

    def log(self, level: int, msg: object, *args: object, exc_info: Any = None, **_: Any) -> None:
        override = _native.log_level_override(self._system, self._category)
        if level >= (self._level if override < 0 else _LEVELS.get(override, _OFF)):
            error = sys.exc_info()[1] if exc_info is True else exc_info
            info = (type(error), error, error.__traceback__) if error else None
            file, line, function, _stack = self.logger.findCaller(stacklevel=2)
            record = self.logger.makeRecord(self.logger.name, level, file, line, msg, args, info, function, self.extra)
            self._reader.add(self._category, record)
