"""The typed options of actors in Python."""

from tables import options
from tables.text import wrap

HINTS = {
    "boolean": "bool",
    "integer": "int",
    "real": "float",
    "duration": "float | timedelta",
    "text": "str",
    "list": "Iterable[str]",
    "command": "Iterable[str | PathLike[str]]",
    "numbers": "Iterable[int]",
    "directives": "Mapping[Code, Directive]",
    "variables": "Mapping[str, str]",
}
CONVERSIONS = {"duration": "duration", "list": "items", "numbers": "numbers", "command": "command_line"}
HOSTED = ["self", "name: type[Entity] | Props[Entity] | str", "actor: Behavior[ActorRef] | None = None"]
ABOUT_HOSTED = [
    (
        "name",
        "a subclass of motet.Entity, which has a name. For arguments of its constructor, give motet.Props(Account, "
        "argument), and for options of the store, motet.durable(Account, version=2). A new definition of a hosted "
        "class replaces it, and restarts its instances",
    ),
    ("actor", "for entities that handle plain messages: their class, function or props, after their name as text"),
    ("durable", "whether their state is stored. Default: on for a subclass of motet.Entity"),
]


def enum(of):
    members = "".join(f'    {options.constant(word).upper()} = "{word}"\n' for word in of.words)
    return f'class {of.name}(StrEnum):\n    """{of.meaning}"""\n\n{members}'


def entry(option):
    if option.type in ("directives", "variables"):
        return f'**_properties.below("{option.key}", {option.name})'
    return f'"{option.key}": ' + (
        f"_properties.{CONVERSIONS[option.type]}({option.name})" if option.type in CONVERSIONS else option.name
    )


def function(of):
    """A function for a kind of actor, else a method."""
    parameters = ["actor: Behavior[R] | None" if of.is_kind else "self"]
    parameters = HOSTED[:] if of.is_hosted else parameters
    parameters += [f"{option.name}: {HINTS[option.type]}" for option in of.required]
    parameters += ["*"] * bool(of.options) + [
        f"{option.name}: {HINTS.get(option.type, option.type)} | None = None" for option in of.options
    ]
    parameters += ["durable: bool | None = None"] * of.is_hosted
    is_method = of.is_hosted or not of.is_kind
    width = 116 if is_method else 120
    first, _, rest = of.meaning.partition(". ")
    text = [wrap(f'"""{first.rstrip(".")}.', "    ", width=width), *([wrap(rest, "    ", width=width)] if rest else [])]
    described = [
        (option.name, option.description + (". A number means seconds" if option.type == "duration" else ""))
        for option in of.required + of.options
    ]
    if of.is_hosted:
        described = [*ABOUT_HOSTED[:2], *described, ABOUT_HOSTED[2]]
    elif of.is_kind:
        only_sends = "" if of.name == "WorkerProcess" else ". None: this node only sends messages"
        described.insert(0, ("actor", f"its class, function or props{only_sends}"))
    text.append("\n".join(wrap(f"{name}: {meaning}.", "    ", "        ", width) for name, meaning in described))
    entries = [f'"{of.switch}": True'] * bool(of.switch) + list(map(entry, of.required + of.options))
    result, start = ("Self", "self") if not of.is_kind else ("Props[R]", "props_of(actor)")
    result = "ActorRef" if of.is_hosted else result
    lines = [f"def {of.function}(", *(f"    {parameter}," for parameter in parameters), f") -> {result}:"]
    lines += ["\n\n".join(text), '    """', "    properties = {", *(f"        {line}," for line in entries), "    }"]
    made = "self._hosts.host(name, actor, durable, properties)" if of.is_hosted else f"{start}._with(properties)"
    lines += [f"    return {made}"]
    indent = "    " if is_method else ""
    return "".join(f"{indent}{line}\n" if line else "\n" for line in "\n".join(lines).split("\n"))


def outputs():
    features = options.features()
    gap = "\n\n"
    return {
        "bindings/python/src/motet/_actors/options.py": f'''"""The typed options of Props, and their enums.

{options.MARK}.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import timedelta
from enum import StrEnum
from typing import Self

from motet._actors import properties as _properties
from motet._base.codes import Code


{gap.join(map(enum, options.enums()))}

class PropsOptions(_properties.Properties):
    """The methods of Props that set properties.

    Each returns a copy. An option that is None leaves its property unchanged. The values are checked when the actor is
    spawned: one that is out of range or has no effect raises an error with the code BAD_VALUE.
    """

    __slots__ = ()

{chr(10).join(function(of) for of in features if not of.is_kind)}''',
        "bindings/python/src/motet/_actors/kinds.py": f'''"""Partitions, singletons, durable actors, tasks and \
worker processes.

{options.MARK}.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import timedelta
from os import PathLike

from motet._actors import properties as _properties
from motet._actors.actor import Behavior, Props, props_of
from motet._actors.options import AllocationStrategy
from motet._refs.refs import R


{gap.join(function(of) for of in features if of.is_kind and not of.is_hosted)}''',
        "bindings/python/src/motet/_system/hosting.py": f'''"""The method of System that hosts entities.

{options.MARK}.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import timedelta

from motet._actors import properties as _properties
from motet._actors.actor import Behavior, Props
from motet._actors.options import AllocationStrategy
from motet._entities.entity import Entity
from motet._refs.refs import ActorRef
from motet._system.hosts import Hosts


class Hosting:
    """A base of System."""

    _hosts: Hosts

{gap.join(function(of) for of in features if of.is_hosted)}''',
    }
