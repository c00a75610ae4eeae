"""The messages of the engine in Python: motet/signals.py."""
from tables import types
from tables.text import mark, upper_first, wrap

#: The type of a field, and its default value; empty: it has none.
TYPES = {
    "text": ("str", '""'),
    "optional_text": ("str | None", "None"),
    "prefix": ("str", '""'),
    "boolean": ("bool", "False"),
    "integer": ("int", "0"),
    "weight": ("int", ""),
    "id": ("int", "0"),
    "code": ("Code", "Code.OK"),
    "failure_code": ("Code", ""),
    "duration": ("float", 'field(metadata={"unit": "seconds"})'),
    "bytes": ("bytes", 'b""'),
    "text_list": ("tuple[str, ...]", "()"),
    "text_map": ("dict[str, str]", "field(default_factory=dict)"),
    "integer_map": ("dict[str, int]", "field(default_factory=dict)"),
    "text_list_map": ("dict[str, tuple[str, ...]]", "field(default_factory=dict)"),
    "consistency": ("str", '"local"'),
    "member_list": ("tuple[Member, ...]", "()"),
    "entry_list": ("tuple[Entry, ...]", "()"),
    "sender": ("ActorRef", ""),
    "optional_sender": ("ActorRef | None", "None"),
    "any": ("Any", "None"),
    "ref": ("ActorRef", ""),
    "ref_list": ("tuple[ActorRef, ...]", "()"),
    "key": ("str | bytes | int", ""),
    "message": ("Any", ""),
    "optional_message": ("Any", "None"),
}

#: A first field of these types has no default value. Neither have the fields before a consistency or a message.
NEEDED = ("text", "integer", "code")

BASES = {
    "ClusterEvent": 'The base class of all events for subscribers of "cluster".',
    "MemberEvent": "The base class of all changes of a member.",
}

HAS_ROLE = '''
    def has_role(self, role: str) -> bool:
        """Returns whether the member has a role."""
        return role in self.roles
'''


def docstring(text):
    text = text if text.endswith(".") else text + "."
    lines = wrap(f'"""{text}"""', "    ")
    if "\n" not in lines:
        return lines
    first, _, rest = text.partition(". ")
    return wrap(f'"""{first}.', "    ") + "\n\n" + wrap(rest, "    ") + '\n    """' if rest else wrap(f'"""{text}', "    ") + '\n    """'


def attribute(field, needed):
    hint, default = TYPES[field.type]
    meaning = f"{field.meaning}, in seconds" if field.type == "duration" else field.meaning
    value = f" = {default}" if default and not needed else ""
    return wrap(f"{upper_first(meaning)}.", "    #: ") + f"\n    {field.name}: {hint}{value}\n"


def dataclass(name, base, meaning, fields):
    if fields and fields[-1].type in ("consistency", "message"):
        needed = fields[:-1]
    else:
        needed = [field for field in fields[:1] if field.type in NEEDED]
    attributes = "".join(attribute(field, field in needed) for field in fields)
    attributes += HAS_ROLE if any(field.name == "roles" for field in fields) else ""
    heading = f"class {name}({base}):" if base else f"class {name}:"
    return f"@dataclass(frozen=True, slots=True)\n{heading}\n{docstring(meaning)}\n" + (f"\n{attributes}" if attributes else "")


def base_of(message):
    if message.struct:
        return "MemberEvent" if message.struct.name == "Member" else message.struct.name
    return "ClusterEvent" if message.module == "cluster" else "Signal"


def declaration(message):
    if message.struct:
        return f"class {message.name}({base_of(message)}):\n{docstring(message.meaning)}\n"
    return dataclass(message.name, base_of(message), message.meaning, message.own_fields)


def number(message):
    return f"_native.TYPE_{message.constant.upper()}"


def mapping(rows):
    return "{\n" + "".join(f"    {left}: {right},\n" for left, right in rows) + "}"


def module(messages, structs):
    # The other messages are methods of an actor.
    messages = [message for message in messages if not message.internal and (message.group != "hook" or message.fields)]
    # A class comes before those that name it.
    messages.sort(key=lambda message: message.name == "Entries")
    member = types.Field("member", "member", "the member")
    TYPES["member"] = ("Member", "")
    classes = [
        dataclass("Signal", "", "The base class of all signals, events and other messages of the engine.", []),
        dataclass("Member", "", structs["Member"].meaning, structs["Member"].fields),
        dataclass("ClusterEvent", "Signal", BASES["ClusterEvent"], []),
        dataclass("MemberEvent", "ClusterEvent", BASES["MemberEvent"], [member]),
        dataclass("RemotingEvent", "Signal", structs["RemotingEvent"].meaning, structs["RemotingEvent"].fields),
        *map(declaration, messages),
    ]
    names = sorted(["Signal", "Member", *BASES, "RemotingEvent", *(message.name for message in messages)])
    inner = [(message.name, f'"{field.name}"') for message in messages if message.is_sent for field in message.fields if field.type in types.INNER]
    return f'''"""Signals and events: the messages that the engine sends to actors, and those that it understands.

{upper_first(mark("the tables of the modules in core"))}.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from motet import _native
from motet._codes import Code
from motet.refs import ActorRef

__all__ = [
{"".join(f'    "{name}",{chr(10)}' for name in names)}]


{(chr(10) * 2).join(classes)}

#: The classes of received messages, by their type numbers.
RECEIVED: dict[int, type[Signal]] = {mapping((number(message), message.name) for message in messages if message.group not in ("command", "request"))}

#: The type numbers of messages that programs send.
SENT: dict[type, int] = {mapping((message.name, number(message)) for message in messages if message.is_sent)}

#: The fields of these that are messages.
INNER: dict[type, str] = {mapping(inner)}
'''


def outputs():
    return {"bindings/python/src/motet/signals.py": module(*types.read())}
