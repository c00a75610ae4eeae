"""The messages of the engine in Python: a module for each feature, and a table with their numbers."""

import re

from tables import types
from tables.documents import MODULES
from tables.text import mark, upper_first, wrap

MARK = upper_first(mark("the tables of the modules in core"))

#: The modules of these namespaces have other code too. They import their messages from a private module.
HANDWRITTEN = ("cluster", "map", "topic")

HIDDEN = "Hidden messages", "The binding sends these for calls with an idempotency key, for posts and to follow."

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
    "consistency": ("Consistency", "Consistency.LOCAL"),
    "member": ("Member", ""),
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

IS_REFUSAL = '''
    def is_refusal(self, refusal: type[Refusal] = Refusal) -> bool:
        """Returns whether the method has refused, with this class or one derived from it."""
        return isinstance(make_error(self.code, self.error), refusal)
'''


def docstring(text):
    text = text if text.endswith(".") else text + "."
    lines = wrap(f'"""{text}"""', "    ")
    if "\n" not in lines:
        return lines
    first, _, rest = text.partition(". ")
    return (
        wrap(f'"""{first}.', "    ") + "\n\n" + wrap(rest, "    ") + '\n    """'
        if rest
        else wrap(f'"""{text}', "    ") + '\n    """'
    )


def attribute(field, needed):
    hint, default = TYPES[field.type]
    meaning = f"{field.meaning}, in seconds" if field.type == "duration" else field.typed_meaning
    value = f" = {default}" if default and not needed else ""
    return wrap(f"{upper_first(meaning)}.", "    #: ") + f"\n    {field.name}: {hint}{value}\n"


def dataclass(name, base, meaning, fields):
    if last := [index for index, field in enumerate(fields) if field.type in ("consistency", "message")]:
        needed = fields[: last[-1]]
    else:
        needed = [field for field in fields[:1] if field.type in NEEDED]
    attributes = "".join(attribute(field, field in needed) for field in fields)
    attributes += HAS_ROLE if any(field.name == "roles" for field in fields) else ""
    attributes += IS_REFUSAL if name == "Failure" else ""
    heading = f"class {name}({base}):" if base else f"class {name}:"
    return f"@dataclass(frozen=True, slots=True)\n{heading}\n{docstring(meaning)}\n" + (
        f"\n{attributes}" if attributes else ""
    )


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


def module_of(namespace):
    return f"{namespace}_messages" if namespace in HANDWRITTEN else namespace or "signals"


def shared_classes(namespace, structs):
    """The classes of a namespace that are not messages: their names, bases, meanings and fields."""
    member, event = structs["Member"], structs["RemotingEvent"]
    return {
        "": [("Signal", "", "The base class of all signals, events and other messages of the engine.", [])],
        "cluster": [
            ("Member", "", member.meaning, member.fields),
            ("ClusterEvent", "Signal", BASES["ClusterEvent"], []),
            ("MemberEvent", "ClusterEvent", BASES["MemberEvent"], [types.Field("member", "member", "the member")]),
        ],
        "remoting": [("RemotingEvent", "Signal", event.meaning, event.fields)],
    }.get(namespace, [])


def consistency():
    members = "".join(
        f'    #: {meaning}\n    {word.upper()} = "{word}"\n' for word, meaning in types.CONSISTENCIES.items()
    )
    return f"class Consistency(StrEnum):\n{docstring(types.CONSISTENCY)}\n\n{members}"


def imports(code, namespace):
    def used(*names):
        return [name for name in names if re.search(rf"(: |= |@|\[|\(){name}\b", re.sub(r"#:.*", "", code))]

    standard = {"dataclasses": used("dataclass", "field"), "enum": used("StrEnum"), "typing": used("Any")}
    own = {
        "motet._base.codes": used("Code"),
        "motet._base.errors": used("Refusal", "make_error"),
        "motet._refs.refs": used("ActorRef"),
        "motet.signals": used("Signal") if namespace else [],
    }
    return "\n".join(
        "".join(f"from {source} import {', '.join(names)}\n" for source, names in block.items() if names)
        for block in (standard, own)
    )


def module(namespace, messages, structs):
    classes = {"Consistency": consistency()} if namespace == "map" else {}
    classes |= {row[0]: dataclass(*row) for row in shared_classes(namespace, structs)}
    classes |= {message.name: declaration(message) for message in messages}
    code, names = "\n\n".join(classes.values()), sorted(classes)
    title, meaning = HIDDEN if namespace == types.HIDDEN else MODULES[messages[0].module]
    return f'''"""{title}. {meaning}

{MARK}.
"""

{imports(code, namespace)}
__all__ = [
{"".join(f'    "{name}",\n' for name in names)}]


{code}'''


def table(messages):
    def name(message):
        return f"{module_of(message.namespace)}.{message.name}"

    private = [module_of(namespace) for namespace in HANDWRITTEN]
    public = sorted({"_native", *(module_of(message.namespace) for message in messages)} - set(private))
    inner = [
        (name(message), f'"{field.name}"')
        for message in messages
        if message.is_sent
        for field in message.fields
        if field.type in types.INNER
    ]
    return f'''"""The classes of the messages of the engine, and their type numbers.

{MARK}.
"""

from motet import {", ".join(public)}
from motet._signals import {", ".join(private)}

#: The classes of received messages, by their type numbers.
RECEIVED: dict[int, type[signals.Signal]] = \
{mapping((number(message), name(message)) for message in messages if message.group not in ("command", "request"))}

#: The type numbers of messages that programs send.
SENT: dict[type, int] = {mapping((name(message), number(message)) for message in messages if message.is_sent)}

#: The fields of these that are messages.
INNER: dict[type, str] = {mapping(inner)}
'''


def outputs():
    messages, structs = types.read()
    # The other messages are methods of an actor.
    messages = [message for message in messages if not message.internal and (message.group != "hook" or message.fields)]
    files = {
        ("_signals/" if namespace in HANDWRITTEN else "") + module_of(namespace): module(namespace, own, structs)
        for namespace, own in types.by_namespace(messages).items()
    }
    return {
        f"bindings/python/src/motet/{name}.py": text
        for name, text in (files | {"_signals/table": table(messages)}).items()
    }
