"""Methods: derives the message types of a method from its signature, and that of a state from the fields of a class.

Knows the names and payloads that all languages use for them. Must never know systems, or how a method runs.
"""

import annotationlib
import collections
import contextlib
import copy
import dataclasses
import functools
import inspect
import re
from collections.abc import Callable
from typing import Annotated, Any, NamedTuple

from motet._base.codes import Code
from motet._base.errors import make_error
from motet._messages.classes import Copies, own_annotations
from motet._messages.hints import Part
from motet._messages.messages import Message, MessageType, check_names, is_registered, type_of
from motet._messages.pages import Row
from motet._messages.values import fold

_MUTABLE = (list, dict, set, bytearray, collections.deque)
_STREAM = re.compile(r"""['"]?(ForwardRef\(')?[\w.]*Async(Iterator|Iterable|Generator)\b""")


class _Outcome:
    def __repr__(self) -> str:
        return "motet.OUTCOME, which stands only for the parameter outcome of a done or failed"


#: Stands for the parameter `outcome` in the `done` or `failed` of a post or task: `done=self.paid(motet.OUTCOME)`.
OUTCOME: Any = _Outcome()


class Field(NamedTuple):
    """A field of a call, a reply or a state."""

    name: str
    hint: Any
    #: The class in which the hint stands.
    source: type
    declared: Any


class Method:
    """The call and the reply of a method. source: the class that defines the function."""

    def __init__(
        self, owner: type, source: type, entity_name: str, attribute: str, function: Callable[..., Any]
    ) -> None:
        self.attribute, self.title = attribute, f"{owner.__name__}.{attribute}"
        self.name = f"{entity_name}.{fold(attribute)}"
        hints = own_annotations(inspect.unwrap(function))
        result = hints.get("return", Any)
        self.is_stream = is_stream(function)
        self.has_result = _has_value(result)
        if self.is_stream:
            self.has_result, result = True, Annotated[result, Part.ITEM]
        parameters = [
            Field(each.name, hints.get(each.name, Any), source, self._declaration(each))
            for each in parameters_of(function)
        ]
        sent = [each for each in parameters if each.name != "outcome"]
        parameters = [
            each if each.name != "outcome" or _has_value(each.hint) else each._replace(hint=Any) for each in parameters
        ]
        is_required = "return" in hints or self.is_stream
        value = Field("value", result, source, declaration(dataclasses.MISSING if is_required else None))
        self.call = _record(owner, attribute, parameters)
        self.reply = _record(owner, f"{attribute}.reply", [value] if self.has_result else [])
        if not self.has_result:
            self.reply.value = None
        extras = {"reply": f"{self.name}.reply", "method": self.title, "stream": self.is_stream}
        self.types = MessageType(self.call, self.name, extras=extras), MessageType(self.reply, f"{self.name}.reply")
        #: The call without its parameter `outcome`, which the engine adds; None if it has no such parameter.
        self.callback: MessageType | None = None
        if len(sent) < len(parameters):
            self.callback, self.types[0].is_guarded = MessageType(_record(owner, attribute, sent), self.name), True
        for known in self.types:
            check_names(known.name, ())
            _verify(known, self.title)

    def without_outcome(self, call: Any) -> Any:
        """Returns a call as an object of `callback`."""
        assert self.callback is not None
        if call.outcome is not OUTCOME:
            raise TypeError(f"Motet fills the parameter outcome of {self.title}: pass motet.OUTCOME for it")
        if not self.callback.schema:
            self.callback.complete()
        return self.callback.cls(**{name: value for name, value in vars(call).items() if name != "outcome"})

    def _declaration(self, parameter: inspect.Parameter) -> Any:
        if parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
            raise TypeError(f"{self.title} takes {parameter}, but a call has named parameters: take a list or a dict")
        default = dataclasses.MISSING if parameter.default is parameter.empty else parameter.default
        return declaration(default, kw_only=parameter.kind is parameter.KEYWORD_ONLY)

    def result_of(self, reply: Any) -> Any:
        """Returns the value in a reply. Raises an error with Code.TYPE_MISMATCH for any other message."""
        cls = type(reply)
        if cls is not self.reply:  # which can be that of a later definition of the class
            found = reply.type_name if cls is Message else type_of(cls).name if is_registered(cls) else cls.__name__
            if found == "Posted" and not self.has_result:
                return None
            if found != f"{self.name}.reply":
                raise make_error(
                    Code.TYPE_MISMATCH, f"the reply to {self.name}: {self.name}.reply is expected, not {found}"
                )
        return reply.value


def _has_value(hint: Any) -> bool:
    return hint not in (None, type(None), "None")


def is_stream(function: Callable[..., Any]) -> bool:
    """Whether a method yields. The class of a caller says so with the hint of a plain function."""
    inner = inspect.unwrap(function)
    if inspect.isasyncgenfunction(function) or inspect.isasyncgenfunction(inner):
        return True
    return not inspect.iscoroutinefunction(function) and bool(_STREAM.match(str(own_annotations(inner).get("return"))))


def parameters_of(function: Callable[..., Any]) -> list[inspect.Parameter]:
    """Those of a method, without self."""
    return list(inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF).parameters.values())[1:]


def is_mutable(value: object) -> bool:
    return isinstance(value, _MUTABLE)


def declaration(default: Any, *, kw_only: bool = False) -> Any:
    """Returns the field of a dataclass with this default. Each object gets its own copy of one that can change."""
    factory: Any = dataclasses.MISSING
    if isinstance(default, dataclasses.Field):
        default, factory = default.default, default.default_factory
    if type(default) in (list, dict, set) and not default:
        default, factory = dataclasses.MISSING, type(default)
    elif default is not dataclasses.MISSING and _can_change(default):
        default, factory = dataclasses.MISSING, Copies(default)
    return dataclasses.field(default=default, default_factory=factory, kw_only=kw_only)


def _can_change(value: object) -> bool:
    return type(value).__module__ not in ("datetime", "uuid") and copy.deepcopy(value) is not value


def state_type(owner: type, name: str, fields: list[Field]) -> MessageType:
    """Returns the type of the stored fields of a class. It is not registered, because only a host declares it."""
    known = MessageType(_record(owner, "", fields), name)
    known.is_stored = True
    _verify(known, owner.__name__)
    return known


def is_storable(owner: type, source: type, hint: Any) -> bool:
    """Whether a state can have a field with this hint. False while it names a class that is not defined."""
    try:
        MessageType(
            _record(owner, "", [Field("value", hint, source, declaration(dataclasses.MISSING))]), "x"
        ).complete()
    except NameError, TypeError:
        return False
    return True


def row_type(owner: type, source: type, name: str, attribute: str, hint: Any) -> MessageType:
    """Returns the type of the rows of a field such as RowList[Line]. As that of a state, it is not registered."""
    value = Field("value", Annotated[hint, Part.ITEM], source, declaration(dataclasses.MISSING))
    known = MessageType(_record(owner, attribute, [value]), name)
    known.is_stored = True
    _verify(known, f"{owner.__name__}.{attribute}")
    return known


@functools.lru_cache(maxsize=256)
def item_type(hint: Any) -> MessageType:
    """Returns the type of the items of a stream whose method is not known."""
    known = MessageType(_record(Row, "", [Field("value", hint, Row, declaration(dataclasses.MISSING))]), "progress")
    known.complete()
    return known


def _verify(known: MessageType, title: str) -> None:
    """Reports a wrong hint where its class is defined, unless it names a class that comes later."""
    try:
        with contextlib.suppress(NameError):
            known.complete()
    except TypeError as error:
        raise TypeError(str(error) if str(error).startswith(title) else f"{title}: {error}") from None


def _record(owner: type, member: str, fields: list[Field]) -> Any:
    """Returns the dataclass for a member of a class, or for the class itself."""
    suffix = f".{member}" if member else ""
    members = {
        "__module__": owner.__module__,
        "__qualname__": owner.__qualname__ + suffix,
        "__annotations__": {each.name: each.hint for each in fields},
        "_motet_sources": {each.name: each.source for each in fields},
        **{each.name: each.declared for each in fields},
    }
    return dataclasses.dataclass(frozen=True, eq=False)(type(owner.__name__ + suffix, (), members))
