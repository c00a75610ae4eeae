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
    "numbers": "std::vector<int>",
    "directives": "std::map<Code, Directive>",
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


def struct(name, comment, members):
    fields = "\n".join(map(field, members))
    return f"{wrap(comment, '// ')}\nstruct {name} {{\n{fields}\n}};\n"


def assignment(option):
    value = f"detail::index_list(options.{option.name})" if option.name == "indexes" else f"options.{option.name}"
    return f'detail::set_if_given(props, "{option.key}", {value});'


def setter(function, name, members):
    body = "".join(f"    {assignment(option)}\n" for option in members if option.key)
    return f"inline void {function}(Props &props, const {name} &options) {{\n{body}}}\n"


def with_setters(name, comment, members, hosted=()):
    """Options that no public function puts into props, because the system or a class takes them."""
    setters = setter("set_options", name, members) + (setter("set_hosted_options", name, hosted) if hosted else "")
    return f"{struct(name, comment, [*members, *hosted])}\nnamespace detail {{\n{setters}}}  // namespace detail\n"


def class_structs():
    indexes = options.Option(
        "indexes",
        "durable.indexes",
        "list",
        "",
        "",
        'indexes on its fields or on those of its rows, such as "unique lower(email)" or "logins: device" '
        "(docs/rows.md)",
    )
    of_tasks = [options.option_of(options.all_rows()["tasks.retired"])]
    return [
        with_setters(
            "ClassOptions",
            "What a motet::Entity declares with MOTET_OPTIONS.",
            [indexes, *(each for each in options.class_options() if each.key not in options.OF_ALL_HOSTS)],
            [each for each in options.class_options() if each.key in options.OF_ALL_HOSTS],
        ),
        with_setters("TaskClassOptions", "What a class of tasks declares with MOTET_OPTIONS.", of_tasks),
    ]


def feature(of):
    name, about = f"{of.name}Options", f"The options of {of.function}(). An empty one leaves its property unchanged."
    if of.is_hosted:
        return with_setters(name, about, of.options)
    parts, parameters = [], ["P props"]
    lines = ['detail::ClassProps::expect_plain(props, "entities()");'] if of.function == "entities" else []
    lines += [f'props.set("{of.switch}", "on");'] if of.switch else []
    for option in of.required:
        kind = TYPES[option.type]
        parameters.append(f"const {kind} &{option.name}" if kind.startswith("std::") else f"{kind} {option.name}")
        lines.append(f'props.set("{option.key}", detail::property_text({option.name}));')
    if of.options:
        parts.append(struct(name, about, of.options))
        parameters.append(f"const {name} &options = {{}}")
        lines += map(assignment, of.options)
    comment = wrap(of.meaning, "// ") + "".join(
        f"\n//\n{table([(option.name, option.description)], '//   ')}" for option in of.required
    )
    body = "".join(f"    {line}\n" for line in lines)
    heading = "template <std::derived_from<Props> P>\n[[nodiscard]] P"
    parts.append(f"{comment}\n{heading} {of.function}({', '.join(parameters)}) {{\n{body}    return props;\n}}\n")
    return "\n".join(parts)


def outputs():
    return {
        "bindings/cpp/include/motet/options.hpp": f"""// Options: classes, entities, partitions, singletons, \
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

{"\n".join(map(enum, options.enums()))}
{"\n".join([*class_structs(), *map(feature, options.features())])}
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
