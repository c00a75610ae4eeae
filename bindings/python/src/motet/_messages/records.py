"""Records: the forms of classes with fields, and of unions of them.

Knows how the keys of a map find their fields. Must never know hints, message types or systems.
"""

import contextlib
import copy
import functools
import inspect
import json
import sys
from typing import Any, NamedTuple

from motet._base.errors import describe
from motet._messages.arrays import ARRAY
from motet._messages.classes import COMPUTED, REQUIRED, VARYING, hidden_members, is_typed_dict, only_stores_fields
from motet._messages.forms import Conversions, Form, Optional, Records, Shape
from motet._messages.values import TAG, TypeMismatch, expected, fold, within

_MUTABLE = frozenset({list, dict, set})


class Field(NamedTuple):
    attribute: str
    name: str
    was: tuple[str, ...]
    #: Its keyword in the constructor; None if it is set afterwards.
    parameter: str | None
    default: Any
    form: Form


class Record(Form):
    """A class. Its fields are set later, because they can contain the class itself."""

    encodings = frozenset({dict})
    #: Becomes another object whenever a map that is read has an unknown key and lacks a field.
    last_doubt = object()

    def __init__(self, cls: Any, key: str) -> None:
        self.cls, self.what = cls, cls.__name__
        #: Its name among the records of a schema.
        self.key = key
        self._shape: list[Any] | None = None
        self._parts: list[Any] | None = None
        #: An object of a generic model of pydantic need not have the class with the arguments.
        self._origin = getattr(cls, "__pydantic_generic_metadata__", {}).get("origin") or cls
        self.classes = self._origin, cls
        self._allows_extras = getattr(cls, "model_config", {}).get("extra") == "allow"

    def set_fields(self, fields: list[Field]) -> None:
        self.fields = fields
        self._present = {spelling: field.name for field in fields for spelling in (fold(field.name), field.name)}
        self._former = {fold(name): field.name for field in fields for name in field.was}
        self._names = frozenset(field.name for field in fields)
        self._unset = [field for field in fields if field.default is REQUIRED]
        self._renamed = [field for field in fields if field.parameter != field.name]
        self._readers = {field.name: (field.form.as_it_is, field.form.read) for field in fields}
        self._writers = [
            (field.attribute, field.name, field.form.written_as_it_is(), field.form.write) for field in fields
        ]
        #: Whether its constructor can change or refuse a value.
        self.can_change = not is_typed_dict(self.cls) and not only_stores_fields(self.cls)
        self._attributes = frozenset({*(field.attribute for field in fields), *hidden_members(self.cls)})
        #: attrs keeps a cached property in such a slot.
        self._has_other_slots = any(
            inspect.ismemberdescriptor(member) and name not in self._attributes and not name.startswith("__")
            for base in self.cls.__mro__
            for name, member in vars(base).items()
        )

    def read(self, value: Any) -> Any:
        if type(value) is not dict:
            raise expected("a map", value)
        if value.keys() != self._names:
            value = self._match(value)
        readers = self._readers
        try:
            for name, item in value.items():
                as_it_is, read = readers[name]
                if type(item) not in as_it_is:
                    value[name] = read(item)
        except (TypeError, ValueError) as error:
            raise within(f".{name}", error) from None
        try:
            if not self.can_change:
                return self._make(value) if self._renamed else self.cls(**value)
            made, changed = self._make_and_compare(value)
        except Exception as error:  # what the class itself checks
            raise _refusal(error) from None
        if changed is not None:
            self._check_settled(made, changed)
        return made

    def _make_and_compare(self, value: dict[str, Any]) -> tuple[Any, Field | None]:
        """Returns the object, and the first field that its constructor has changed."""
        given = value.copy()
        for name, item in given.items():
            if type(item) in _MUTABLE:
                given[name] = item.copy()
        made = self._make(value) if self._renamed else self.cls(**value)
        for field in self.fields:
            if field.name in given:
                old, new = given[field.name], getattr(made, field.attribute)
                if old is not new and not _is_same(field.form, old, new):
                    return made, field
        return made, None

    def _check_settled(self, made: Any, changed: Field) -> None:
        """A constructor may normalize a value. If it changes its own result too, it has changed what the sender had."""
        with contextlib.suppress(Exception):
            written = self.write(made)
            _, again = self._make_and_compare(
                {field.name: field.form.read(copy.copy(written[field.name])) for field in self.fields}
            )
            if again is None:
                return
            changed = again
        raise TypeMismatch(
            f"{self.what} changes the value each time it is constructed: convert it before you construct the message",
            f".{changed.name}",
        )

    def _match(self, value: dict[Any, Any]) -> dict[str, Any]:
        """Returns the values of the known fields, by their own names."""
        found: dict[str, Any] = {}
        former: dict[str, Any] = {}
        has_unknown = False
        for key, item in value.items():
            name = self._present.get(key)
            if name is None and type(key) is str:
                key = fold(key)
                name = self._present.get(key)
            if name is not None:
                if name in found:
                    raise TypeMismatch("the field is there twice", f".{name}")
                found[name] = item
            elif key in self._former:
                former.setdefault(self._former[key], item)
            elif key == TAG and value.get(TAG) == ARRAY:
                raise TypeMismatch("a map is expected, not an array")
            elif key != TAG:
                has_unknown = True
        if former:
            found = former | found
        if has_unknown and len(found) < len(self.fields):
            Record.last_doubt = object()
        for field in self._unset:
            if field.name not in found:
                if not isinstance(field.form, Optional):
                    raise TypeMismatch("the field is missing", f".{field.name}")
                found[field.name] = None
        return found

    def _make(self, value: dict[str, Any]) -> Any:
        renamed = [(field, value.pop(field.name)) for field in self._renamed if field.name in value]
        made = self.cls(**value, **{field.parameter: item for field, item in renamed if field.parameter})
        for field, item in renamed:
            if not field.parameter:
                object.__setattr__(made, field.attribute, item)
        return made

    def write(self, value: Any) -> dict[str, Any]:
        if type(value) is not self.cls and type(value) is not self._origin:
            if isinstance(value, self.cls):
                raise TypeMismatch(
                    f"{type(value).__name__} would arrive as its base class {self.what}: list both in a union"
                )
            raise expected(self.what, value)
        if self._allows_extras and value.model_extra:
            raise TypeMismatch("the class has no such field: declare it", f".{next(iter(value.model_extra))}")
        written = {}
        try:
            for attribute, name, as_it_is, write in self._writers:
                item = getattr(value, attribute)
                written[name] = item if type(item) in as_it_is else write(item)
        except (AttributeError, TypeError, ValueError) as error:
            raise within(f".{name}", error) from None
        if self._has_other_slots or not self._attributes.issuperset(getattr(value, "__dict__", ())):
            self._note_other_attributes(value)
        return written

    def _note_other_attributes(self, value: Any) -> None:
        """A load drops a cache, and lets the constructor set its attributes again. Any other one would be lost."""
        Conversions.note()
        if Conversions.are_checked.get() and not self.can_change:
            for name in getattr(value, "__dict__", {}).keys() - self._attributes:
                if name[0] != "_" and not isinstance(getattr(self.cls, name, None), functools.cached_property):
                    raise TypeMismatch(
                        f"{self.what} has no such field, so it would never be stored: declare it", f".{name}"
                    )

    def inner_forms(self) -> list[Form]:
        return [field.form for field in self.fields]

    def is_hashable(self) -> bool:
        return self.cls.__hash__ not in (None, object.__hash__)

    def schema(self, records: Records) -> Any:
        if self.key not in records:
            described = records[self.key] = []
            described += [_schema_of(field, records) for field in self.fields]
        return {"record": self.key}

    def shape(self) -> Shape:
        if self._shape is None and only_stores_fields(self.cls):
            self._shape = [bool(self.cls.__dataclass_params__.frozen)]
            for field in self.fields:
                self._shape += sys.intern(field.attribute), field.form.shape()
        return {} if self._shape is None else {self.cls: self._shape}

    def parts(self) -> Any:
        cls = self.cls  # The codec calls no code of this class, and can drop an object that lacks some fields.
        is_made_plainly = (
            cls.__new__ is object.__new__ and type(cls).__call__ is type.__call__ and not hasattr(cls, "__del__")
        )
        if self._parts is None and is_made_plainly and only_stores_fields(cls) and not self._has_other_slots:
            self._parts = [cls]  # before the fields, which can contain this class
            self._parts += [(sys.intern(field.attribute), field.name, field.form.layout()) for field in self.fields]
        return self._parts


class _TypedDict(Record):
    def write(self, value: Any) -> dict[str, Any]:
        if not isinstance(value, dict):
            raise expected("a dict", value)
        if type(value) is not dict:
            Conversions.note()
        written = {}
        for field in self.fields:
            try:
                if field.attribute in value:
                    written[field.name] = field.form.write(value[field.attribute])
                elif field.default is REQUIRED:
                    raise TypeMismatch("the field is missing")
            except (TypeError, ValueError) as error:
                raise within(f".{field.name}", error) from None
        if len(written) != len(value):
            other = next(key for key in value if all(key != field.attribute for field in self.fields))
            raise TypeMismatch(f"{self.what} has no such field", f".{other}")
        return written


def new_record(cls: type, key: str) -> Record:
    return (_TypedDict if is_typed_dict(cls) else Record)(cls, key)


def _is_same(form: Form, old: Any, new: Any) -> bool:
    """Whether two values are equal, or would be sent as the same."""
    try:
        if (old == new) is True:
            return True
    except RuntimeError, ValueError:  # arrays inside them
        pass
    try:
        return repr(form.write(old)) == repr(form.write(new))  # NaN is not equal to itself
    except TypeError, ValueError:
        return False


def _refusal(error: Exception) -> TypeMismatch:
    """The mismatch for an exception of a constructor. One of pydantic knows the field."""
    if type(error).__module__.startswith("pydantic") and hasattr(error, "errors"):
        first = error.errors()[0]
        return TypeMismatch(
            first["msg"], "".join(f"[{part}]" if type(part) is int else f".{part}" for part in first["loc"])
        )
    return TypeMismatch(describe(error))


def _schema_of(field: Field, records: Records) -> dict[str, Any]:
    described = {"name": field.name, "type": field.form.schema(records)} | ({"was": field.was} if field.was else {})
    if field.default is REQUIRED or (field.default is None and isinstance(field.form, Optional)):
        return described
    if field.default is VARYING:
        return described | {"computed-default": True, "varies": True}
    try:
        if field.default is not COMPUTED:
            default = field.form.write(field.default)
            default = "" if default == b"" else default  # JSON has no bytes
            if json.loads(json.dumps(default, allow_nan=False, ensure_ascii=False).encode()) == default:
                return described | {"default": default}
    except TypeError, ValueError:  # JSON cannot show it
        pass
    return described | {"computed-default": True}


class Tagged(Form):
    """A union of records."""

    encodings = frozenset({dict})

    def __init__(self, members: dict[str, Record], fallback: str | None = None) -> None:
        self.members, self.fallback = members, fallback
        self.what = f"one of {', '.join(members)}"
        self._tags = {cls: tag for tag, record in members.items() for cls in record.classes}

    def read(self, value: Any) -> Any:
        if type(value) is not dict:
            raise expected("a map", value)
        if TAG not in value:
            raise TypeMismatch("the field is missing", f".{TAG}")
        tag = value.pop(TAG)
        if type(tag) is str:
            if tag in self.members:
                return self.members[tag].read(value)
            if self.fallback is not None and tag != ARRAY:
                return self.members[self.fallback].read(value)
        raise expected(self.what, tag, f".{TAG}")

    def write(self, value: Any) -> Any:
        tag = self._tags.get(type(value))
        if tag is None:
            raise expected(self.what, value)
        return {TAG: tag, **self.members[tag].write(value)}

    def inner_forms(self) -> list[Form]:
        return list(self.members.values())

    def schema(self, records: Records) -> Any:
        members = {tag: record.schema(records) for tag, record in self.members.items()}
        return {"union": members} | ({} if self.fallback is None else {"fallback": self.fallback})

    def shape(self) -> Shape:
        return {cls: fields for record in self.members.values() for cls, fields in record.shape().items()}
