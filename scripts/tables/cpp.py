"""The messages of the engine in C++: motet/signals.hpp."""

from tables import types
from tables.text import aligned, mark, table, upper_first, wrap

#: The type of a field, and its value in a new struct.
TYPES = {
    "text": ("std::string", ""),
    "optional_text": ("std::optional<std::string>", ""),
    "prefix": ("std::string", ""),
    "boolean": ("bool", " = false"),
    "integer": ("std::int64_t", " = 0"),
    "weight": ("std::int64_t", " = 100"),
    "id": ("std::uint64_t", " = 0"),
    "code": ("Code", " = Code::ok"),
    "failure_code": ("Code", " = Code::failed"),
    "duration": ("std::chrono::nanoseconds", "{}"),
    "bytes": ("std::vector<std::uint8_t>", ""),
    "text_list": ("std::vector<std::string>", ""),
    "text_map": ("std::map<std::string, std::string>", ""),
    "integer_map": ("std::map<std::string, std::int64_t>", ""),
    "text_list_map": ("std::map<std::string, std::vector<std::string>>", ""),
    "consistency": ("Consistency", " = Consistency::local"),
    "member_list": ("std::vector<Member>", ""),
    "sender": ("Ref", ""),
    "optional_sender": ("Ref", ""),
    "ref": ("Ref", ""),
    "ref_list": ("std::vector<Ref>", ""),
}

HAS_ROLE = """

    [[nodiscard]] bool has_role(const std::string &role) const {
        return std::find(roles.begin(), roles.end(), role) != roles.end();
    }
"""

IS_REFUSAL = """

    // Returns whether a method has refused with this class of MOTET_REFUSAL.
    template <class Refused> [[nodiscard]] bool is_refusal() const {
        return code == Code::refusal && Refusal(error).name() == Refused().name();
    }
"""


def comment(meaning, fields):
    text = wrap(meaning, "// ")
    return f"{text}\n//\n{table([(field.name, field.typed_meaning) for field in fields], '//   ')}" if fields else text


def has_sender(message):
    return any("sender" in field.type for field in message.own_fields)


def struct(name, meaning, fields, with_sender=False):
    fields = [field for field in fields if field.type != "any"]  # a program reads it from the message
    if not fields:
        return f"{comment(meaning, fields)}\nstruct {name} {{}};\n"
    lines = [f"    {TYPES[field.type][0]} {field.name}{TYPES[field.type][1]};" for field in fields]
    keys = [field.name for field in fields if field.type not in types.OUTSIDE]
    body = "\n".join(lines) + (HAS_ROLE if "roles" in keys else IS_REFUSAL if name == "Failure" else "")
    for macro in ("MOTET_FIELDS", "MOTET_DEFAULTS") if keys else ():  # a sender may leave out any field
        body += f"\n    {macro}({', '.join(keys)})"
    if keys and (others := [field.name for field in fields if field.name not in keys]):
        body += f"\n    MOTET_NOT_SENT({', '.join(others)})"
    body += from_message(name, keys) if with_sender else ""
    return f"{comment(meaning, fields)}\nstruct {name} {{\n{body}\n}};\n"


def declaration(message):
    if message.struct:
        return f"{comment(message.meaning, [])}\nstruct {message.name} : {message.struct.name} {{}};\n"
    return struct(message.name, message.meaning, message.own_fields, has_sender(message))


def scope(namespace):
    namespace = "detail" if namespace == types.HIDDEN else namespace
    return f"motet::{namespace}" if namespace else "motet"


def within(namespace, declarations):
    return f"namespace {scope(namespace)} {{\n\n{'\n'.join(declarations)}\n}}  // namespace {scope(namespace)}\n"


def consistency():
    members = aligned([(f"    {word},", f"// {meaning}") for word, meaning in types.CONSISTENCIES.items()], "  ")
    return (
        f"// {types.CONSISTENCY}\nenum class Consistency {{\n{members}\n}};\nMOTET_ENUM(Consistency, "
        f"{', '.join(types.CONSISTENCIES)})\n"
    )


def declarations(messages):
    enums = [consistency()] if messages[0].module == "map" else []
    return [
        *enums,
        *(struct(shared.name, shared.meaning, shared.fields) for shared in types.structs_of(messages)),
        *map(declaration, messages),
    ]


def engine_message(message):
    arguments = (
        f'{scope(message.namespace)}::{message.name}, "{message.wire_name}", MOTET_TYPE_{message.constant.upper()});'
    )
    return wrap(arguments, "MOTET_DETAIL_MESSAGE(", " " * 21)


def from_message(name, keys):
    """It is a template, so that only programs that read this message compile its decoder."""
    payload = f"message.template payload<{name}>()" if keys else "{}"
    return f"""

    template <class Received> static {name} from(const Received &message) {{
        {name} value = {payload};
        value.ref = message.sender();
        return value;
    }}"""


def header(messages):
    # Messages that contain others are templates: motet/router.hpp and motet/map.hpp.
    messages = [
        message
        for message in messages
        if not message.internal and all(field.type in TYPES or field.type == "any" for field in message.fields)
    ]
    return f"""// Signals and events: the messages that the engine itself sends to actors, and those that actors, \
routers and replicated
// maps understand. {upper_first(mark("the tables of the modules in core"))}.
//
// The messages of a feature are in its namespace, such as motet::cluster::MemberUp. An actor class lists those that it
// handles:
//
//     using Messages = motet::Messages<Job, motet::PostStop, motet::Terminated>;
//
// An actor may leave signals and events unhandled, with one exception: if it watches an actor and does not handle
// Terminated, it fails.
#pragma once

#include <motet/binding/step.h>
#include <motet/code.hpp>
#include <motet/message.hpp>
#include <motet/types.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

{"\n".join(within(namespace, declarations(own)) for namespace, own in types.by_namespace(messages).items())}
{"\n".join(map(engine_message, messages))}
"""


def outputs():
    return {"bindings/cpp/include/motet/signals.hpp": header(types.read()[0])}
