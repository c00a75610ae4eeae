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
    "numbers": "Iterable[int]",
    "directives": "Mapping[Code, Directive]",
}
CONVERSIONS = {"duration": "duration", "list": "items", "numbers": "numbers"}
#: For each method of the system: its first parameters, and their descriptions.
HOSTED = {
    "host": [
        (
            "name: type[Entity] | Props[Entity] | str",
            "a subclass of motet.Entity, which declares its name and the options that all hosts share. For arguments "
            "of its constructor, give motet.Props(Account, argument). A new definition of a hosted class replaces it, "
            "and restarts its instances",
        ),
        (
            "actor: Behavior[ActorRef] | None = None",
            "for plain actors, which are never durable: their class, function or props, after their name as text. "
            "`motet.entities` adds the options that all hosts share",
        ),
    ],
    "serve": [
        (
            "tasks: type[Tasks] | Props[ActorRef]",
            "a subclass of motet.Tasks, or motet.Props(Mailer, argument). Its objects are created as needed, and each "
            "runs one task at a time. To serve no more, stop the actor that this method returns",
        )
    ],
}
ACTOR = [("actor: Behavior[R] | None", "its class, function or props. None: this node only sends messages")]
#: The keywords of a class that are not properties.
NAMES = [
    (
        "name: str | None = None",
        "the same in all languages; it names the entities and their message types. A base class for several entities "
        "has none",
    ),
    (
        "indexes: str | Iterable[str] = ()",
        'on its fields or those of its rows, such as `["unique lower(email)", "plan, created_at", "logins: device"]` '
        "(docs/rows.md). A derived class adds to those of its bases",
    ),
]
OF_CLASS = (
    "Takes the keywords of a class statement, which all hosts of the class must share. A derived class inherits them, "
    "and can override them. Those from open_to_clients on apply only to `System.host`, but role also applies to a "
    "singleton that names none of its own. A derived class with a name of its own does not inherit was."
)
#: Where an option belongs that a function does not take. Its hint Never makes type checkers report it too.
ELSEWHERE = {
    "host": "declare what all hosts share with the class, or in motet.entities",
    "__init_subclass__": "the options of one node belong to System.host",
}


def enum(of):
    members = "".join(f'    {options.constant(word).upper()} = "{word}"\n' for word in of.words)
    return f'class {of.name}(StrEnum):\n    """{of.meaning}"""\n\n{members}'


def entry(option):
    if option.type == "directives":
        return f'**_properties.below("{option.key}", {option.name})'
    return f'"{option.key}": ' + (
        f"_properties.{CONVERSIONS[option.type]}({option.name})" if option.type in CONVERSIONS else option.name
    )


def parameter(option, default=" | None = None"):
    """Returns the parameter for an option, and its description."""
    unit = ". A number means seconds" if option.type == "duration" else ""
    return f"{option.name}: {HINTS.get(option.type, option.type)}{default}", option.description + unit


def definition(name, parameters, result, meaning, entries, last):
    """parameters: each with its description, or with None. last: the statement that uses the properties."""
    indent = "    " if parameters[0][0] in ("self", "cls") else ""
    width = 120 - len(indent)
    first, _, rest = meaning.partition(". ")
    text = [wrap(f'"""{first.rstrip(".")}.', "    ", width=width), *([wrap(rest, "    ", width=width)] if rest else [])]
    described = [f"{each.partition(':')[0]}: {about}." for each, about in parameters if about]
    text.append("\n".join(wrap(line, "    ", "        ", width) for line in described))
    others = [("**misplaced: Never", None)] * (name in ELSEWHERE)
    variables = "[R: Referent = ActorRef]" * (result == "Props[R]")
    lines = [f"def {name}{variables}(", *(f"    {each}," for each, _ in parameters + others), f") -> {result}:"]
    lines += [
        "\n\n".join(text),
        '    """',
        *(f'    _properties.refuse(misplaced, "{ELSEWHERE[name]}")' for _ in others),
    ]
    lines += ["    properties = {", *(f"        {line}," for line in entries), "    }", f"    {last}"]
    return "".join(f"{indent}{line}\n" if line else "\n" for line in "\n".join(lines).split("\n"))


def function(of):
    """A method of System if the feature is hosted, a function for another kind of actor, else a method of Props."""
    required, keywords = [parameter(option, "") for option in of.required], list(map(parameter, of.options))
    if of.is_hosted:
        first, keywords, result = [("self", None), *HOSTED[of.function]], required + keywords, "ActorRef"
        arguments = ", ".join(each.partition(":")[0] for each, _ in HOSTED[of.function])
        made = f"self._hosts.{of.function}({arguments}, properties)"
    elif of.is_kind:
        first, result = ACTOR + required, "Props[R]"
        made = f"{'plain_props_of' if of.function == 'entities' else 'props_of'}(actor)._with(properties)"
    else:
        first, result, made = [("self", None), *required], "Self", "self._with(properties)"
    entries = [f'"{of.switch}": True'] * bool(of.switch) + list(map(entry, of.required + of.options))
    parameters = first + [("*", None)] * bool(keywords) + keywords
    return definition(of.function, parameters, result, of.meaning, entries, f"return {made}")


def class_keywords():
    declared = options.class_options()
    parameters = [("cls", None), ("*", None), *NAMES, *map(parameter, declared)]
    last = "super().__init_subclass__()\n    cls._motet_declare(name, indexes, properties)"
    made = definition("__init_subclass__", parameters, "None", OF_CLASS, map(entry, declared), last)
    return made.replace(": AllocationStrategy", ": motet.AllocationStrategy")


def outputs():
    features = options.features()
    return {
        "bindings/python/src/motet/_actors/options.py": f'''"""The typed options of Props, and their enums.

{options.MARK}.
"""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from enum import StrEnum
from typing import Self

from motet._base import properties as _properties
from motet._base.codes import Code


{"\n\n".join(map(enum, options.enums()))}

class PropsOptions(_properties.Properties):
    """The methods of Props that set properties.

    Each returns a copy. An option that is None leaves its property unchanged. The values are checked when the actor is
    spawned: one that is out of range or has no effect raises an error with the code BAD_VALUE.
    """

    __slots__ = ()

{"\n".join(function(of) for of in features if not of.is_kind)}''',
        "bindings/python/src/motet/_actors/kinds.py": f'''"""Entities that are plain actors, partitions and singletons.

{options.MARK}.
"""

from collections.abc import Iterable

from motet._actors.actor import Behavior, Props, plain_props_of, props_of
from motet._actors.options import AllocationStrategy
from motet._base import properties as _properties
from motet._refs.refs import ActorRef, Referent


{"\n\n".join(function(of) for of in features if of.is_kind and not of.is_hosted)}''',
        "bindings/python/src/motet/_system/hosting.py": f'''"""The methods of System that host entities and serve tasks.

{options.MARK}.
"""

from collections.abc import Iterable
from datetime import timedelta
from typing import Never

from motet._actors.actor import Behavior, Props
from motet._base import properties as _properties
from motet._entities.entity import Entity
from motet._entities.tasks import Tasks
from motet._refs.refs import ActorRef
from motet._system.hosts import Hosts


class Hosting:
    """A base of System."""

    _hosts: Hosts

{"\n".join(function(of) for of in features if of.is_hosted)}''',
        "bindings/python/src/motet/_entities/options.py": f'''"""The typed options of a class of entities.

{options.MARK}.
"""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Never

import motet  # only for annotations: typing.get_type_hints() must find AllocationStrategy
from motet._base import properties as _properties


class EntityOptions:
    """The base of Entity, which has its keywords."""

{class_keywords()}
    @classmethod
    def _motet_declare(cls, name: str | None, indexes: str | Iterable[str], properties: Mapping[str, object]) -> None:
        raise NotImplementedError
''',
    }
