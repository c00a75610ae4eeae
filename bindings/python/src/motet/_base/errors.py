"""Errors: every failure has a code, which is the same in every language, and a message."""

import builtins
import contextlib
import weakref
from typing import Any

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
    """The method that was called, or the handler that was asked, has failed. The text is that of its error."""


class Refusal(Error):
    """The base of the errors with which a method or handler says no, such as `class NoFunds(motet.Refusal): ...`.

    Raising one undoes the step and the fields. Unlike any other exception, it restarts nothing and is not retried.

    Only its `name`, which is that of its class, and its `text` reach the caller. The caller gets its own class with
    that name, without a call of the constructor. If it has none, it gets this class. Its own class may be
    imported lazily.
    """

    name = "Refusal"
    code, retriable = Code.REFUSAL, False

    def __init__(self, text: str = "") -> None:
        Exception.__init__(self, text)

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        cls.name = cls.__name__
        _refusals.setdefault(cls.name, {})[cls.__module__, cls.__qualname__] = cls
        for reference in _received.valuerefs():
            if (refusal := reference()) is not None and refusal.name == cls.name:
                with contextlib.suppress(TypeError):  # a further base, such as OSError, can have another layout
                    refusal.__class__ = _class_named(cls.name)

    @property
    def text(self) -> str:
        """The reason; it can be empty."""
        return super().__str__() if type(self) is Refusal else str(self)

    @property
    def message(self) -> str:  # type: ignore[override]
        """The name and the text, as in "NoFunds: only 70 left"."""
        return f"{self.name}: {text}" if (text := self.text) else self.name

    def __str__(self) -> str:
        is_unknown = type(self) is Refusal and self.name != Refusal.name
        return self.message if is_unknown else super().__str__()

    def __reduce__(self) -> tuple[object, ...]:
        return _refusal, (self.message,)


#: The classes with each name, by their modules and qualified names.
_refusals: dict[str, dict[tuple[str, str], type[Refusal]]] = {}
#: The refusals that have arrived and still exist, by their ids. With a lazy import, `except NoFunds` defines that class
#: only when the refusal has already been raised, so a new class adopts those with its name.
_received: weakref.WeakValueDictionary[int, Refusal] = weakref.WeakValueDictionary()


class ConstraintViolation(Refusal):
    """The database has refused a step, because it violates an index or constraint of yours (docs/rows.md).

    The step is undone. Its method has already returned by then, so only the caller can catch this.
    """


def _refusal(message: str) -> Refusal:
    name, _, text = message.partition(": ")
    made = Exception.__new__(_class_named(name), text)
    made.name = name
    _received[id(made)] = made
    return made


def _class_named(name: str) -> type[Refusal]:
    classes = list(_refusals.get(name, {}).values()) or [Refusal]
    if len(classes) > 1:  # two modules use the name, and the caller may catch either class
        own = [cls for cls in classes if not any(other is not cls and issubclass(other, cls) for other in classes)]
        classes = own if len(own) == 1 else [type(name, tuple(own), {"__module__": "motet"})]
    return classes[0]


def refusal_in(error: BaseException) -> Refusal | None:
    """Returns the refusal that an error is, also in a group with nothing else, as a TaskGroup raises it."""
    if isinstance(error, BaseExceptionGroup):
        found = [refusal_in(each) for each in error.exceptions]
        return None if None in found else found[0]
    return error if isinstance(error, Refusal) else None


# A traceback shows the module of an exception, which must be the name under which a program catches it.
for _class in (Error, InvalidError, TimeoutError, ClosedError, FailedError, Refusal, ConstraintViolation):
    _class.__module__ = "motet"

_CLASSES: dict[Code, type[Error]] = {
    Code.INVALID: InvalidError,
    Code.UNKNOWN_SETTING: InvalidError,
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
    if code == Code.REFUSAL:
        return _refusal(message or Refusal.name)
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
        return sayable(error.message if isinstance(error, Refusal) else f"{type(error).__name__}: {error}")
    except Exception as worse:
        return f"{type(error).__name__}, whose text cannot be had: {type(worse).__name__}"


_native.set_error_factory(make_error)
