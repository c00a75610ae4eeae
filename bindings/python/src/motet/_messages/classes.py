"""Classes: lists the fields of dataclasses, typed dicts, and the classes of pydantic, attrs and msgspec.

Knows how each library declares a field. Must never import one of them, nor know what a hint means.
"""

import annotationlib
import builtins
import copy
import dataclasses
import inspect
import re
import sys
import types
import typing
from collections.abc import Iterator, Mapping
from typing import Annotated, Any, NamedTuple

#: In place of a default: there is none; a function makes it; and that can differ each time.
#: In place of a hint: the annotations have it.
REQUIRED, COMPUTED, VARYING, ANNOTATED = object(), object(), object(), object()
_MAY_MARK_LATER = re.compile(r"Annotated\[.*ForwardRef\(")


class Copies(NamedTuple):
    """The factory of a default that is a constant, but of which each object needs its own copy."""

    value: Any

    def __call__(self) -> Any:
        return copy.deepcopy(self.value)


class Declared(NamedTuple):
    """A field as its class declares it."""

    attribute: str
    #: Its name in messages.
    name: str
    #: Its keyword in the constructor; None if that does not take it.
    parameter: str | None
    default: Any
    hint: Any = ANNOTATED
    #: More names that its library reads.
    aliases: tuple[str, ...] = ()


def is_typed_dict(cls: type) -> bool:
    return issubclass(cls, dict) and hasattr(cls, "__total__")  # also one of typing_extensions


def is_of_library(cls: type) -> bool:
    return any(hasattr(cls, mark) for mark in ("__pydantic_validator__", "__attrs_attrs__", "__struct_fields__"))


def is_record(cls: type) -> bool:
    return dataclasses.is_dataclass(cls) or is_of_library(cls) or is_typed_dict(cls)


def is_alias(hint: Any) -> bool:
    return type(hint).__name__ == "TypeAliasType"  # also one of typing_extensions


def is_hint(value: Any) -> bool:
    return isinstance(value, type) or typing.get_origin(value) is not None or is_alias(value)


def own_annotations(cls: Any) -> Mapping[str, Any]:
    """Those of a function, or of a class without its bases. A name that is not defined yet is a forward reference."""
    annotate = getattr(cls, "__annotate__", None)
    if corrected := _without_namesakes(annotate):
        hints = annotationlib.call_annotate_function(corrected, annotationlib.Format.FORWARDREF, owner=cls)
    else:
        hints = annotationlib.get_annotations(cls, format=annotationlib.Format.FORWARDREF)
    # Python never resolves a forward reference in a mark such as motet.Fallback(Later), so such a hint stays text.
    if annotate and (unfinished := [name for name, hint in hints.items() if _MAY_MARK_LATER.search(repr(hint))]):
        texts = annotationlib.get_annotations(cls, format=annotationlib.Format.STRING)
        return hints | {name: texts[name] for name in unfinished}
    return hints


def _without_namesakes(annotate: Any) -> Any:
    """Returns a copy of an `__annotate__` that skips the members which have the name of a type; None if there are none.

    Python evaluates a hint after the whole body of its class, and looks there first. Beside the field
    `date: date | None = None`, the hint `-> date` would mean None, and the method would never return its result.
    """
    if not inspect.isfunction(annotate) or "__classdict__" not in annotate.__code__.co_freevars:
        return None
    cells = dict(zip(annotate.__code__.co_freevars, annotate.__closure__ or (), strict=True))
    members = dict(cells["__classdict__"].cell_contents)
    for name in members.keys() & annotate.__code__.co_names:
        outer = annotate.__globals__.get(name, getattr(builtins, name, None))
        if not is_hint(members[name]) and (is_hint(outer) or inspect.ismodule(outer)):
            del members[name]
    if len(members) == len(cells["__classdict__"].cell_contents):
        return None
    cells["__classdict__"] = types.CellType(members)
    return types.FunctionType(annotate.__code__, annotate.__globals__, closure=tuple(cells.values()))


def declared_fields(cls: Any) -> list[Declared]:
    """Raises TypeError for a class that cannot be made from its fields, and NameError for one that is not complete."""
    if is_typed_dict(cls):
        return [
            Declared(key, key, key, REQUIRED if key in cls.__required_keys__ else COMPUTED)
            for key in own_annotations(cls)
        ]
    if hasattr(cls, "__pydantic_validator__"):
        return list(_of_pydantic(cls))
    if hasattr(cls, "__struct_fields__"):
        return list(_of_msgspec(cls))
    is_attrs = hasattr(cls, "__attrs_attrs__")
    for base in cls.__mro__:
        if ("__attrs_attrs__" if is_attrs else "__dataclass_fields__") in vars(base):
            break
        if any("ClassVar" not in str(hint) for hint in own_annotations(base).values()):
            raise TypeError(f"{base.__qualname__} adds fields, so it needs the decorator of its base class too")
    return list(_of_attrs(cls) if is_attrs else _of_dataclass(cls))


def only_stores_fields(cls: Any) -> bool:
    """Whether this is a dataclass whose constructor does nothing but store all fields."""
    code = getattr(cls.__init__, "__code__", None)
    is_frozen = getattr(getattr(cls, "__dataclass_params__", None), "frozen", False)
    return (
        dataclasses.is_dataclass(cls)
        and code is not None
        and code.co_filename == "<string>"  # dataclasses has written it
        and set(code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount])
        == {field.name for field in dataclasses.fields(cls)}
        and not hasattr(cls, "__post_init__")
        and (is_frozen or cls.__setattr__ is object.__setattr__)
        and not any(_has_setter(inspect.getattr_static(cls, field.name, None)) for field in dataclasses.fields(cls))
    )


def _has_setter(attribute: Any) -> bool:
    return inspect.isdatadescriptor(attribute) and not inspect.ismemberdescriptor(attribute)


def _of_dataclass(cls: Any) -> Iterator[Declared]:
    fields = dataclasses.fields(cls)
    parameters = inspect.signature(cls, annotation_format=annotationlib.Format.FORWARDREF).parameters
    for name, parameter in parameters.items():
        is_needed = parameter.default is parameter.empty and parameter.kind not in (
            parameter.VAR_KEYWORD,
            parameter.VAR_POSITIONAL,
        )
        if is_needed and all(field.name != name for field in fields):
            raise TypeError(f"the constructor needs {name}, which is not a field: make it one, or give it a default")
    takes_all = any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values())
    for field in fields:
        if field.init and field.name not in parameters and not takes_all:
            raise TypeError(
                f"the constructor does not take the field {field.name}: add it, or use dataclasses.field(init=False)"
            )
        default = field.default
        if default is dataclasses.MISSING:
            default = (
                REQUIRED
                if field.init and field.default_factory is dataclasses.MISSING
                else _made_by(field.default_factory)
            )
        if isinstance(field.default_factory, Copies):
            default = field.default_factory.value
        yield Declared(field.name, field.name, field.name if field.init else None, default)


def _of_attrs(cls: Any) -> Iterator[Declared]:
    attr = sys.modules["attr"]
    for field in cls.__attrs_attrs__:
        default = field.default
        if default is attr.NOTHING:
            default = REQUIRED if field.init else COMPUTED
        elif isinstance(default, attr.Factory) or field.converter is not None:
            is_plain_factory = isinstance(default, attr.Factory) and not default.takes_self
            default = _made_by(default.factory if is_plain_factory else None)
        is_annotated = any(field.name in own_annotations(base) for base in cls.__mro__)
        if not is_annotated and field.type is None:
            raise TypeError(f"the field {field.name} has no hint: give it one, or typing.Any for every value")
        yield Declared(
            field.name,
            field.alias,
            field.alias if field.init else None,
            default,
            ANNOTATED if is_annotated else field.type,
        )


def _of_msgspec(cls: Any) -> Iterator[Declared]:
    none = sys.modules["msgspec"].NODEFAULT
    defaults = [none] * (len(cls.__struct_fields__) - len(cls.__struct_defaults__)) + list(cls.__struct_defaults__)
    for attribute, name, default in zip(cls.__struct_fields__, cls.__struct_encode_fields__, defaults, strict=True):
        is_factory = type(default).__module__.startswith("msgspec") and type(default).__name__ == "Factory"
        yield Declared(
            attribute,
            name,
            attribute,
            REQUIRED if default is none else _made_by(default.factory) if is_factory else default,
        )


def _of_pydantic(cls: Any) -> Iterator[Declared]:
    is_model = hasattr(cls, "model_rebuild")
    if not cls.__pydantic_complete__:  # which raises a NameError
        cls.model_rebuild() if is_model else sys.modules["pydantic.dataclasses"].rebuild_dataclass(cls)
    config = cls.model_config if is_model else cls.__pydantic_config__
    by_name = config.get("populate_by_name") or config.get("validate_by_name")
    for attribute, field in (cls.model_fields if is_model else cls.__pydantic_fields__).items():
        if field.exclude:
            if field.is_required():
                raise TypeError(f"the field {attribute} is excluded, so it needs a default")
            continue
        alias = field.validation_alias if config.get("validate_by_alias", True) else None
        aliases = [each for each in getattr(alias, "choices", [alias]) if isinstance(each, str)]
        if alias is None or by_name:
            aliases.append(attribute)
        if not aliases:
            raise TypeError(f"the field {attribute} has only a path as its alias: set validate_by_name=True")
        default = REQUIRED if field.is_required() else field.default
        if field.default_factory is not None or (
            default is not REQUIRED and (field.validate_default or config.get("validate_default"))
        ):
            default = _made_by(field.default_factory)
        hint = typing.cast(Any, Annotated)[field.annotation, *field.metadata] if field.metadata else field.annotation
        parameter = None if field.init is False and not is_model else aliases[0]
        yield Declared(attribute, field.serialization_alias or attribute, parameter, default, hint, tuple(aliases))


def hidden_members(cls: Any) -> dict[str, Any]:
    """Returns the hints of the members that a class of pydantic has besides its declared fields."""
    names = [name for name, field in getattr(cls, "__pydantic_fields__", {}).items() if field.exclude]
    names += getattr(cls, "__private_attributes__", ())
    hints = (
        {key: hint for base in reversed(cls.__mro__) for key, hint in own_annotations(base).items()} if names else {}
    )
    return {name: hints.get(name) for name in names}


def is_computed(field: dataclasses.Field[Any]) -> bool:
    """Whether a function makes its default, which can differ each time."""
    return _made_by(field.default_factory) is VARYING


def _made_by(make: Any) -> object:
    """Returns VARYING or COMPUTED for a factory. Comparing two of its results would miss one such as date.today.

    An empty collection is returned itself, because a factory is the only way to write that constant.
    """
    if make in (list, dict, set):
        return make()
    if not callable(make) or isinstance(make, type | Copies):
        return COMPUTED
    code = getattr(make, "__code__", None)
    is_constant = code is not None and not code.co_names and not code.co_freevars  # as in lambda: ["new"]
    return COMPUTED if is_constant else VARYING
