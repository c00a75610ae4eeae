"""Errors: every failure has a code, which is the same in every language, and a message."""

from __future__ import annotations

import builtins

from motet import _native
from motet._base.codes import RETRIABLE, Code


class Error(Exception):
    """A failed call. `code` is a motet.Code. The message names the values involved.

    `retriable` says whether it is safe to repeat the call: it has had no effect, and may succeed later.
    """

    def __init__(self, code: Code, message: str, retriable: bool | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.retriable = code in RETRIABLE if retriable is None else retriable

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.code, self.message, self.retriable)


class InvalidError(Error, ValueError):
    """A key, setting, name, address or other argument is not valid."""


class TimeoutError(Error, builtins.TimeoutError):
    """The call did not end within its time."""


class ClosedError(Error):
    """The system is closed, or belongs to the parent of this forked process."""


class FailedError(Error):
    """The handler of the actor that was asked has failed. The text is that of its error, in any language."""


# A traceback shows the module of an exception, which must be the name under which a program catches it.
for _class in (Error, InvalidError, TimeoutError, ClosedError, FailedError):
    _class.__module__ = "motet"

_CLASSES: dict[Code, type[Error]] = {
    Code.INVALID: InvalidError,
    Code.UNKNOWN_KEY: InvalidError,
    Code.BAD_VALUE: InvalidError,
    Code.BAD_NAME: InvalidError,
    Code.BAD_ADDRESS: InvalidError,
    Code.MALFORMED: InvalidError,
    Code.TIMEOUT: TimeoutError,
    Code.CLOSED: ClosedError,
    Code.FORKED: ClosedError,
    Code.FAILED: FailedError,
}


def make_error(code: int, message: str | None = None, retriable: bool | None = None) -> Error:
    """Returns the exception for a code."""
    known = Code(code) if code in Code._value2member_map_ else Code.INTERNAL
    return _CLASSES.get(known, Error)(known, message or _native.code_text(code), retriable)


def code_of(error: BaseException) -> Code:
    """The code with which an exception of a handler is reported."""
    return error.code if isinstance(error, Error) and error.code < 0 else Code.FAILED


def sayable(text: str) -> str:
    """Converts text for the engine, which accepts no lone surrogates and no NUL characters."""
    return text.encode("utf-8", "backslashreplace").decode().replace("\0", "\\0")


def describe(error: BaseException) -> str:
    """The text of an exception for the engine, even if the exception cannot be converted to text."""
    try:
        return sayable(f"{type(error).__name__}: {error}")
    except Exception as worse:
        return f"{type(error).__name__}, whose text cannot be had: {type(worse).__name__}"


_native.set_error_factory(make_error)
