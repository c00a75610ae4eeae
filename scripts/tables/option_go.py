"""The typed options of actors in Go."""

from tables import options
from tables.text import go_camel, lower_first, mark, wrap

TYPES = {
    "boolean": "bool",
    "integer": "int",
    "real": "float64",
    "duration": "time.Duration",
    "text": "string",
    "list": "[]string",
    "command": "[]string",
    "numbers": "[]int",
    "directives": "map[Code]Directive",
    "variables": "map[string]string",
}


def enum(of):
    prefix = of.name.removesuffix("Strategy")
    first, *others = (prefix + options.class_name(word) for word in of.words)
    words = ", ".join(f'"{word}"' for word in of.words)
    return f"""{wrap(f"{of.name} is {lower_first(of.meaning)} Zero means that it is not set.", "// ")}
type {of.name} int

// The values of {of.name}.
const (
\t{first} {of.name} = iota + 1
{"".join(f"{chr(9)}{name}{chr(10)}" for name in others)})

// String returns the word for it in a configuration.
func (v {of.name}) String() string {{
\treturn property.Word(int(v), {words})
}}
"""


def field(option):
    """Zero means that an option is not set. So it is a pointer if zero is accepted, and is not its default."""
    least = option.accepts.partition("..")[0]
    can_be_zero = option.type in ("boolean", "duration") or least in ("0", "-1")
    pointer = "*" if can_be_zero and option.default not in ("off", "0", "0s") else ""
    comment = wrap(f"{go_camel(option.name)}: {option.description}.", "\t// ", width=117)
    return f"{comment}\n\t{go_camel(option.name)} {pointer}{TYPES.get(option.type, option.type)}\n"


def feature(of):
    name, parts = go_camel(of.function), []
    parameters = ["props Props"] * of.is_kind
    first = f'"{of.switch}": "on"' if of.switch else ""
    meaning = f"{name} {lower_first(of.meaning)}"
    for option in of.required:
        parameters.append(
            f"{option.name} ...string" if option.type == "list" else f"{option.name} {TYPES[option.type]}"
        )
        first = f'"{option.key}": property.{"CommandLine" if option.type == "command" else "Text"}({option.name})'
        meaning += f" {option.name} is {option.description}."
    if of.options:
        heading = wrap(
            f"{of.name}Options are the options of {name}. A field with the zero value leaves its property unchanged.",
            "// ",
        )
        parts.append(f"{heading}\ntype {of.name}Options struct {{\n{''.join(map(field, of.options))}}}\n")
        parameters.append(f"options {of.name}Options")
    calls = "".join(f'.\n\t\tPut("{option.key}", options.{go_camel(option.name)})' for option in of.options)
    receiver = "" if of.is_kind else "(props Props) "
    if of.is_hosted:
        return (
            f"{parts[0]}\n{wrap(meaning, '// ')}\nfunc (s *System) {name}(name string, {', '.join(parameters)}) "
            f"(*Ref, error) {{\n\treturn s.Spawn(props.with(property.Set{{{first}}}{calls}), name)\n}}\n"
        )
    parts.append(
        f"{wrap(meaning, '// ')}\nfunc {receiver}{name}({', '.join(parameters)}) Props {{\n\treturn "
        f"props.with(property.Set{{{first}}}{calls})\n}}\n"
    )
    return "\n".join(parts)


def outputs():
    return {
        "bindings/go/options_gen.go": f"""// Code {mark(options.SOURCE).split(";")[0]}. DO NOT EDIT.

package motet

import (
\t"time"

\t"motet.dev/motet/internal/property"
)

{chr(10).join(map(enum, options.enums()))}
{chr(10).join(map(feature, options.features()))}"""
    }
