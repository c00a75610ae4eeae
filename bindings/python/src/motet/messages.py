"""Messages: dataclasses with a registered type name."""

from __future__ import annotations

import dataclasses
import typing
from collections.abc import Callable
from typing import Any, TypeVar

from motet._hints import kind_of
from motet.codecs import BUILT_IN, codec_of
from motet.values import Misfit, within

_Class = TypeVar("_Class", bound=type)
_Value = TypeVar("_Value")

_names: dict[type, str] = {}
_classes: dict[str, type] = {}
_readers: dict[type, _Reader] = {}


@dataclasses.dataclass(frozen=True, slots=True)
class Message:
    """A message without a class: the name of its type, and its payload as a value."""

    type_name: str
    value: Any = None


@typing.dataclass_transform(frozen_default=True)
def message(name: str) -> Callable[[_Class], _Class]:
    """Registers a class as a message type. If it is not a dataclass yet, it becomes a frozen one.

        @motet.message("demo.Job")
        class Job:
            id: int
            text: str = ""

    Use the same name in every language and process. Each field is sent with its name. When a message arrives, unknown
    fields are ignored, and missing fields get their defaults.

    The part of the name after a '+' is the codec, as in "demo.Job+json". With utf8 and raw, the class has one field,
    and its value is the payload. With a codec of the program (motet.register_codec), the class stays unchanged.
    """
    if not 1 <= len(name) <= 255 or not name.isascii() or not name.isprintable() or name.startswith("motet."):
        raise ValueError(f"message type {name!r}: 1 to 255 printable ASCII characters, not starting with 'motet.'")

    codec = codec_of(name)

    def register(cls: _Class) -> _Class:
        made: Any = cls
        if codec in BUILT_IN and not dataclasses.is_dataclass(cls):
            made = dataclasses.dataclass(frozen=True, slots=True)(cls)
        if codec in ("utf8", "raw") and len(dataclasses.fields(made)) != 1:
            raise ValueError(f"message type {name!r}: a class for {codec} has one field, whose value is the payload")
        other = _classes.get(name)
        if other is not None and (other.__module__, other.__qualname__) != (made.__module__, made.__qualname__):
            raise ValueError(f"message type {name!r} is already the class {other.__module__}.{other.__qualname__}")
        _names[made] = name
        _classes[name] = made
        return typing.cast(_Class, made)

    return register


def type_name_of(cls: type) -> str:
    """The type name with which a message class was registered."""
    try:
        return _names[cls]
    except KeyError:
        raise TypeError(
            f"{cls.__module__}.{cls.__qualname__} is not a message: "
            "register the class with @motet.message(name), or send a motet.Message(type_name, value)"
        ) from None


def class_of(name: str) -> type | None:
    """The class for a type name; None if this process has none."""
    return _classes.get(name)


def fields_of(value: Any) -> dict[str, Any]:
    """The fields of a dataclass as the map that is sent. Inner values stay unchanged."""
    cls = type(value)
    names = _field_names.get(cls)
    if names is None:
        if not dataclasses.is_dataclass(cls):
            raise TypeError(f"{value!r:.80} of {cls.__qualname__} cannot be part of a message")
        names = _field_names[cls] = tuple(field.name for field in dataclasses.fields(cls))
    fields = {}
    for name in names:  # a comprehension would be a call more for each message
        fields[name] = getattr(value, name)
    return fields


_field_names: dict[type, tuple[str, ...]] = {}


def read(cls: type[_Value], value: Any) -> _Value:
    """Creates a dataclass from the map that has arrived. Raises ValueError with the field that does not match."""
    made: _Value = reader_of(cls)(value)
    return made


def reader_of(cls: type) -> Callable[[Any], Any]:
    """Returns a function that creates values of a dataclass. Keep it if many values arrive."""
    reader = _readers.get(cls)
    if reader is None:
        reader = _readers[cls] = _Reader(cls)
    return reader


class _Missing:
    """The type of the placeholder for a missing field."""


_MISSING = _Missing()


class _Reader:
    """Creates values of one dataclass."""

    def __init__(self, cls: type) -> None:
        try:
            hints = typing.get_type_hints(cls)
        except NameError as error:
            raise ValueError(f"{cls.__qualname__}: {error} where messages are read; an import for type checkers alone is not enough") from None
        self._class = cls
        self._fields = frozenset(field.name for field in dataclasses.fields(cls) if field.init)
        kinds = {name: kind_of(hints[name], reader_of) for name in self._fields}
        self._kinds = [(name, kind.as_it_is | {_Missing}, kind.convert) for name, kind in kinds.items() if kind]

    def __call__(self, value: Any) -> Any:
        if value is None:
            value = {}
        if not isinstance(value, dict):
            raise Misfit(f"{self._class.__qualname__}: a map was expected, not {type(value).__name__}")
        fields = value if value.keys() == self._fields else {k: v for k, v in value.items() if k in self._fields}
        for name, as_it_is, convert in self._kinds:
            item = fields.get(name, _MISSING)
            if type(item) not in as_it_is:
                try:
                    fields[name] = convert(item)
                except (TypeError, ValueError) as error:
                    raise within(f".{name}", error) from None
        try:
            return self._class(**fields)
        except Exception as error:  # a field without default that did not come, or what the class itself checks
            raise Misfit(f"{self._class.__qualname__}: {error}") from None
