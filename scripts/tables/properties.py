"""The properties of actors: the rows of core/<module>/properties.def, and their lists in motet/actor.h and docs/."""

import re
from dataclasses import dataclass

from tables.text import ROOT, replaced, table
from tables.types import arguments

#: The headings in motet/actor.h, and the first parts of the keys below them.
GROUPS = {
    "Execution:": ("dispatcher", "class", "mailbox", "stash-capacity"),
    "Supervision determines what happens when the actor fails:": ("supervision",),
    "Placement:": ("remote", "singleton", "partitions"),
    "State:": ("durable", "tasks"),
    "Kinds:": ("router", "replicated-map"),
}

#: The rules of core/base/config/value.cpp that properties use.
RULES = {
    "anything": "any text",
    "field": "the name of a field",
    "method": "the name of a method",
    "role-or-empty": "a role",
    "local-path": "paths of actors with commas",
}


@dataclass
class Property:
    key: str
    #: A kind of settings, or "own" for a property with its own parser.
    kind: str
    default: str
    accepts: str
    needs: str
    meaning: str

    @property
    def accepted(self):
        """Describes the accepted values."""
        match self.kind:
            case "boolean":
                return "on or off"
            case "integer" | "real":
                return self.accepts.replace("..", " to ")
            case "duration":
                return "a duration"
            case "size":
                return "a size, such as 2GiB"
            case "choice":
                return " or ".join(self.accepts.replace("|", ", ").rsplit(", ", 1))
            case "own":
                return self.accepts
        return RULES[self.accepts]

    @property
    def description(self):
        return f"{self.meaning}. Needs {self.needs.replace('|', ' or ')}" if self.needs else self.meaning


def read():
    order = ["remote", "local", "features", "sharding", "durable"]
    paths = sorted(ROOT.glob("core/**/properties.def"), reverse=True)
    tables = "".join(
        path.read_text() for path in sorted(paths, key=lambda p: order.index(p.relative_to(ROOT).parts[1]))
    )
    rows = []
    for own, text in re.findall(r"^MOTET_PROPERTY(_TEXT)?\((.*)\)$", tables, re.MULTILINE):
        key, *columns, _, meaning = arguments(text)
        rows.append(Property(key, *(["own"] if own else []), *columns, meaning))
    return rows


def rows_of(rows, *beginnings):
    return [row for row in rows if row.key.partition(".")[0] in beginnings]


def c_list(rows):
    parts = []
    for heading, beginnings in GROUPS.items():
        listed = [
            (
                f"{row.key} ({row.default})" if row.default else row.key,
                f"{row.description}. Accepted: {row.accepted}" if row.accepted else row.description,
            )
            for row in rows_of(rows, *beginnings)
        ]
        parts.append(f" * {heading}\n *\n{table(listed, ' *   ')}\n *")
    return " *\n" + "\n".join(parts)


def page_table(rows):
    lines = [
        f"| `{row.key}` | {row.accepted} | {f'`{row.default}`' if row.default else ''} | {row.description} |"
        for row in rows
    ]
    return "|---|---|---|---|\n" + "\n".join(lines) + "\n"


def outputs():
    rows = read()
    header = (ROOT / "capi/include/motet/actor.h").read_text()
    page = (ROOT / "docs/actors.md").read_text()
    end = " * Since 0.1.\n */\nMOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_props_set"
    return {
        "capi/include/motet/actor.h": replaced(
            header, " * The properties, with their defaults in parentheses:", end, c_list(rows)
        ),
        "docs/actors.md": replaced(
            page,
            "| property | values | default | meaning |",
            "Durations have a unit:",
            page_table(rows_of(rows, "supervision")),
        ),
    }
