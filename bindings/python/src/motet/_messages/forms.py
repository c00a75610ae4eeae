"""Forms: how the values of each type that a field can have are converted.

A form checks and converts the values of one type in both directions, and describes that type in a schema.

Knows the values of MessagePack. Must never know hints, message types or systems.

A form also has a shape: the values that a receiver would get unchanged. Only they can stay objects in a direct message.
A shape need not be complete, because a value without one is encoded, which is always correct. It is a dict. Its keys
are exact classes, and the value for a class describes the parts of its objects:

    None       a simple value
    list       a dataclass: whether it is frozen; then a name and its shape, for one field after the other
    dict       a collection: the shape of its items
    tuple      a tuple: the shape of each item; or a dict: the shapes of its keys and of its values
    ...        a reference to an actor of the same system in Python
    any other  a container of the simple values that are allowed

native/shape.cpp compares each message with the shapes of its fields, and copies the parts that can change.

A form has a layout too, with which native/codec.cpp encodes and decodes. It is a tuple: the parts of the form,
`as_it_is`, `read`, `written_as_it_is()` and `write`. The codec goes through the parts itself, and calls these functions
for each value that has no parts, or does not match them exactly. So the rules for values are only here. The parts are:

    None       the functions convert the whole value
    list       a dataclass: its class; then the attribute, the name and the layout of each field
    tuple      a list or a tuple: that class, and the layout of its items
"""

import contextvars
import dataclasses
import datetime
import decimal
import enum
import re
import struct
import uuid
from collections import abc, deque
from collections.abc import Callable, Sequence
from types import NoneType
from typing import Any, ClassVar

from msgpack import Timestamp

from motet._base.codes import Code
from motet._messages.arrays import DTYPES, Array, borrow, is_packed_array, number_of, read_array, untyped, write_array
from motet._messages.values import (
    Moment,
    Span,
    TypeMismatch,
    expected,
    fold,
    frozen,
    moment,
    plain_member,
    plain_moment,
    plain_span,
    span,
    thawed,
    within,
)
from motet._native import has_entries, have_types, is_plain
from motet._refs.invocations import Reference
from motet._refs.refs import ActorRef

Shape = dict[type, Any]
Layout = tuple[Any, ...]
#: The part "records" of a schema.
Records = dict[str, Any]

_KEYS = (str, int)
_TIMES, _DURATIONS = (datetime.datetime, Moment), (datetime.timedelta, Span)
_DATE = r"\d{4}-\d\d-\d\d"
_TIME = r"\d\d:\d\d(:\d\d(\.\d{1,9})?)?"
_FLOAT32 = struct.Struct("<f")


@dataclasses.dataclass(frozen=True, slots=True)
class Unreadable:
    """Stands for an extension of MessagePack that cannot be read.

    That is not an error in a field that is skipped.
    """

    why: str


class Conversions:
    """Tells whether a form has written a value that a reader gets as another one, such as a time with a zone.

    A form meets such a value only off its usual path, so the other values pay nothing. All threads share the mark, so
    a change of it says only that there may have been one.
    """

    mark: ClassVar[list[object]] = [object()]
    #: While it is set, a form refuses a value whose loaded copy would look the same, but behave in another way.
    are_checked = contextvars.ContextVar("are_checked", default=False)

    @classmethod
    def note(cls) -> None:
        cls.mark[0] = object()


class Form:
    """The form of a type. Its functions raise ValueError or TypeError for a value that does not fit."""

    #: Its name in a schema, if it has no parts.
    word = ""
    #: Its name in errors.
    what = ""
    #: The classes that its values have in an unpacked payload. Array stands for a map with its tag.
    encodings: frozenset[type] = frozenset()
    #: Values of exactly these classes need neither `read` nor `write`.
    as_it_is: frozenset[type] = frozenset()

    def read(self, value: Any) -> Any:
        """Converts an unpacked value, which it may change or keep."""
        raise NotImplementedError

    def write(self, value: Any) -> Any:
        """Converts a value of the program to one that can be packed."""
        raise NotImplementedError

    def written_as_it_is(self) -> frozenset[type]:
        """Values of exactly these classes need no `write`."""
        return self.as_it_is

    def read_all(self, items: list[Any]) -> list[Any]:
        """Returns the same list if no item changes. Raises _Item."""
        return items if have_types(items, self.as_it_is) else _convert_all(items, self.as_it_is, self.read)

    def write_all(self, items: list[Any]) -> list[Any]:
        return items if have_types(items, self.as_it_is) else _convert_all(items, self.as_it_is, self.write)

    def inner_forms(self) -> list[Form]:
        return []

    def is_hashable(self) -> bool:
        return all(form.is_hashable() for form in self.inner_forms())

    def schema(self, records: Records) -> Any:
        return self.word

    def shape(self) -> Shape:
        return dict.fromkeys(self.as_it_is)

    def parts(self) -> Any:
        return None

    def layout(self) -> Layout:
        return self.parts(), self.as_it_is, self.read, self.written_as_it_is(), self.write


class _Item(TypeMismatch):
    """An item of a list does not fit."""

    def __init__(self, index: int, error: Exception) -> None:
        located = within(f"[{index}]", error)
        super().__init__(located.why, located.place)
        self.index, self.error = index, error


def _convert_all(items: list[Any], as_it_is: frozenset[type], convert: Callable[[Any], Any]) -> list[Any]:
    made: list[Any] = []
    try:
        for item in items:
            made.append(item if type(item) in as_it_is else convert(item))
    except (TypeError, ValueError) as error:
        raise _Item(len(made), error) from None
    return made


class Simple(Form):
    """A type that MessagePack has too. A sender can also give objects of other classes."""

    def __init__(self, word: str, what: str, cls: type, *others: type) -> None:
        self.word, self.what = word, what
        self.encodings = self.as_it_is = frozenset({cls})
        self._classes = (cls, *others)

    def read(self, value: Any) -> Any:
        if type(value) not in self.as_it_is:
            raise expected(self.what, value)
        return value

    def write(self, value: Any) -> Any:
        written = value if isinstance(value, self._classes) else self.read(number_of(value))
        if type(value) not in self.as_it_is:
            Conversions.note()
        return written


class _Ref(Simple):
    def shape(self) -> Shape:
        return {ActorRef: ...}


class TypedReference(Form):
    """A reference with methods. make: returns it for an ActorRef."""

    word, what = "ref", "a reference to an actor"
    encodings = frozenset({ActorRef})

    def __init__(self, make: Callable[[ActorRef], Reference]) -> None:
        self._make = make

    def read(self, value: Any) -> Any:
        return self._make(WORDS["ref"].read(value))

    def write(self, value: Any) -> Any:
        if not isinstance(value, Reference):
            raise expected("a reference with methods", value)
        return value._ref


class Integer(Form):
    encodings = frozenset({int})

    def __init__(self, word: str, least: int, most: int) -> None:
        self.word, self.what = word, f"an integer from {least} to {most}"
        self._least, self._most = least, most
        if word == "int":  # MessagePack itself has no other integers
            self.what, self.as_it_is = "an integer", self.encodings

    def read(self, value: Any) -> Any:
        if type(value) is not int or not self._least <= value <= self._most:
            raise expected(self.what, value)
        return value

    def write(self, value: Any) -> Any:
        if type(value) is not int:
            value = self.read(int(value) if isinstance(value, int) and type(value) is not bool else number_of(value))
            Conversions.note()
        return self.read(value)

    def _are_in_range(self, items: list[Any]) -> bool:
        return have_types(items, self.encodings) and (
            bool(self.as_it_is) or not items or (self._least <= min(items) and max(items) <= self._most)
        )

    def read_all(self, items: list[Any]) -> list[Any]:
        return items if self._are_in_range(items) else super().read_all(items)

    def write_all(self, items: list[Any]) -> list[Any]:
        return items if self._are_in_range(items) else super().write_all(items)

    def shape(self) -> Shape:
        return {int: None if self.word in ("int", "i64") else range(self._least, self._most + 1)}


class StatusCode(Form):
    """A motet.Code. Unlike another enum, it also reads the codes of later releases."""

    word, what = "i32", "a motet.Code"
    encodings = frozenset({int})

    def read(self, value: Any) -> Any:
        return Code(value) if WORDS["i32"].read(value) in Code._value2member_map_ else Code.INTERNAL

    def write(self, value: Any) -> Any:
        if not isinstance(value, Code):
            raise expected(self.what, value)
        return int(value)

    def shape(self) -> Shape:
        return {Code: None}


class Float(Form):
    word, what = "f64", "a float"
    encodings = as_it_is = frozenset({float})

    def read(self, value: Any) -> Any:
        if type(value) is not float and (type(value) is not int or value.bit_length() > 64 or float(value) != value):
            raise expected(self.what, value)
        return float(value)

    def write(self, value: Any) -> Any:
        written = self.read(float(value) if isinstance(value, float) else number_of(value))
        if type(value) is not float or written != value:
            Conversions.note()
        return written


class _Float32(Float):
    word = "f32"
    as_it_is = frozenset()

    def read(self, value: Any) -> Any:
        try:
            (nearest,) = _FLOAT32.unpack(_FLOAT32.pack(super().read(value)))
            if type(value) is float or nearest == value:
                return nearest
        except OverflowError:
            pass
        raise expected("a float of 32 bits", value)

    def __contains__(self, value: float) -> bool:
        return bool(self.read(value) == value)

    def shape(self) -> Shape:
        return {float: self}


class _Time(Form):
    word, what = "time", "a point in time"
    encodings = frozenset({Timestamp})

    def read(self, value: Any) -> Any:
        if type(value) is not Timestamp:
            raise expected(self.what, value)
        return moment(value.seconds, value.nanoseconds)

    def write(self, value: Any) -> Any:
        if not isinstance(value, datetime.datetime):
            raise expected("a datetime", value)
        if value.tzinfo is not datetime.UTC or type(value) not in _TIMES:
            if value.utcoffset() is None:
                raise TypeMismatch(
                    "a datetime with a time zone is expected; the hint for one without is motet.LocalDateTime"
                )
            Conversions.note()
        return plain_moment(value)


class _Duration(Form):
    word, what = "duration", "a duration"
    encodings = frozenset({int})

    def read(self, value: Any) -> Any:
        if type(value) is not int or not -(2**63) <= value < 2**63:
            raise expected(self.what, value)
        return span(value)

    def write(self, value: Any) -> Any:
        if type(value) not in _DURATIONS:
            if not isinstance(value, datetime.timedelta):
                raise expected("a timedelta", value)
            Conversions.note()
        return plain_span(value)


class AsText(Form):
    """A type that is sent as text. Its pattern keeps out the notations that only Python would parse."""

    encodings = frozenset({str})

    def __init__(self, word: str, what: str, cls: Any, pattern: str = ".*") -> None:
        self.word, self.what = word, what
        self._class, self._matches = cls, re.compile(pattern, re.ASCII).fullmatch
        self._parse, self._show = getattr(cls, "fromisoformat", cls), getattr(cls, "isoformat", str)

    def read(self, value: Any) -> Any:
        try:
            if type(value) is str and self._matches(value):
                return self._parse(value)
        except ArithmeticError, ValueError:
            pass
        raise expected(self.what, value)

    def write(self, value: Any) -> Any:
        if type(value) is not self._class:
            if not isinstance(value, self._class) or (self.word == "date" and isinstance(value, datetime.datetime)):
                raise expected(self.what, value)
            Conversions.note()
        elif getattr(value, "fold", 0):
            Conversions.note()
        if not self._matches(text := self._show(value)):
            raise expected(self.what, text)
        return text

    def shape(self) -> Shape:
        return {self._class: None} if self.word in ("date", "uuid") else {}


class _Anything(Form):
    """The packer converts the values that are sent."""

    word = "any"
    as_it_is = frozenset({NoneType, bool, int, float, str, bytes})
    encodings = as_it_is | {list, dict, Array, Timestamp, ActorRef}

    def read(self, value: Any) -> Any:
        if is_plain(value):
            return value
        if type(value) is list:
            return _convert_all(value, self.as_it_is, self.read)
        if type(value) is dict:
            return untyped(read_array(value)) if is_packed_array(value) else _ANY_MAP.read(value)
        if type(value) is Unreadable:
            raise TypeMismatch(value.why)
        return moment(value.seconds, value.nanoseconds) if type(value) is Timestamp else value

    def write(self, value: Any) -> Any:
        return value

    def written_as_it_is(self) -> frozenset[type]:
        return self.as_it_is | {list, tuple, dict}

    def read_all(self, items: list[Any]) -> list[Any]:
        made: list[Any] = self.read(items)
        return made

    def write_all(self, items: list[Any]) -> list[Any]:
        return items

    def shape(self) -> Shape:
        shape: Shape = {**super().shape(), ActorRef: ...}
        shape.update({list: shape, dict: (dict.fromkeys(_KEYS), shape)})
        return shape


class Refined(Form):
    """Another form, whose values pass a function when they have been read."""

    def __init__(self, inner: Form, refine: Callable[[Any], Any]) -> None:
        self.word, self.what, self.encodings = inner.word, inner.what, inner.encodings
        self._inner, self._refine = inner, refine

    def read(self, value: Any) -> Any:
        return self._refine(self._inner.read(value))

    def write(self, value: Any) -> Any:
        return self._inner.write(value)

    def inner_forms(self) -> list[Form]:
        return [self._inner]

    def schema(self, records: Records) -> Any:
        return self._inner.schema(records)


class Choice(Form):
    """An enum or a Literal. Its members are sent either as names or as numbers."""

    def __init__(self, members: Sequence[Any], fallback: Any = None) -> None:
        self.members, self.fallback = members, fallback
        self._sent = {
            (type(member), member): plain_member(member) if isinstance(member, enum.Enum) else member
            for member in members
        }
        self._members = {sent: member for (_, member), sent in self._sent.items()}
        self.encodings = frozenset(map(type, self._members))
        self.what = f"one of {', '.join(map(str, self._members))}"
        self._folded = {fold(sent): member for sent, member in self._members.items() if type(sent) is str}
        # A model of pydantic can hold the values instead of the members.
        self._by_value = {
            (type(m.value), m.value): plain_member(m) for m in members if type(getattr(m, "value", None)) in _KEYS
        }

    def read(self, value: Any) -> Any:
        member = None
        if type(value) in self.encodings:
            member = self._members.get(value)
            if member is None:
                member = self._folded.get(fold(value), self.fallback) if type(value) is str else self.fallback
        if member is None:
            raise expected(self.what, value)
        return member

    def write(self, value: Any) -> Any:
        try:
            return self._sent[type(value), value]
        except KeyError:
            if (type(value), value) in self._by_value:
                Conversions.note()
                return self._by_value[type(value), value]
        except TypeError:
            pass
        raise expected(self.what, value)

    def schema(self, records: Records) -> Any:
        return {"enum": list(self._members)} | (
            {} if self.fallback is None else {"fallback": self.write(self.fallback)}
        )

    def shape(self) -> Shape:
        return {cls: frozenset(each for each in self.members if type(each) is cls) for cls in map(type, self.members)}


class Items(Form):
    """A list or a set, which arrives as an object of a given class."""

    what = "a list"
    encodings = frozenset({list})

    def __init__(self, cls: Any, each: Form) -> None:
        self._class, self._each, self.is_set = cls, each, cls in (set, frozenset)
        #: The type of the arrays that it reads too.
        self._dtype = each.word if each.word in DTYPES and each.word != "bool" and not self.is_set else ""

    def read(self, value: Any) -> Any:
        if type(value) is not list:
            array = read_array(value) if self._dtype and is_packed_array(value) else None
            if array is None or array.dtype != self._dtype or len(array.shape) != 1:
                raise expected(self.what, value)
            value = array.values()
        items = self._each.read_all(value)
        if self._class is list:
            return items
        made = self._class(map(frozen, items) if self.is_set and self._each is ANY else items)
        if len(made) != len(items):
            raise TypeMismatch("an item of a set comes twice")
        return made

    def write(self, value: Any) -> Any:
        if type(value) is not self._class:
            if not isinstance(value, abc.Collection) or isinstance(
                value, (str, bytes, bytearray, memoryview, abc.Mapping)
            ):
                raise expected(self.what, value)
            Conversions.note()
        elif self._class is deque and value.maxlen is not None:
            if Conversions.are_checked.get():
                raise TypeMismatch("the maxlen of a deque is not stored: remove the oldest items yourself")
            Conversions.note()
        if type(value) is not list:
            value = list(value)
        items = self._each.write_all(value)
        if self.is_set and len(set(items if self._each.word else value)) != len(items):
            raise TypeMismatch("an item of a set comes twice")
        return items

    def written_as_it_is(self) -> frozenset[type]:
        return frozenset({list, tuple} if self._each is ANY and not self.is_set else ())

    def inner_forms(self) -> list[Form]:
        return [self._each]

    def is_hashable(self) -> bool:
        return self._class in (tuple, frozenset) and super().is_hashable()

    def schema(self, records: Records) -> Any:
        return {"set" if self.is_set else "list": self._each.schema(records)}

    def shape(self) -> Shape:
        return {self._class: self._each.shape()}

    def parts(self) -> Any:
        each = self._each.layout()  # `read_all` and `write_all` are faster for items without parts
        return (self._class, each) if self._class in (list, tuple) and each[0] is not None else None


class Fixed(Form):
    """A tuple with a form for each item."""

    encodings = frozenset({list})

    def __init__(self, forms: list[Form], cls: type) -> None:
        self._forms, self._class, self.what = forms, cls, f"a list of {len(forms)} items"
        self._make = getattr(cls, "_make", cls)

    def _convert(self, value: Any, convert: Callable[[Form, Any], Any]) -> list[Any]:
        if not isinstance(value, (list, tuple)):
            raise expected(self.what, value)
        if len(value) != len(self._forms):
            raise TypeMismatch(f"{len(self._forms)} items are expected, not {len(value)}")
        made: list[Any] = []
        try:
            for form, item in zip(self._forms, value, strict=True):
                made.append(item if type(item) in form.as_it_is else convert(form, item))
        except (TypeError, ValueError) as error:
            raise _Item(len(made), error) from None
        return made

    def read(self, value: Any) -> Any:
        return self._make(self._convert(value, lambda form, item: form.read(item)))

    def write(self, value: Any) -> Any:
        items = self._convert(value, lambda form, item: form.write(item))
        if type(value) is not self._class:
            Conversions.note()
        return items

    def inner_forms(self) -> list[Form]:
        return self._forms

    def schema(self, records: Records) -> Any:
        return {"tuple": [form.schema(records) for form in self._forms]}

    def shape(self) -> Shape:
        return {tuple: tuple(form.shape() for form in self._forms)} if self._make is tuple else {}


class Entries(Form):
    """A map."""

    what = "a map"
    encodings = frozenset({dict})

    def __init__(self, key: Form, item: Form) -> None:
        self._key, self._item = key, item
        self._has_nested_keys = not key.encodings.isdisjoint((list, dict))
        self._as_they_are = key.as_it_is, item.as_it_is
        self._written_as_they_are = key.as_it_is, item.written_as_it_is()

    def read(self, value: Any) -> Any:
        if has_entries(value, self._as_they_are):
            return value
        if type(value) is not dict or is_packed_array(value):
            raise expected(self.what, value)
        return _convert_entries(value, self._read_keys, self._item.read_all)

    def _read_keys(self, keys: list[Any]) -> list[Any]:
        if not self._has_nested_keys or have_types(keys, self._key.as_it_is):
            return self._key.read_all(keys)
        keys = self._key.read_all([*map(thawed, keys)])
        return [*map(frozen, keys)] if self._key is ANY else keys

    def _write_keys(self, keys: list[Any]) -> list[Any]:
        keys = self._key.write_all(keys)
        return [*map(frozen, keys)] if self._has_nested_keys and self._key is not ANY else keys

    def write(self, value: Any) -> Any:
        if has_entries(value, self._written_as_they_are):
            return value
        if type(value) is not dict:
            if not isinstance(value, abc.Mapping):
                raise expected(self.what, value)
            value = dict(value)
            Conversions.note()
        if is_packed_array(value):
            raise TypeMismatch("a map is expected, not one with the tag of an array")
        return _convert_entries(value, self._write_keys, self._item.write_all)

    def inner_forms(self) -> list[Form]:
        return [self._key, self._item]

    def is_hashable(self) -> bool:
        return False

    def schema(self, records: Records) -> Any:
        return {"map": [self._key.schema(records), self._item.schema(records)]}

    def shape(self) -> Shape:
        return {dict: ({cls: parts for cls, parts in self._key.shape().items() if cls in _KEYS}, self._item.shape())}


def _convert_entries(
    value: dict[Any, Any],
    convert_keys: Callable[[list[Any]], list[Any]],
    convert_items: Callable[[list[Any]], list[Any]],
) -> dict[Any, Any]:
    keys, items = [*value], [*value.values()]
    try:
        new_keys, new_items = convert_keys(keys), convert_items(items)
    except _Item as mismatch:
        raise within("[...]", mismatch.error) from None
    if new_keys is keys and new_items is items:
        return value
    made = dict(zip(new_keys, new_items, strict=True))
    if len(made) != len(value):
        raise TypeMismatch("a key of the map comes twice")
    return made


class Arrays(Form):
    """An array. convert: turns the motet.Array that has arrived into the class of the hint; None: it stays."""

    what = "an array"
    encodings = frozenset({Array})

    def __init__(self, convert: abc.Callable[[Array], Any] | None, dtype: str | None, rank: int | None) -> None:
        self.convert, self.dtype, self.rank = convert, dtype, rank

    def is_hashable(self) -> bool:
        return False

    def _checked(self, array: Array) -> Array:
        if self.dtype not in (None, array.dtype):
            raise TypeMismatch(f"an array of {self.dtype} is expected, not one of {array.dtype}")
        if self.rank not in (None, len(array.shape)):
            raise TypeMismatch(f"an array of rank {self.rank} is expected, not one of rank {len(array.shape)}")
        return array

    def read(self, value: Any) -> Any:
        array = self._checked(read_array(value))
        return array if self.convert is None else self.convert(array)

    def write(self, value: Any) -> Any:
        is_read_only = not getattr(getattr(value, "flags", None), "writeable", True)  # in NumPy
        if not (type(value) is Array if self.convert is None else is_read_only):
            Conversions.note()  # a reader gets another class, or elements that nothing else can change
        return write_array(self._checked(borrow(value)))

    def schema(self, records: Records) -> Any:
        return {"array": self.dtype or "any"} | ({} if self.rank is None else {"rank": self.rank})


class Optional(Form):
    def __init__(self, inner: Form) -> None:
        self.inner, self.what = inner, inner.what
        self.encodings, self.as_it_is = inner.encodings | {NoneType}, inner.as_it_is | {NoneType}

    def read(self, value: Any) -> Any:
        return None if value is None else self.inner.read(value)

    def write(self, value: Any) -> Any:
        return None if value is None else self.inner.write(value)

    def written_as_it_is(self) -> frozenset[type]:
        return self.inner.written_as_it_is() | {NoneType}

    def inner_forms(self) -> list[Form]:
        return [self.inner]

    def schema(self, records: Records) -> Any:
        return {"optional": self.inner.schema(records)}

    def shape(self) -> Shape:
        return self.inner.shape() | {NoneType: None}

    def parts(self) -> Any:
        return self.inner.parts()


class Either(Form):
    """Forms whose encodings differ."""

    def __init__(self, forms: list[Form]) -> None:
        self.forms, self.what = forms, " or ".join(form.what for form in forms)
        self._readers = {encoding: form for form in forms for encoding in form.encodings}
        self.encodings = frozenset(self._readers)
        self.as_it_is = frozenset[type]().union(*(form.as_it_is for form in forms))
        for own, other in ((float, int), (list, Array)):
            if own in self._readers:
                self._readers.setdefault(other, self._readers[own])
        # A float takes an integer too, a list an array, and an array a number of NumPy.
        self._writers = sorted(
            forms, key=lambda form: (isinstance(form, Items), isinstance(form, Arrays), float in form.encodings)
        )

    def read(self, value: Any) -> Any:
        form = self._readers.get(Array if is_packed_array(value) else type(value))
        if form is None:
            raise expected(self.what, value)
        return form.read(value)

    def write(self, value: Any) -> Any:
        mismatch = None
        for form in self._writers:
            try:
                return form.write(value)
            except TypeMismatch as error:
                mismatch = error if error.place else mismatch
        raise mismatch or expected(self.what, value)

    def inner_forms(self) -> list[Form]:
        return self.forms

    def schema(self, records: Records) -> Any:
        return {"either": [form.schema(records) for form in self.forms]}

    def shape(self) -> Shape:
        return {cls: parts for form in self.forms for cls, parts in form.shape().items()}


ANY = _Anything()
_ANY_MAP = Entries(ANY, ANY)

#: The forms without parts, by their names in a schema.
WORDS = {
    form.word: form
    for form in (
        Simple("bool", "a boolean", bool),
        Simple("text", "text", str),
        Simple("bytes", "bytes", bytes, bytearray, memoryview),
        _Ref("ref", "a reference to an actor", ActorRef),
        Integer("int", -(2**63), 2**64 - 1),
        *(Integer(f"i{bits}", -(2 ** (bits - 1)), 2 ** (bits - 1) - 1) for bits in (8, 16, 32, 64)),
        *(Integer(f"u{bits}", 0, 2**bits - 1) for bits in (8, 16, 32, 64)),
        Float(),
        _Float32(),
        _Time(),
        _Duration(),
        AsText("date", "a date", datetime.date, _DATE),
        AsText("localtime", "a time of day without a zone", datetime.time, _TIME),
        AsText("localdatetime", "a datetime without a zone", datetime.datetime, f"{_DATE}T{_TIME}"),
        AsText("uuid", "a UUID", uuid.UUID, r"(?i)[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}"),
        AsText("decimal", "a finite decimal", decimal.Decimal, r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?"),
        ANY,
    )
}
