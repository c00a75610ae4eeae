"""Values: what messages hold beyond the plain values of MessagePack, and how it travels.

Knows Python's own types for times and numbers. Must never know messages or systems.
"""

import contextlib
import datetime
import decimal
import enum
import uuid
from collections.abc import Callable
from typing import Any

from msgpack import Timestamp

from motet._base.codes import Code
from motet._base.errors import InvalidError

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)

#: The key that names the type of a map: a member of a union, or an array.
TAG = "$type"

_FOLDED = str.maketrans("ABCDEFGHIJKLMNOPQRSTUVWXYZ", "abcdefghijklmnopqrstuvwxyz", "_-")

_NOUNS = {str: "the given text", int: "the given integer", float: "the given float", bool: "a boolean"}


def fold(name: str) -> str:
    """The spelling in which names of fields and members are compared."""
    return name.translate(_FOLDED)


class TypeMismatch(InvalidError):
    """Why a value cannot travel, or cannot be read, and where it stands."""

    def __init__(self, why: str, place: str = "") -> None:
        super().__init__(Code.TYPE_MISMATCH, f"{place.removeprefix('.')}: {why}" if place else why)
        self.why = why
        self.place = place

    def __reduce__(self) -> tuple[object, ...]:
        return TypeMismatch, (self.why, self.place)


def within(place: str, error: Exception) -> TypeMismatch:
    """The error with an outer place before its own."""
    if isinstance(error, TypeMismatch):
        return TypeMismatch(error.why, place + error.place)
    return TypeMismatch(str(error), place)


def expected(what: str, value: Any, place: str = "") -> TypeMismatch:
    """The error for a value of another type."""
    return TypeMismatch(f"{what} {'are' if what == 'bytes' else 'is'} expected, not {shown(value)}", place)


def shown(value: Any) -> str:
    """Describes a value in an error. Errors reach the log and the console, so this never quotes it."""
    if value is None:
        return "None"
    if noun := _NOUNS.get(type(value)):
        return noun
    return f"an object of {type(value).__qualname__}"


class KeyMap(dict[Any, Any]):
    """A map that is a key of another one, or an item of a set."""

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self.items()))


def frozen(value: Any) -> Any:
    """Makes a value without a type fit for a key: lists become tuples."""
    if type(value) is list:
        return tuple(map(frozen, value))
    return KeyMap((key, frozen(item)) for key, item in value.items()) if type(value) is dict else value


def thawed(key: Any) -> Any:
    """The reverse of `frozen`."""
    if type(key) is tuple:
        return [*map(thawed, key)]
    return {name: thawed(item) for name, item in key.items()} if type(key) is KeyMap else key


class _Finer:
    """Keeps the nanoseconds, 0 to 999, that other languages send below the microseconds of Python."""

    nanosecond = 0

    def __eq__(self, other: object) -> bool:
        return super().__eq__(other) is True and self.nanosecond == getattr(other, "nanosecond", 0)

    def __hash__(self) -> int:
        return super().__hash__()

    def __reduce_ex__(self, protocol: Any) -> Any:
        return (*super().__reduce_ex__(protocol)[:2], {"nanosecond": self.nanosecond})


class Moment(_Finer, datetime.datetime):
    """A datetime with nanoseconds. Arithmetic with it gives what a datetime gives."""


class Span(_Finer, datetime.timedelta):
    """A timedelta with nanoseconds. Arithmetic with it gives what a timedelta gives."""


def moment(seconds: int, nanoseconds: int) -> datetime.datetime:
    """The time so long after 1970, in UTC."""
    microseconds, rest = divmod(nanoseconds, 1000)
    try:
        time = EPOCH + datetime.timedelta(seconds=seconds, microseconds=microseconds)
    except OverflowError:
        time = _at_the_edge(seconds, microseconds)
    if rest:
        time = Moment.combine(time.date(), time.timetz())
        time.nanosecond = rest
    return time


def _at_the_edge(seconds: int, microseconds: int) -> datetime.datetime:
    """A time such as datetime.max at UTC-5, which only another zone can show. This takes the nearest one."""
    for minutes in *range(60, 24 * 60, 60), 24 * 60 - 1:
        offset = datetime.timedelta(minutes=-minutes if seconds > 0 else minutes)
        with contextlib.suppress(OverflowError):
            local = EPOCH + (datetime.timedelta(seconds=seconds, microseconds=microseconds) + offset)
            return local.replace(tzinfo=datetime.timezone(offset))
    raise TypeMismatch("a datetime is in the years 1 to 9999, and the given time is not")


def span(nanoseconds: int) -> datetime.timedelta:
    """The duration of so many nanoseconds."""
    microseconds, rest = divmod(nanoseconds, 1000)
    if not rest:
        return datetime.timedelta(microseconds=microseconds)
    duration = Span(microseconds=microseconds)
    duration.nanosecond = rest
    return duration


def plain_moment(time: datetime.datetime) -> Timestamp | str:
    """A timestamp; a time without a zone is ambiguous, and travels as text."""
    if time.utcoffset() is None:
        return time.isoformat()
    since = time - EPOCH
    nanoseconds = since.microseconds * 1000 + getattr(time, "nanosecond", 0)
    return Timestamp(since.days * 86_400 + since.seconds, nanoseconds)


def plain_span(duration: datetime.timedelta) -> int:
    microseconds = duration // datetime.timedelta(microseconds=1)
    nanoseconds = microseconds * 1000 + getattr(duration, "nanosecond", 0)
    if not -(2**63) <= nanoseconds < 2**63:
        raise TypeMismatch("a duration has 64 bits of nanoseconds, at most 292 years; the given one is longer")
    return nanoseconds


def plain_member(member: enum.Enum) -> str | int:
    """The number of an IntEnum, or a value that is text, or else the name: other numbers are often only positions."""
    if isinstance(member, enum.Flag):
        raise TypeMismatch(f"{type(member).__qualname__} is a Flag: send its value, or a set of the members of an Enum")
    if isinstance(member, int):
        return int(member)
    return member.value if type(member.value) is str else member.name


#: What each type travels as.
_PLAIN: dict[type, Callable[[Any], Any]] = {
    datetime.datetime: plain_moment,
    datetime.date: datetime.date.isoformat,
    datetime.time: datetime.time.isoformat,
    datetime.timedelta: plain_span,
    decimal.Decimal: str,
    uuid.UUID: str,
    enum.Enum: plain_member,
}


def plain(value: Any) -> Any:
    """The value of MessagePack that one of Python's types travels as; NotImplemented for any other type."""
    for cls in type(value).__mro__:
        if cls in _PLAIN:
            return _PLAIN[cls](value)
    return NotImplemented
