"""Shapes: the values that a receiver would get unchanged if they were encoded and decoded. Only they can stay objects.

Knows what _hints.py converts. Must never be complete: a value without a shape is encoded, which is always correct.

A shape is a dict. Its keys are exact classes, and the value for a class describes the parts of its objects:

    None       a simple value
    frozenset  a simple value that is one of these
    list       a dataclass: whether it is frozen; then a name and its shape, for one field after the other
    dict       a collection: the shape of its items
    tuple      a tuple: the shape of each item; or a dict: the shapes of its keys and of its values
    ...        a reference to an actor of the same system in Python

native/shape.cpp compares each message with the shapes of its fields, and copies the parts that can change.
"""

from __future__ import annotations

import dataclasses
import datetime
import enum
import sys
import types
import typing
import uuid
from typing import Any

from motet._hints import LISTS, MAPS
from motet.refs import ActorRef

Shape = dict[type, Any]

_PLAIN = (types.NoneType, bool, int, float, str, bytes)
_SIMPLE = (*_PLAIN, datetime.date, uuid.UUID)
_KEYS: Shape = {str: None, int: None}

#: For a field without a hint, or with the hint Any.
_ANY: Shape = {**dict.fromkeys(_PLAIN), ActorRef: ...}
_ANY.update({list: _ANY, dict: (_KEYS, _ANY)})


def field_shapes(cls: type) -> list[Any] | None:
    """Returns the names and shapes of the fields of a dataclass; None if its objects must always be encoded."""
    try:
        return _Shapes().fields(cls)
    except NameError:  # the receiver reports the hint that cannot be resolved
        return None


class _Shapes:
    """Finds the shapes of one message class and of the classes inside it, which can contain each other."""

    def __init__(self) -> None:
        self._fields: dict[type, list[Any]] = {}

    def fields(self, cls: type) -> list[Any] | None:
        if cls not in self._fields and _is_only_fields(cls):
            found = self._fields[cls] = [bool(getattr(cls, "__dataclass_params__").frozen)]  # noqa: B009
            hints = typing.get_type_hints(cls)
            for field in dataclasses.fields(cls):
                found += sys.intern(field.name), self._shape(hints[field.name])
        return self._fields.get(cls)

    def _shape(self, hint: Any) -> Shape:
        origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
        if origin in (Any, object):
            return _ANY
        if origin in _SIMPLE:
            return {origin: None}
        if origin is ActorRef:
            return {origin: ...}
        if origin in (typing.Union, types.UnionType):
            return self._union(arguments)
        if origin is typing.Literal:
            return {cls: frozenset(each for each in arguments if type(each) is cls) for cls in _PLAIN}
        if isinstance(origin, typing.NewType):
            return self._shape(origin.__supertype__)
        if origin in MAPS:
            keys, values = map(self._shape, arguments or (Any, Any))
            return {dict: ({cls: keys[cls] for cls in _KEYS if cls in keys}, values)}
        if origin is tuple and arguments and arguments[-1] is not ...:
            return {tuple: tuple(map(self._shape, arguments))}
        if origin in LISTS:
            return {LISTS[origin]: self._shape(arguments[0] if arguments else Any)}
        if isinstance(origin, enum.EnumType):
            members: list[enum.Enum] = list(origin)
            return {origin: None} if all(type(member.value) in _KEYS for member in members) else {}
        fields = self.fields(origin) if isinstance(origin, type) and dataclasses.is_dataclass(origin) else None
        return {} if fields is None else {origin: fields}

    def _union(self, hints: tuple[Any, ...]) -> Shape:
        """The decoder keeps plain values. For any other value it can choose another of the hints than the sender has."""
        others = [hint for hint in hints if hint is not types.NoneType]
        only = self._shape(others[0]) if len(others) == 1 else {}
        return only | {hint: None for hint in hints if hint in _PLAIN}


def _is_only_fields(cls: Any) -> bool:
    """Whether the constructor of a dataclass, which the decoder calls, only stores all fields."""
    code = getattr(cls.__init__, "__code__", None)
    return (
        code is not None
        and code.co_filename == "<string>"  # dataclasses has written it
        and set(code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount]) == {field.name for field in dataclasses.fields(cls)}
        and not hasattr(cls, "__post_init__")
    )
