"""The messages of the engine for the engine itself: numbers, names, rights and keys."""

from tables import types
from tables.text import aligned, mark, snake, upper_first


def rows(messages):
    for message in messages:
        rights, _, peer = message.sender.partition("_")
        wrapper = f", Wrapper::{message.wrapper}" if message.wrapper else ""
        yield (
            f'    {{types::{message.constant}, "{message.wire_name}", TypeGroup::{message.group}, '
            f"Rights::{rights}, Sender::{peer or 'any'}{wrapper}}},"
        )


def keys_of(name, keys):
    names = ", ".join(f'"{key}"' for key in keys)
    return f"struct {name} {{\n    static constexpr std::string_view names[] = {{{names}}};\n}};"


def topics():
    rows = [(name, f"{{types::{snake(first)}, types::{snake(last)}}}") for name, first, last in types.topics()]
    whole = [row for row in rows if [name for name, _ in rows].count(row[0]) == 1]
    constants = "".join(
        f"constexpr TypeRange k{name.title().replace('-', '')}Events{events};\n" for name, events in whole
    )
    listed = "".join(f'    {{"{name}", {events}}},\n' for name, events in rows)
    return f"{constants}\nconstexpr Topic kTopics[] = {{\n{listed}}};"


def header(messages, structs):
    by_number = sorted(messages, key=lambda message: message.number)
    constants = aligned(
        [
            (f"constexpr TypeId {message.constant} = {message.number};", f"// {message.wire_name}")
            for message in by_number
        ],
        "  ",
    )
    keys = [keys_of(struct.name, [field.name for field in struct.fields]) for struct in structs.values()]
    keys += [
        keys_of(message.name, message.keys)
        for message in messages
        if message.is_signal and message.own_fields and message.keys
    ]
    return f"""// The messages of the engine: numbers, names, rights, and the keys of their payloads.
// {upper_first(mark("the tables of the modules"))}.
#pragma once

#include <string_view>

#include "core/base/type_group.h"

namespace motet {{

namespace types {{
{constants}

constexpr TypeId first_user = 128;  // the types of programs
}}  // namespace types

constexpr EngineType kEngineTypes[] = {{
{"\n".join(rows(by_number))}
}};

{topics()}

// The keys of a payload, in the order in which encode_body() takes their values.
namespace keys {{
{("\n" * 2).join(keys)}
}}  // namespace keys

}}  // namespace motet
"""


def outputs():
    return {"core/base/message_types.h": header(*types.read())}
