"""The logics and resizers of routers, and their properties: the rows of core/features/router/routing.def."""

import re
from dataclasses import dataclass

from tables.text import ROOT, camel
from tables.types import arguments

#: The routers that have a property.
OWNERS = {
    "kAny": "all routers",
    "kPool": "pools",
    "kGroup": "groups",
    "kCluster": "routers with router.cluster = on",
    "kClusterPool": "pools with router.cluster = on",
    "kRace": "scatter-gather and tail-chopping",
    "kTailChopping": "tail-chopping",
    "kHashing": "consistent-hashing and affinity",
    "kAdaptive": "adaptive",
    "kResizing": "pools with a resizer",
}


@dataclass
class Property:
    key: str
    type: str
    owner: str
    least: str
    default: str
    meaning: str

    @property
    def name(self):
        return self.key.removeprefix("router.").removeprefix("resizer.").replace("-", "_")

    @property
    def duration(self):
        """The number and the unit of the default value."""
        number, unit = re.fullmatch(r"(\d+)(\w+)", self.default).groups()
        return int(number), unit


@dataclass
class Choice:
    """A logic or a resizer."""

    name: str
    meaning: str
    fields: list
    #: How many of the fields come first in each constructor.
    main: int
    is_resizer: bool

    @property
    def class_name(self):
        # Broadcast is the name of a message, and a program may import both.
        return "Broadcasting" if self.name == "broadcast" else camel(self.name.replace("-", "_"))


def read():
    """Returns the logics and resizers, and all properties by their keys."""
    rows = [
        (macro, arguments(text))
        for macro, text in re.findall(
            r"^MOTET_(\w+)\((.*)\)$", (ROOT / "core/features/router/routing.def").read_text(), re.MULTILINE
        )
    ]
    properties = {}
    for macro, row in rows:
        if macro == "ROUTER_PROPERTY":
            key, kind, _, owner, least, _, default, meaning = row
            properties[key] = Property(key, kind, owner, least, default, meaning)
        elif macro == "ROUTER_TEXT":
            key, _, owner, _, default, meaning = row
            properties[key] = Property(key, "text", owner, "", default, meaning)
    choices = []
    for macro, row in rows:
        if macro in ("LOGIC", "RESIZER"):
            _, name, *_, names, meaning = row
            prefix = "router.resizer." if macro == "RESIZER" else "router."
            fields = [properties[prefix + field] for field in names.replace("|", "").split()]
            choices.append(Choice(name, meaning, fields, len(names.partition("|")[0].split()), macro == "RESIZER"))
    return choices, properties
