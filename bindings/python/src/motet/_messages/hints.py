"""Hints: finds the form for each hint of a class, and rejects the hints that messages cannot have.

Knows the module `typing`. Must never know systems, or how values are converted.
"""

import collections
import contextlib
import datetime
import decimal
import enum
import math
import sys
import types
import typing
import uuid
from collections import abc
from collections.abc import Callable, Iterator, Mapping
from typing import Annotated, Any

from motet._base.codes import Code
from motet._messages.arrays import DTYPES, HIGHEST_RANK, Array, dtype_of
from motet._messages.classes import (
    ANNOTATED,
    COMPUTED,
    REQUIRED,
    VARYING,
    Declared,
    declared_fields,
    hidden_members,
    is_alias,
    is_hint,
    is_record,
    is_typed_dict,
    own_annotations,
)
from motet._messages.fields import ArrayOf, Exactly, Fallback, Names, Tag, is_transient
from motet._messages.forms import (
    ANY,
    WORDS,
    Arrays,
    AsText,
    Choice,
    Either,
    Entries,
    Fixed,
    Form,
    Items,
    Optional,
    Refined,
    StatusCode,
)
from motet._messages.records import Field, Record, Tagged, new_record
from motet._messages.values import fold, plain_member
from motet._refs.refs import ActorRef

_SIMPLE: dict[Any, str] = {
    bool: "bool",
    int: "int",
    float: "f64",
    str: "text",
    bytes: "bytes",
    datetime.datetime: "time",
    datetime.timedelta: "duration",
    datetime.date: "date",
    datetime.time: "localtime",
    uuid.UUID: "uuid",
    decimal.Decimal: "decimal",
    ActorRef: "ref",
    object: "any",
    Any: "any",
}

#: Classes of pydantic that only stand for a check.
_OF_PYDANTIC = {
    "AwareDatetime": "time",
    "PastDatetime": "time",
    "FutureDatetime": "time",
    "NaiveDatetime": "localdatetime",
    "PastDate": "date",
    "FutureDate": "date",
    "EmailStr": "text",
}

#: The class that is created for the hint of a list or set.
_LISTS: dict[Any, type] = {
    **{cls: cls for cls in (list, tuple, set, frozenset, collections.deque)},
    **dict.fromkeys((abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable), list),
    abc.Set: frozenset,
    abc.MutableSet: set,
}
_MAPS = (dict, abc.Mapping, abc.MutableMapping)
_QUALIFIERS = ("Final", "Required", "NotRequired", "ReadOnly")

#: Only a type that contains itself reaches these limits.
_DEEPEST, _MOST_RECORDS = 64, 2000

#: The hints for type variables.
Bound = dict[Any, Any]


class Hints:
    """Makes the forms for one class and all classes inside it.

    Its functions raise TypeError for a hint that messages cannot have, and NameError for one that is not defined yet.
    """

    def __init__(
        self, tag_of: Callable[[type], str], local_names: Mapping[str, Any], any_for_variables: bool = False
    ) -> None:
        """local_names: those of the function in which the classes are defined."""
        self._tag_of, self._local_names, self._any_for_variables = tag_of, local_names, any_for_variables
        self._records: list[tuple[Record, tuple[Any, ...]]] = []
        #: No value of the class is nested deeper than this.
        self.most_levels = 2.0  # an array has two
        self.has_arrays = False

    def record(self, cls: type) -> Record:
        root = self._record(cls, ())
        for record, arguments in self._records:  # which grows meanwhile
            record.set_fields(self._fields(record.cls, arguments))
        for record, _ in self._records:
            for field in record.fields:
                if all(field.default is not mark for mark in (REQUIRED, COMPUTED, VARYING)):
                    with _place(f"{record.what}.{field.attribute}: its default"):
                        field.form.write(field.default)
        return root

    def check_stored(self) -> None:
        """Raises TypeError if a class that `record` has met has a member that the store would lose."""
        for record, _ in self._records:
            for name, hint in hidden_members(record.cls).items():
                if not is_transient(hint):
                    raise TypeError(
                        f"{record.what}.{name} would never be stored, because pydantic hides it: make it an ordinary "
                        "field, or give it the hint motet.Transient[...] if it may be lost"
                    )

    def resolve(self, hint: Any, owner: type) -> Any:
        """Replaces the forward references in a hint that stands in a class."""
        names = {
            **(self._local_names if "<locals>" in owner.__qualname__ else {}),
            owner.__name__: owner,
            **{variable.__name__: variable for variable in getattr(owner, "__type_params__", ())},
            **{name: value for name, value in vars(owner).items() if is_hint(value)},
        }
        holder = type("Holder", (), {"__annotations__": {"hint": hint}, "__module__": owner.__module__})
        return typing.get_type_hints(
            holder, getattr(sys.modules.get(owner.__module__), "__dict__", {}), names, include_extras=True
        )["hint"]

    def _record(self, cls: type, arguments: tuple[Any, ...]) -> Record:
        for record, known in self._records:
            if record.cls is cls and known == arguments:
                self.most_levels = math.inf  # it may contain itself
                return record
        same_name = sum(record.what == cls.__name__ for record, _ in self._records)
        if len(self._records) > _MOST_RECORDS or sum(record.cls is cls for record, _ in self._records) > _DEEPEST:
            raise TypeError(f"{cls.__name__} contains itself with ever new arguments: give it the same ones")
        record = new_record(cls, f"{cls.__name__}#{same_name + 1}" if same_name else cls.__name__)
        self._records.append((record, arguments))
        self.most_levels += 1
        return record

    def _fields(self, cls: type, arguments: tuple[Any, ...]) -> list[Field]:
        with _place(cls.__name__):
            declared = declared_fields(cls)
        bound = bound_variables(cls, arguments)
        fields = []
        for each in declared:
            with _place(f"{cls.__name__}.{each.attribute}"):
                hint = each.hint
                if hint is ANNOTATED:
                    owner = next(base for base in cls.__mro__ if each.attribute in own_annotations(base))
                    # The class of a call or a state has the hints of other classes.
                    source = vars(owner).get("_motet_sources", {}).get(each.attribute, owner)
                    hint = substitute(self.resolve(own_annotations(owner)[each.attribute], source), bound[owner])
                fields.append(self._field(each, hint))
        present = {fold(field.name) for field in fields}
        return [
            field._replace(
                was=(*field.was, *{fold(name): name for name in each.aliases if fold(name) not in present}.values())
            )
            for field, each in zip(fields, declared, strict=True)
        ]

    def _field(self, declared: Declared, hint: Any) -> Field:
        if isinstance(declared.default, Names):
            raise TypeError("motet.field() belongs into the hint: Annotated[int, motet.field(...)]")
        if is_transient(hint):
            raise TypeError("motet.Transient is only for a member of an entity, or one that pydantic hides: remove it")
        hint, marks = unwrap(hint)
        if Part.ITEM in marks:
            hint, marks = unwrap((*typing.get_args(hint), Any)[0])
        names = next((mark for mark in marks if isinstance(mark, Names)), Names(None, ()))
        default = COMPUTED if _Key.NOT_REQUIRED in marks else REQUIRED if _Key.REQUIRED in marks else declared.default
        form = self._marked(hint, [mark for mark in marks if mark is not names], 0)
        return Field(declared.attribute, names.name or declared.name, names.was, declared.parameter, default, form)

    def _form(self, hint: Any, depth: int) -> Form:
        if depth > _DEEPEST:
            raise TypeError(
                "the hint contains itself: use a class with fields for the part that repeats, or typing.Any"
            )
        self.most_levels += 1
        return self._marked(*unwrap(hint), depth + 1)

    def _marked(self, hint: Any, marks: list[Any], depth: int) -> Form:
        form = self._bare(hint, depth)
        self.has_arrays |= isinstance(form, Arrays)
        if form is ANY:
            self.most_levels = math.inf
        for mark in marks:
            if isinstance(mark, Names):
                raise TypeError(
                    "motet.field() applies to the whole hint, once: Annotated[int | None, motet.field(...)]"
                )
            if isinstance(mark, Exactly):
                form = WORDS[mark.word]
            elif isinstance(mark, (Fallback, Tag, ArrayOf)):
                form = self._apply(mark, form)
            elif type(mark).__name__ == "Meta" and type(mark).__module__.startswith("msgspec"):
                form = _checked_by_msgspec(form, typing.get_origin(hint) or hint, mark)
        return form

    def _bare(self, hint: Any, depth: int) -> Form:
        origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
        if origin is typing.Union:
            forms = [self._form(each, depth) for each in arguments if each is not types.NoneType]
            return self._union(forms, types.NoneType in arguments)
        if origin is typing.Literal:
            if any(
                each is not None and type(each) not in (str, int) and not isinstance(each, enum.Enum)
                for each in arguments
            ):
                raise TypeError(f"{hint} is not supported: a Literal has text, integers or members of an enum")
            return self._union([Choice([each]) for each in arguments if each is not None], None in arguments)
        if isinstance(origin, typing.TypeVar):
            if self._any_for_variables:
                return ANY
            raise TypeError(
                f"the type variable {origin} has no value: write Page[Item], or derive the message from that"
            )
        if isinstance(origin, (typing.ForwardRef, str)):
            raise TypeError(f"{hint!r} cannot be resolved here: write it without quotes, or use a class with fields")
        if not isinstance(origin, type):
            raise _unknown(hint)
        if origin in _SIMPLE:
            return WORDS[_SIMPLE[origin]]
        if origin in _MAPS:
            key, item = (self._form(each, depth) for each in arguments or (Any, Any))
            if not key.is_hashable():
                raise TypeError("a key of a dict cannot change: use a tuple, a frozenset or a frozen dataclass")
            return Entries(key, item)
        if origin is tuple and hint not in (tuple, typing.Tuple) and arguments[-1:] != (...,):  # noqa: UP006
            return Fixed([self._form(each, depth) for each in arguments], tuple)
        if origin in _LISTS:
            return Items(_LISTS[origin], self._form(arguments[0] if arguments else Any, depth))
        return self._of_class(origin, arguments, depth)

    def _of_class(self, cls: Any, arguments: tuple[Any, ...], depth: int) -> Form:
        package = cls.__module__.partition(".")[0]
        if hasattr(cls, "_motet_form"):
            return typing.cast(Form, cls._motet_form())
        if cls is Array:
            return Arrays(None, None, None)
        if package == "torch" and cls is sys.modules["torch"].Tensor:  # a copy, because no tensor is read-only
            return Arrays(sys.modules["torch"].from_dlpack, None, None)
        if package == "numpy":
            return _of_numpy(cls, arguments)
        if package == "pydantic" and cls.__name__ in _OF_PYDANTIC:
            return WORDS[_OF_PYDANTIC[cls.__name__]]
        if package == "pydantic" and hasattr(cls, "unicode_string"):
            return AsText("text", "a URL", cls)
        if cls is Code:
            return StatusCode()
        if issubclass(cls, enum.Enum):
            if issubclass(cls, enum.Flag) or not list(cls):
                raise TypeError(
                    f"{cls.__name__} is a Flag or has no members: use int, or a set of the members of an Enum"
                )
            if len(set(map(plain_member, cls))) != len(cls):
                raise TypeError(
                    f"the value of one member of {cls.__name__} is the name of another: give text to all members, "
                    "or to none"
                )
            return Choice(list(cls))
        if issubclass(cls, tuple) and hasattr(cls, "_make"):
            owner: Any = next(base for base in cls.__mro__ if "_fields" in vars(base))
            hints, bound = own_annotations(owner), bound_variables(cls, arguments)[owner]
            forms = [
                self._form(substitute(self.resolve(hints.get(name, Any), owner), bound), depth)
                for name in owner._fields
            ]
            return Fixed(forms, cls)
        if is_record(cls):
            return self._record(cls, arguments)
        raise _unknown(cls)

    def _union(self, parts: list[Form], is_optional: bool) -> Form:
        forms: list[Form] = []
        for part in parts:
            if isinstance(part, Optional):
                part, is_optional = part.inner, True
            for form in part.forms if isinstance(part, Either) else [part]:
                if form is ANY:
                    return Optional(ANY) if is_optional else ANY
                same = next((index for index, other in enumerate(forms) if other.encodings & form.encodings), None)
                if same is None:
                    forms.append(form)
                elif forms[same] is not form:
                    forms[same] = self._merge(forms[same], form)
        if not forms:
            raise _unknown(None)
        whole = forms[0] if len(forms) == 1 else Either(forms)
        return Optional(whole) if is_optional else whole

    def _merge(self, first: Form, second: Form) -> Form:
        """The form for two members of a union that have the same encoding."""
        if isinstance(first, Choice) and isinstance(second, Choice):
            others = [member for member in second.members if all(member is not known for known in first.members)]
            merged = Choice([*first.members, *others], second.fallback if first.fallback is None else first.fallback)
            if all(merged.read(merged.write(member)) == member for member in merged.members):
                return merged
        elif (one := self._tagged(first)) and (other := self._tagged(second)):
            members = one.members | other.members
            records = {*one.members.values(), *other.members.values()}
            if len(members) == len(records) == len({record.cls for record in records}):
                return Tagged(members, one.fallback or other.fallback)
            raise TypeError(
                f"the members of the union need classes and tags of their own: use motet.Tag for {other.what}"
            )
        raise TypeError(
            f"a receiver cannot tell {first.what} from {second.what}, because they have the same encoding: "
            "use two fields, or a union of two dataclasses"
        )

    def _tagged(self, form: Form) -> Tagged | None:
        if isinstance(form, Record) and not is_typed_dict(form.cls):
            return Tagged({self._tag_of(form.cls): form})
        return form if isinstance(form, Tagged) else None

    def _apply(self, mark: Fallback | Tag | ArrayOf, form: Form) -> Form:
        if isinstance(form, Optional):
            return Optional(self._apply(mark, form.inner))
        if isinstance(mark, ArrayOf):
            if (
                isinstance(form, Arrays)
                and mark.dtype in (None, *DTYPES)
                and mark.rank in (None, *range(HIGHEST_RANK + 1))
            ):
                return Arrays(form.convert, mark.dtype or form.dtype, form.rank if mark.rank is None else mark.rank)
            raise TypeError(
                f"{mark} needs the hint of an array, one of {', '.join(DTYPES)}, and a rank up to {HIGHEST_RANK}"
            )
        tagged = self._tagged(form)
        if isinstance(mark, Tag):
            if tagged is not None and isinstance(form, Record):
                return Tagged({mark.name: form})
            raise TypeError(f"{mark} applies to one class with fields")
        if isinstance(form, Choice) and any(
            type(member) is type(mark.member) and member == mark.member for member in form.members
        ):
            return Choice(form.members, mark.member)
        for tag, record in tagged.members.items() if tagged else ():
            if tagged and record.cls is mark.member:
                return Tagged(tagged.members, tag)
        raise TypeError(f"{mark} must name a member of the enum, or a class of the union")


class Part(enum.Enum):
    """A mark for the hint of an iterator, which makes it stand for one of its items."""

    ITEM = "item"


class _Key(enum.Enum):
    """Marks for the keys of a typed dict."""

    REQUIRED = "Required"
    NOT_REQUIRED = "NotRequired"


def unwrap(hint: Any) -> tuple[Any, list[Any]]:
    """Returns a hint without aliases and qualifiers, and the marks of its Annotated from the inside out."""
    marks: list[Any] = []
    for _ in range(_DEEPEST):
        origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
        name = getattr(origin, "_name", None)
        if origin is Annotated:
            hint, marks = arguments[0], [*arguments[1:], *marks]
        elif isinstance(origin, typing.NewType):
            hint = origin.__supertype__
        elif is_alias(origin):
            hint = substitute(origin.__value__, dict(zip(origin.__type_params__, arguments, strict=False)))
        elif name in _QUALIFIERS and arguments:
            hint, marks = arguments[0], [*(key for key in _Key if key.value == name), *marks]
        else:
            break
    return hint, marks


def substitute(hint: Any, bound: Bound) -> Any:
    if isinstance(hint, typing.TypeVar):
        return bound.get(hint, hint)
    variables = getattr(hint, "__parameters__", ()) if typing.get_origin(hint) else ()
    return hint[tuple(bound.get(variable, variable) for variable in variables)] if variables and bound else hint


def bound_variables(cls: type, arguments: tuple[Any, ...]) -> dict[type, Bound]:
    """The values of the type variables of a class and of each of its bases."""
    bound: dict[type, Bound] = {base: {} for base in cls.__mro__}
    bound[cls] = dict(zip(getattr(cls, "__parameters__", ()), arguments, strict=False))
    for derived in cls.__mro__:
        for base in vars(derived).get("__orig_bases__", ()):
            if (origin := typing.get_origin(base)) in bound:
                values = (substitute(argument, bound[derived]) for argument in typing.get_args(base))
                bound[origin] = dict(zip(getattr(origin, "__parameters__", ()), values, strict=False))
    return bound


def _of_numpy(cls: type, arguments: tuple[Any, ...]) -> Form:
    numpy = sys.modules["numpy"]
    if cls is not numpy.ndarray:
        word = _dtype(numpy, cls)
        if word not in WORDS:
            raise _unknown(cls)
        return Refined(WORDS[word], cls)
    shape, dtype = (*arguments, Any, Any)[:2]
    lengths, (element, *_) = typing.get_args(shape), typing.get_args(dtype) or (Any,)
    is_any = element in (Any, numpy.generic) or isinstance(element, typing.TypeVar)
    rank = len(lengths) if typing.get_origin(shape) is tuple and ... not in lengths else None
    return Arrays(Array.__array__, None if is_any else _dtype(numpy, element), rank)


def _dtype(numpy: Any, cls: Any) -> str:
    if cls in numpy.sctypeDict.values():
        with contextlib.suppress(ValueError):
            return dtype_of(numpy.dtype(cls))
    raise TypeError(
        f"{getattr(cls, '__name__', cls)} of NumPy is not supported: use a number of one width, such as numpy.float32"
    )


def _checked_by_msgspec(form: Form, cls: Any, meta: Any) -> Form:
    """msgspec checks its constraints only when it converts a value, not in a constructor."""
    hint, msgspec = typing.cast(Any, Annotated)[cls, meta], sys.modules["msgspec"]

    def check(value: Any) -> Any:
        try:
            msgspec.convert(value, hint)
        except msgspec.ValidationError as error:
            raise ValueError(str(error)) from None
        return value

    limits = ("gt", "ge", "lt", "le", "multiple_of", "pattern", "min_length", "max_length", "tz")
    if cls is datetime.datetime and meta.tz is False:
        return WORDS["localdatetime"]
    return Refined(form, check) if any(getattr(meta, limit) is not None for limit in limits) else form


def _unknown(hint: Any) -> TypeError:
    return TypeError(
        f"{getattr(hint, '__qualname__', hint)} cannot be part of a message: use a number, str, bytes, a time, "
        "a collection, an enum, an array or a dataclass; or typing.Any for all of them"
    )


@contextlib.contextmanager
def _place(place: str) -> Iterator[None]:
    try:
        yield
    except (AttributeError, ImportError, NameError, SyntaxError, TypeError, ValueError) as error:
        raise (NameError if _may_come_later(error) else TypeError)(f"{place}: {error}") from None


def _may_come_later(error: Exception) -> bool:
    """Whether a hint may name what is not defined yet.

    While two modules import each other, one of them still lacks its classes. A hint such as `orders.Order` then raises
    an AttributeError, and a name that Python imports lazily raises an ImportError.
    """
    is_of_module = isinstance(error, AttributeError) and isinstance(error.obj, types.ModuleType)
    return is_of_module or isinstance(error, NameError | ImportError)
