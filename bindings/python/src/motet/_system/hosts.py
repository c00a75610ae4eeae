"""Hosts: the classes that a system hosts or serves, and the replacement of entities that a notebook defines again.

Knows the props of each name. Must never know the options, which hosting.py turns into properties.
"""

import copy
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from motet._actors.actor import Behavior, Props, props_of
from motet._base.codes import Code
from motet._base.errors import make_error
from motet._entities import entity
from motet._entities.tasks import signatures_of
from motet._messages.messages import is_same_class
from motet._messages.values import fold
from motet._refs.invocations import untyped
from motet._refs.refs import ActorRef

if TYPE_CHECKING:
    from motet._runtime.node import Node


class _Hosted(NamedTuple):
    ref: ActorRef
    #: Those of all its entities. Their class follows each new definition.
    props: Props[Any]
    #: The class of the last call of `host`.
    given: type[entity.Entity]


def _check_open(description: entity.Description) -> None:
    for entry in filter(None, description.hosting.get("entities.open-to-clients", "").split(",")):
        if "." not in entry and fold(entry) not in description.methods:
            methods = ", ".join(method.attribute for method in description.methods.values())
            raise make_error(
                Code.BAD_VALUE,
                f"open_to_clients: {description.cls.__name__} has no method {entry!r}; "
                f"give the full type of a message, or one of its methods: {methods}",
            )


class Hosts:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._classes: dict[str, _Hosted] = {}
        entity.hosts.add(self)

    def host(self, first: Any, actor: Behavior[Any] | None, properties: Mapping[str, object]) -> ActorRef:
        """See `System.host`."""
        is_named = isinstance(first, str)
        props = props_of(actor if is_named else first)._with(properties)
        cls = props._entity
        if is_named == (cls is not None) or (not is_named and actor is not None):
            raise TypeError(
                "host takes a subclass of motet.Entity, which has its own name: host(Account); "
                'or a name and a plain actor: host("rooms", Room)'
            )
        if cls is None:
            ref: ActorRef = self._node.runner.spawn(props, first)
            return ref
        description = cls._motet_interface()
        _check_open(description)
        name, props = description.name, props._with(description.hosting)
        hosted = self._running(name)
        if hosted is None or hosted.given is cls or not is_same_class(hosted.given, cls):
            hosted = _Hosted(untyped(self._node.runner.spawn(props, name)), props, cls)
        elif props.settings != hosted.props.settings:
            raise ValueError(f"{name} is hosted with other options: to change them, close the system and start another")
        else:
            self._node.runner.replace(hosted.props, props)
        self._classes[name] = hosted._replace(given=cls)
        return hosted.ref

    def serve(self, tasks: Any, properties: Mapping[str, object]) -> ActorRef:
        """See `System.serve`."""
        props = props_of(tasks)
        description = signatures_of(props._behavior)
        if "router" in props.settings:
            raise TypeError(f"serve takes the class {description.cls.__name__}, not a pool: limit says how many run")
        server: ActorRef = self._node.runner.spawn(props._with(properties), description.name)
        return server

    def redefine(self, name: str, cls: type[entity.Entity]) -> None:
        """Called for each new class. It replaces an earlier definition that is hosted, and keeps its arguments."""
        hosted = self._running(name)
        if hosted is not None and is_same_class(hosted.given, cls):
            if cls._motet_interface().options != hosted.given._motet_interface().options:
                self._node.log.warning("%s keeps its former options: to change them, start another system", name)
            props = copy.copy(hosted.props)
            props._behavior = cls
            self._node.runner.replace(hosted.props, props)

    def _running(self, name: str) -> _Hosted | None:
        hosted = None if self._node.closed or self._node.forked else self._classes.get(name)
        return hosted if hosted is not None and hosted.ref._handle.behavior is not None else None  # type: ignore[attr-defined]
