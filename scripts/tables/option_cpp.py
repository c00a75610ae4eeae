"""The typed options of actors in C++."""

from tables import options
from tables.text import table, upper_first, wrap

TYPES = {
    "boolean": "bool",
    "integer": "int",
    "real": "double",
    "duration": "Duration",
    "text": "std::string",
    "list": "std::vector<std::string>",
    "command": "std::vector<std::string>",
    "numbers": "std::vector<int>",
    "directives": "std::map<Code, Directive>",
    "variables": "std::map<std::string, std::string>",
}


def enum(of):
    constants = ", ".join(map(options.constant, of.words))
    words = ", ".join(f'"{word}"' for word in of.words)
    return f"""// {of.meaning}
enum class {of.name} {{ {constants} }};
template <> struct detail::Words<{of.name}> {{
    static constexpr std::array all{{{words}}};
}};
"""


def field(option):
    kind = TYPES.get(option.type, option.type)
    kind = kind if kind.startswith("std::") else f"std::optional<{kind}>"
    return f"{wrap(upper_first(option.description) + '.', '    // ')}\n    {kind} {option.name} = {{}};"


def feature(of):
    parts, parameters = [], ["P props"]
    lines = [f'props.set("{of.switch}", "on");'] if of.switch else []
    for option in of.required:
        kind = TYPES[option.type]
        parameters.append(f"const {kind} &{option.name}" if kind.startswith("std::") else f"{kind} {option.name}")
        lines.append(
            f'props.set("{option.key}", '
            f"detail::{'command_line' if option.type == 'command' else 'property_text'}({option.name}));"
        )
    if of.options:
        fields = "\n".join(map(field, of.options))
        parts.append(
            f"// The options of {of.function}(). An empty one leaves its property unchanged.\nstruct "
            f"{of.name}Options {{\n{fields}\n}};\n"
        )
        parameters.append(f"const {of.name}Options &options = {{}}")
        lines += [f'detail::set_if_given(props, "{option.key}", options.{option.name});' for option in of.options]
    if of.is_hosted:
        body = "".join(f"    {line}\n" for line in lines[1:])
        setter = f"inline void set_options(Props &props, const {of.name}Options &options) {{\n{body}}}\n"
        return "\n".join([*parts, f"namespace detail {{\n{setter}}}  // namespace detail\n"])
    comment = wrap(of.meaning, "// ") + "".join(
        f"\n//\n{table([(option.name, option.description)], '//   ')}" for option in of.required
    )
    body = "".join(f"    {line}\n" for line in lines)
    heading = "template <std::derived_from<Props> P>\n[[nodiscard]] P"
    parts.append(f"{comment}\n{heading} {of.function}({', '.join(parameters)}) {{\n{body}    return props;\n}}\n")
    return "\n".join(parts)


def outputs():
    return {
        "bindings/cpp/include/motet/options.hpp": f"""// Options: partitions, singletons, worker processes, \
supervision, mailboxes and the placement of actors.
// {options.MARK}.
//
//     system.spawn(motet::partitions(motet::actor<Account>(), 50, {{.key = "customer"}}), \
"accounts");
//
// Each function takes props and returns them with more properties. It throws Error with Code::bad_value for a value
// that is out of range. The spawn throws that for an option without effect.
#pragma once

#include <motet/code.hpp>
#include <motet/duration.hpp>
#include <motet/property_text.hpp>
#include <motet/props.hpp>

#include <array>
#include <concepts>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace motet {{

{chr(10).join(map(enum, options.enums()))}
{chr(10).join(map(feature, options.features()))}
// The threads for handlers that block. blocking: a pool that such actors share. pinned: a thread for this actor alone.
enum class Dispatcher {{ blocking, pinned }};

// Returns props whose handlers run on a dispatcher from the configuration (actor.dispatcher.<name>).
template <std::derived_from<Props> P> [[nodiscard]] P with_dispatcher(P props, const std::string &name) {{
    props.set("dispatcher", name);
    return props;
}}

// Returns props whose handlers may block.
template <std::derived_from<Props> P> [[nodiscard]] P with_dispatcher(P props, Dispatcher dispatcher) {{
    return with_dispatcher(std::move(props), dispatcher == Dispatcher::pinned ? "pinned" : "blocking");
}}

}}  // namespace motet
"""
    }
