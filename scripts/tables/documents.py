"""The messages of the engine for readers and tests: motet/types.h, docs/messages.md and tests/vectors/messages.tsv."""

from tables import types
from tables.messagepack import pack
from tables.text import mark, table, upper_first, wrap

MARK = mark("the tables of the modules in core")

MODULES = {
    "message": ("Actors", "These messages belong to the lifecycle of an actor, or every actor understands them."),
    "cluster": ("Cluster", 'Subscribers of "cluster" receive these events. The first one is a ClusterState.'),
    "remote": ("Remoting", 'Subscribers of "remoting" receive these events.'),
    "router": ("Routers", "Programs and routers exchange these messages."),
    "map": ("Replicated maps", "Programs and replicated maps exchange these messages."),
    "topic": ("Topics and services", 'Programs exchange these messages with "/topics/NAME" and "/services/NAME".'),
    "load": ("Load of members", 'Programs exchange these messages with "/system/load".'),
    "ticket": ("Tickets", "Programs finish spans with these messages."),
    "contract": (
        "Contracts",
        "The engine reports message types that do not match with this event ([contracts.md](contracts.md)).",
    ),
    "durable": ("Stored keys", "Programs list the keys of entities with these messages."),
    "partition": ("Partitions", "Programs and partitions exchange these messages."),
}

#: How the payload represents a field.
WIRE = {
    "text": "text",
    "optional_text": "text or nil",
    "prefix": "text",
    "boolean": "boolean",
    "integer": "integer",
    "weight": "integer",
    "id": "integer, 64 bits without a sign",
    "code": "integer, a MOTET_E_* code",
    "failure_code": "integer, a MOTET_E_* code",
    "duration": "integer, nanoseconds",
    "bytes": "bytes",
    "text_list": "list of texts",
    "text_map": "map of texts",
    "integer_map": "map of integers",
    "text_list_map": "map of lists of texts",
    "consistency": "text",
    "member_list": "list of Members",
    "entry_list": "list of Entries",
    "ref": "actor reference",
    "ref_list": "list of actor references",
    "key": "text, bytes or integer",
}


def rows(fields):
    """Yields the key and the description of each field."""
    for field in fields:
        if field.type in ("sender", "optional_sender"):
            yield "(sender)", field.meaning
        elif field.type == "any":
            yield "(payload)", field.meaning
        elif field.type in types.INNER:
            yield "type, payload", f"text, bytes: {field.meaning}"
        else:
            yield field.name, f"{WIRE[field.type]}: {field.meaning}"


def comment(meaning, fields):
    if not fields and len(meaning) <= 112:
        return f"/* {meaning} */"
    body = wrap(meaning, "/* ", " * ")
    return f"{body}\n *\n{table(list(rows(fields)), ' *   ')}\n */" if fields else f"{body} */"


def c_message(message):
    meaning = f"{message.meaning} Payload: {message.struct.name}." if message.struct else message.meaning
    return f"{comment(meaning, message.own_fields)}\n#define MOTET_TYPE_{message.constant.upper()} {message.number}\n"


def c_section(module, messages, structs):
    title, meaning = MODULES[module]
    shared = dict.fromkeys(message.struct.name for message in messages if message.struct)
    parts = [wrap(f"{title}. {meaning}", "/* ", " * ") + " */\n"]
    parts += [comment(f"{name}: {structs[name].meaning}", structs[name].fields) + "\n" for name in shared]
    return "\n".join(parts + [c_message(message) for message in messages])


def c_header(messages, structs):
    sections = [
        c_section(module, [message for message in messages if message.module == module], structs) for module in MODULES
    ]
    return f"""/* Types: the messages of the engine, with their numbers and payloads.
 * {upper_first(MARK)}.
 *
 * Each payload is a MessagePack map with the keys below, unless stated otherwise. Messages without keys have no
 * payload. An actor reference is MOTET_EXTENSION_REF. docs/messages.md has the same list for all languages.
 */
#ifndef MOTET_TYPES_H
#define MOTET_TYPES_H

#include <motet/export.h>

{"\n".join(sections)}
/* The types of programs have numbers from here on. */
#define MOTET_TYPE_FIRST_USER 128

#endif
"""


def page_row(message):
    fields = message.own_fields
    text = (
        "<br>".join(f"`{name}` {meaning}" for name, meaning in rows(fields))
        if fields
        else message.struct.name
        if message.struct
        else "–"
    )
    return f"| `{message.name}` | {message.meaning} | {text} |"


def page_section(module, messages, structs):
    title, meaning = MODULES[module]
    namespace = messages[0].namespace
    where = f" Their namespace is `{namespace}`." if namespace else ""
    lines = [f"## {title}", "", meaning + where, ""]
    for struct in dict.fromkeys(message.struct.name for message in messages if message.struct):
        lines += [f"`{struct}` has these fields:", "", "| field | meaning |", "|---|---|"]
        lines += [f"| `{name}` | {meaning} |" for name, meaning in rows(structs[struct].fields)] + [""]
    return "\n".join(lines + ["| message | meaning | fields |", "|---|---|---|", *map(page_row, messages), ""])


def page(messages, structs):
    sections = [
        page_section(module, [message for message in messages if message.module == module], structs)
        for module in MODULES
    ]
    return f"""# Messages of the engine

This page lists the messages that the engine sends to actors, and those that actors, routers and replicated maps \
understand. Use it
to look up a signal or event and its fields. It is {MARK}.

Every language has these names. Fields follow the style of the language: `up_number` is `upNumber` in Java and \
`UpNumber` in Go.

The messages of a feature are in its namespace: `motet::cluster::MemberUp` in C++, `motet.cluster.MemberUp` in Python, \
and
`dev.motet.cluster.MemberUp` in Java. Go has one package: `motet.MemberUp`.

| language | difference |
|---|---|
| C | The constants are `MOTET_TYPE_*` in `motet/types.h`, such as `MOTET_TYPE_MEMBER_UP`. The payload is a \
MessagePack map |
| C++, Python, Java, Go | `(sender)` is the field `ref` |
| Python, Java, Go | `(payload)` is the field `correlation`. `type, payload` is one field: `value` in `PutEntry` and \
`Entry`, else `message` |
| Python, Java | Events about a member, such as `MemberUp`, have it in the field `member` |
| C++ | `Identify` and `ActorIdentity` have no `correlation`. It is the payload, which `Message::data()` returns |
| Python, Java, Go | `PreStart`, `PostStop`, `PreRestart` and `PostRestart` are methods of the actor |
| C++, Python, Java, Go | `consistency` is a `Consistency`, which is an enum |
| Python | Times are in seconds |
| Go | A `Failure` is an `*Error`. `uid` is `UID` |

{"\n".join(sections)}"""


def sample(field, structs, zero):
    """Returns a value of a field, for a payload; zero: the smallest one."""
    if field.type == "member_list":
        return [] if zero else [{shared.name: sample(shared, structs, zero) for shared in structs["Member"].fields}]
    text = "" if zero else field.name
    return {
        "optional_text": None if zero else text,
        "boolean": not zero,
        "integer": 0 if zero else 1000 + len(text),
        "id": 0 if zero else 2**64 - len(text),
        "code": 0 if zero else -7,
        "failure_code": -7,
        "duration": 0 if zero else 1_500_000_000,
        "bytes": text.encode(),
        "text_list": [] if zero else [text, "more"],
        "text_map": {} if zero else {text: "more"},
    }.get(field.type, text)


def describe(value):
    if isinstance(value, list):
        return f"[{', '.join(map(describe, value))}]"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{describe(key)}: {describe(item)}" for key, item in value.items()) + "}"
    if isinstance(value, bytes):
        return "x" + value.hex()
    return (
        "nil"
        if value is None
        else str(value).lower()
        if isinstance(value, bool)
        else f"'{value}'"
        if isinstance(value, str)
        else str(value)
    )


def vectors(messages, structs):
    lines = [
        f"# Payloads of signals and events, {MARK}.",
        "# The tests of every language decode them: the number and name of the message, the bytes, what they mean.",
    ]
    for message in messages:
        if message.is_signal and message.module != "map" and message.keys:
            for zero in (False, True):
                payload = {
                    field.name: sample(field, structs, zero)
                    for field in message.fields
                    if field.type not in types.OUTSIDE
                }
                lines.append(f"{message.number}\t{message.name}\t{pack(payload).hex()}\t{describe(payload)}")
    return "\n".join(lines) + "\n"


def outputs():
    messages, structs = types.read()
    tables = [message for message in messages if not message.internal and not message.is_hidden], structs
    return {
        "capi/include/motet/types.h": c_header(*tables),
        "docs/messages.md": page(*tables),
        "tests/vectors/messages.tsv": vectors(*tables),
    }
