"""The logics and resizers of routers in C++, Python, Java and Go."""

from tables import routing
from tables.java import javadoc
from tables.python import docstring
from tables.text import camel, lower_first, mark, table, upper_first, wrap

MARK = upper_first(mark("core/features/router/routing.def"))
CHRONO = {"s": "std::chrono::seconds", "ms": "std::chrono::milliseconds"}
JAVA_UNITS = {"h": "ofHours", "s": "ofSeconds", "ms": "ofMillis"}


def cpp_class(choice):
    types = {"Nanos": "nanoseconds", "text": "std::string"}
    rows = [(field.name, field.meaning) for field in choice.fields]
    comment = wrap(choice.meaning, "// ") + (f"\n//\n{table(rows, '//   ')}" if rows else "")
    lines = []
    for field in choice.fields:
        default = (
            f" = {CHRONO[field.duration[1]]}({field.duration[0]})"
            if field.type == "Nanos"
            else f" = {field.default or '{}'}"
        )
        lines.append(f"    {types.get(field.type, field.type)} {field.name}{default};")
    kind = "resizer" if choice.is_resizer else "name"
    lines += [""] * bool(lines) + [f'    static constexpr const char *{kind} = "{choice.name}";']
    if choice.fields:
        calls = "\n".join(
            f'        detail::set_if_given(props, "{field.key}", {field.name});' for field in choice.fields
        )
        lines += ["", "    void describe(Props &props) const {", calls, "    }"]
    else:
        lines += ["", "    void describe(Props &) const {}"]
    return f"{comment}\nstruct {choice.class_name} {{\n{'\n'.join(lines)}\n}};\n"


def cpp(choices):
    return f"""// Routing: the logics, which choose the routee for a message, and the resizers, which change the size \
of a pool.
// {MARK}.
//
// Use them with motet::pool() and motet::group() (motet/router.hpp).
#pragma once

#include <motet/property_text.hpp>
#include <motet/props.hpp>

#include <chrono>
#include <string>

namespace motet::routing {{

using std::chrono::nanoseconds;

{"\n".join(map(cpp_class, choices))}
}}  // namespace motet::routing
"""


def python_class(choice):
    hints = {"int": "int", "double": "float", "Nanos": "float", "text": "str | None"}
    base = "Resizer" if choice.is_resizer else "Logic"
    lines = [f'    name = "{choice.name}"']
    for field in choice.fields:
        default = field.default or "None"
        meaning = field.meaning
        if field.type == "Nanos":
            seconds = field.duration[0] * {"s": 1000, "ms": 1}[field.duration[1]] / 1000
            default, meaning = (
                f'field(default={seconds}, metadata={{"unit": "seconds"}})',
                meaning.replace("time", "time in seconds", 1),
            )
        lines += [wrap(f"{upper_first(meaning)}.", "    #: "), f"    {field.name}: {hints[field.type]} = {default}"]
    return (
        f"@dataclass(frozen=True, slots=True)\nclass {choice.class_name}({base}):\n{docstring(choice.meaning)}\n\n"
        f"{'\n'.join(lines)}\n"
    )


def python(choices):
    names = ["Logic", "Resizer", *(choice.class_name for choice in choices)]
    return f'''"""Routing: logics, which choose the routee for a message, and resizers, which change the size of a pool.

{MARK}.
"""

from dataclasses import dataclass, field

from motet._actors.routing import Logic, Resizer

__all__ = [
{"".join(f'    "{name}",\n' for name in sorted(names))}]


{"\n\n".join(map(python_class, choices))}'''


def java_default(field):
    if field.type == "Nanos":
        return f"Duration.{JAVA_UNITS[field.duration[1]]}({field.duration[0]})"
    return field.default or "null"


def java_constructor(choice, given):
    parameters = ", ".join(
        f"{JAVA_TYPES[field.type]} {lower_first(camel(field.name))}" for field in choice.fields[:given]
    )
    values = [
        *(lower_first(camel(field.name)) for field in choice.fields[:given]),
        *map(java_default, choice.fields[given:]),
    ]
    which = "The other" if given else "All"
    return (
        f"        /** {which} components have their defaults. */\n        public {choice.class_name}({parameters}) "
        f"{{\n            this({', '.join(values)});\n        }}\n"
    )


def java_wither(choice, field):
    names = [lower_first(camel(each.name)) for each in choice.fields]
    heading = (
        f"public {choice.class_name} with{camel(field.name)}({JAVA_TYPES[field.type]} {lower_first(camel(field.name))})"
    )
    values = wrap(f"{', '.join(names)});", " " * 20)
    return (
        f"        /** Returns a copy with another value of this component. */\n        {heading} {{\n            "
        f"return new {choice.class_name}(\n{values}\n        }}\n"
    )


JAVA_TYPES = {"int": "int", "double": "double", "Nanos": "Duration", "text": "String"}


def java_class(choice):
    def meaning(field):
        return f"{field.meaning}{f' (default: {field.default})' if field.default else ''}"

    names = [lower_first(camel(field.name)) for field in choice.fields]
    components = [f"{JAVA_TYPES[field.type]} {name}" for field, name in zip(choice.fields, names, strict=True)]
    interface = "Resizer" if choice.is_resizer else "Logic"
    heading = f"    public record {choice.class_name}({', '.join(components)}) implements {interface} {{"
    if len(heading) > 120:
        heading = (
            f"    public record {choice.class_name}(\n            "
            + ",\n            ".join(components)
            + f")\n            implements {interface} {{"
        )
    parts = [java_constructor(choice, given) for given in sorted({0, choice.main}) if given < len(choice.fields)]
    pairs = [f'"{field.key}", {name}' for field, name in zip(choice.fields, names, strict=True)]
    if choice.is_resizer:
        parts += [java_wither(choice, field) for field in choice.fields[choice.main :]]
        pairs.insert(0, f'"router.resizer", "{choice.name}"')
    else:
        parts.append(
            f'        @Override\n        public String name() {{\n            return "{choice.name}";\n        }}\n'
        )
    if pairs:
        listed = ",\n                    ".join(pairs)
        parts.append(
            f"        @Override\n        public Map<String, String> settings() {{\n            return present(\n"
            f"                    {listed});\n        }}\n"
        )
    documentation = javadoc(
        choice.meaning, [(name, meaning(field)) for field, name in zip(choice.fields, names, strict=True)], "    "
    )
    return f"{documentation}\n{heading}\n{'\n'.join(parts)}    }}\n"


def java(choices):
    def permitted(is_resizer):
        return ",\n                    ".join(
            choice.class_name for choice in choices if choice.is_resizer == is_resizer
        )

    return f"""package dev.motet;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

// {MARK}.

/**
 * Logics, which choose the routee for a message, and resizers, which change the number of routees of a pool. See \
{{@link
 * Props#pool}}.
 */
public final class Routing {{
    private Routing() {{}}

    /** Chooses the routee for a message. */
    public sealed interface Logic
            permits {permitted(False)} {{
        /** Returns the value of the property "router", without "-pool" or "-group". */
        String name();

        /** Returns the properties of this logic, without "router". */
        default Map<String, String> settings() {{
            return Map.of();
        }}
    }}

    /** Changes the number of routees of a pool, within limits. */
    public sealed interface Resizer
            permits {permitted(True)} {{
        /** Returns the properties of this resizer. */
        Map<String, String> settings();
    }}

{"\n".join(map(java_class, choices))}
    /** Returns properties without those that are null. pairs: keys and values. */
    private static Map<String, String> present(Object... pairs) {{
        Map<String, String> settings = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {{
            Object value = pairs[i + 1];
            if (value != null) {{
                settings.put((String) pairs[i], value instanceof Duration time
                        ? TimeUnit.NANOSECONDS.convert(time) + "ns" : value.toString());
            }}
        }}
        return settings;
    }}
}}
"""


def go_type(field):
    """Zero is the default. A property that can be set to zero is a pointer."""
    kind = {"int": "int", "double": "float64", "Nanos": "time.Duration", "text": "string"}[field.type]
    return f"*{kind}" if field.least == "0" and field.type in ("int", "double") else kind


def go_class(choice):
    name = choice.class_name
    lines = []
    for field in choice.fields:
        default = f" Default: {field.default}." if field.default else ""
        lines.append(
            wrap(f"{camel(field.name)} is {field.meaning}.{default}", "\t// ", width=117)
            + f"\n\t{camel(field.name)} {go_type(field)}\n"
        )
    heading = wrap(f"{name} {'' if choice.is_resizer else 'chooses '}{lower_first(choice.meaning)}", "// ")
    body = f"struct {{\n{''.join(lines)}}}" if lines else "struct{ plain }"
    parts = [f"{heading}\ntype {name} {body}\n"]
    receiver = name[0].lower()
    if not choice.is_resizer:
        parts.append(f'// Name is "{choice.name}".\nfunc ({name}) Name() string {{ return "{choice.name}" }}\n')
    if choice.fields:
        first = f'property.Set{{"router.resizer": "{choice.name}"}}' if choice.is_resizer else "property.Set{}"
        calls = ".\n\t\t".join(f'Put("{field.key}", {receiver}.{camel(field.name)})' for field in choice.fields)
        parts.append(
            f"// Settings returns the properties that describe it.\nfunc ({receiver} {name}) Settings() "
            f"map[string]string {{\n\treturn {first}.\n\t\t{calls}\n}}\n"
        )
    return "\n".join(parts)


def go(choices):
    return f"""// Code {mark("core/features/router/routing.def").split(";")[0]}. DO NOT EDIT.

package routing

import (
\t"time"

\t"motet.dev/motet/internal/property"
)

{"\n".join(map(go_class, choices))}"""


def outputs():
    choices, _ = routing.read()
    return {
        "bindings/cpp/include/motet/routing.hpp": cpp(choices),
        "bindings/python/src/motet/routing.py": python(choices),
        "bindings/java/src/generated/java/dev/motet/Routing.java": java(choices),
        "bindings/go/routing/routing_gen.go": go(choices),
    }
