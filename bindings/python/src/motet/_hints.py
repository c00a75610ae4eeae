"""Hints: the types that the fields of a message class accept, and the conversion of received values to them.

Knows hints and dataclasses. Must never know message types or systems.
"""

from __future__ import annotations

import collections
import dataclasses
import datetime
import decimal
import enum
import types
import typing
import uuid
from collections import abc
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from motet.values import Misfit, Moment, Span, span, within, within_key


class Kind(NamedTuple):
    """The values that a hint accepts."""

    #: Values of exactly these types stay as they are.
    as_it_is: frozenset[type]
    #: Converts any other value to the type of the hint. Raises TypeError or ValueError if it does not fit.
    convert: Callable[[Any], Any]
    #: For a dataclass: the names of its fields.
    fields: frozenset[str] = frozenset()


def _refuse(hint: Any, value: Any) -> Misfit:
    name = getattr(hint, "__name__", str(hint))
    if value is None:
        return Misfit(f"{name} was expected, not None; a field with the hint {name} | None takes it")
    return Misfit(f"{name} was expected, not {type(value).__name__} {value!r:.40}")


def _only(hint: type) -> Kind:
    """A type to which no other value is converted."""

    def convert(value: Any) -> Any:
        if not isinstance(value, hint) or type(value) is bool:
            raise _refuse(hint, value)
        return value

    return Kind(frozenset({hint}), convert)


def _real(value: Any) -> float:
    if type(value) is not int or float(value) != value:
        raise _refuse(float, value)
    return float(value)


def _from_text(hint: Any, read: Callable[[str], Any], *more: type) -> Kind:
    """A type that is sent as text. The text is parsed again to check that nothing was lost."""

    def convert(value: Any) -> Any:
        if type(value) is not str:
            raise _refuse(hint, value)
        try:
            return read(value)
        except (ArithmeticError, ValueError):
            raise _refuse(hint, value) from None

    return Kind(frozenset({hint, *more}), convert)


def _local(read: Callable[[str], Any]) -> Callable[[str], Any]:
    """Parses a time without a zone. Python itself would drop digits after the microseconds."""

    def convert(text: str) -> Any:
        time = read(text)
        if ":" not in text or time.tzinfo is not None or text.partition(".")[2][6:].strip("0"):
            raise ValueError(text)
        return time

    return convert


def _id(text: str) -> uuid.UUID:
    value = uuid.UUID(text)
    if len(text) != 36:
        raise ValueError(text)
    return value


def _duration(value: Any) -> datetime.timedelta:
    if type(value) is not int or not -(2**63) <= value < 2**63:
        raise _refuse(datetime.timedelta, value)
    return span(value)


def _bytes(value: Any) -> bytes:
    if value is not None:
        raise _refuse(bytes, value)
    return b""


_SIMPLE: dict[Any, Kind] = {
    bool: _only(bool),
    int: _only(int),
    str: _only(str),
    types.NoneType: _only(types.NoneType),
    bytes: Kind(frozenset({bytes}), _bytes),
    float: Kind(frozenset({float}), _real),
    datetime.datetime: _from_text(datetime.datetime, _local(datetime.datetime.fromisoformat), Moment),
    datetime.time: _from_text(datetime.time, _local(datetime.time.fromisoformat)),
    datetime.date: _from_text(datetime.date, datetime.date.fromisoformat),
    datetime.timedelta: Kind(frozenset({datetime.timedelta, Span}), _duration),
    decimal.Decimal: _from_text(decimal.Decimal, decimal.Decimal),
    uuid.UUID: _from_text(uuid.UUID, _id),
}

#: The class that is created for the hint of a list or map.
LISTS: dict[Any, Any] = {
    **{cls: cls for cls in (list, tuple, set, frozenset, collections.deque)},
    **{cls: list for cls in (abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)},
    abc.Set: frozenset,
    abc.MutableSet: set,
}
MAPS = (dict, abc.Mapping, abc.MutableMapping)


def kind_of(hint: Any, read: Callable[[type], Callable[[Any], Any]]) -> Kind | None:
    """Returns the values that a hint accepts; None for any value. read: returns the function that creates a dataclass."""

    def kind(inner: Any) -> Kind | None:
        return kind_of(inner, read)

    if hint in _SIMPLE:
        return _SIMPLE[hint]
    origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        return _union([kind(argument) for argument in arguments])
    if origin is typing.Literal:
        return _literal(arguments)
    if isinstance(origin, typing.NewType):
        return kind(origin.__supertype__)
    if typing.is_typeddict(origin):
        return _map([])
    if not isinstance(origin, type) or origin in (object, Any):  # from Python 3.11 on Any is a class
        return None
    if origin in MAPS:
        return _map([kind(argument) for argument in arguments])
    if origin is tuple and arguments and arguments[-1] is not ...:
        return _fixed([kind(argument) for argument in arguments], tuple)
    if issubclass(origin, tuple) and hasattr(origin, "_make"):
        return _fixed([kind(inner) for inner in typing.get_type_hints(origin).values()], origin._make)
    if origin in LISTS:
        return _list(LISTS[origin], kind(arguments[0]) if arguments else None)
    if issubclass(origin, enum.Enum):
        return Kind(frozenset(), origin)
    if dataclasses.is_dataclass(origin):
        return _dataclass(origin, read)
    return _only(origin)


def _literal(allowed: tuple[Any, ...]) -> Kind:
    def convert(value: Any) -> Any:
        if (type(value), value) not in [(type(each), each) for each in allowed]:
            raise Misfit(f"one of {allowed} was expected, not {value!r:.40}")
        return value

    return Kind(frozenset(), convert)


def _dataclass(cls: type, read: Callable[[type], Callable[[Any], Any]]) -> Kind:
    def convert(value: Any) -> Any:
        if value is None:
            raise _refuse(cls, value)
        return read(cls)(value)

    return Kind(frozenset(), convert, frozenset(field.name for field in dataclasses.fields(cls)))


def _fit(kind: Kind | None, value: Any) -> Any:
    return value if kind is None or type(value) in kind.as_it_is else kind.convert(value)


def _expect(value: Any, cls: type, name: str) -> Any:
    """A list or a map. If another language has not set it, it is empty."""
    if value is None:
        return cls()
    if not isinstance(value, cls):
        raise Misfit(f"{name} was expected, not {type(value).__name__}")
    return value


def _list(made: Any, each: Kind | None) -> Kind:
    def convert(value: Any) -> Any:
        items = _expect(value, list, "a list")
        if each is not None and not each.as_it_is.issuperset(map(type, items)):
            try:
                items = [item if type(item) in each.as_it_is else each.convert(item) for item in items]
            except (TypeError, ValueError):
                items = list(_fit_items([each] * len(items), items))  # raises again, with the place
        result = items if made is list else made(items)
        if len(result) != len(items):
            raise Misfit("an item of a set comes twice")
        return result

    return Kind(frozenset({list} if made is list and each is None else ()), convert)


def _fit_items(kinds: Iterable[Kind | None], items: list[Any]) -> Iterable[Any]:
    for index, (kind, item) in enumerate(zip(kinds, items, strict=True)):
        try:
            yield _fit(kind, item)
        except (TypeError, ValueError) as error:
            raise within(f"[{index}]", error) from None


def _fixed(kinds: list[Kind | None], made: Callable[[Iterable[Any]], Any]) -> Kind:
    def convert(value: Any) -> Any:
        items = _expect(value, list, "a list")
        if len(items) != len(kinds):
            raise Misfit(f"{len(kinds)} items were expected, not {len(items)}")
        return made(_fit_items(kinds, items))

    return Kind(frozenset(), convert)


def _map(kinds: list[Kind | None]) -> Kind:
    if not any(kinds):
        return Kind(frozenset({dict}), lambda value: _expect(value, dict, "a map"))
    key_kind, item_kind = kinds

    def convert(value: Any) -> Any:
        made = {}
        for key, item in _expect(value, dict, "a map").items():
            try:
                made[_fit(key_kind, key)] = _fit(item_kind, item)
            except (TypeError, ValueError) as error:
                raise within_key(key, error) from None
        return made

    return Kind(frozenset(), convert)


def _union(kinds: list[Kind | None]) -> Kind | None:
    """Selects the first type of a union that fits. Of several dataclasses, selects the one with the most matching fields."""
    known = [kind for kind in kinds if kind is not None]
    if len(known) < len(kinds):
        return None

    def convert(value: Any) -> Any:
        refused = []
        ordered = sorted(known, key=lambda kind: len(value.keys() - kind.fields)) if isinstance(value, dict) else known
        for kind in ordered:
            if kind is not _SIMPLE[types.NoneType]:
                try:
                    return _fit(kind, value)
                except (TypeError, ValueError) as error:
                    refused.append(error)
        raise refused[0] if len(refused) == 1 else Misfit("; ".join(map(str, refused)))

    return Kind(frozenset().union(*(kind.as_it_is for kind in known)), convert)
