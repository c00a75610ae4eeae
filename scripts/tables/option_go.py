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
    "numbers": "[]int",
    "directives": "map[Code]Directive",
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
{"".join(f"{'\t'}{name}{'\n'}" for name in others)})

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


#: What a class declares that is not a property of its own.
DECLARED = """\
\t// Indexes: indexes on its fields or on those of its rows, such as "unique lower(email)" and "logins: device"
\t// (docs/rows.md).
\tIndexes []string
"""


def struct(name, function, fields):
    heading = f"{name}Options are the options of {function}. A field with the zero value leaves its property unchanged."
    return f"{wrap(heading, '// ')}\ntype {name}Options struct {{\n{fields}}}\n"


def puts(each):
    return "".join(f'.\n\t\tPut("{option.key}", options.{go_camel(option.name)})' for option in each)


def for_written_function(name, function, each, fields=""):
    """The options of a function that is written by hand, because it knows about classes."""
    return (
        f"{struct(name, function, fields + ''.join(map(field, each)))}\n"
        f"func (options {name}Options) properties() property.Set {{\n\treturn property.Set{{}}{puts(each)}\n}}\n"
    )


def class_options():
    return for_written_function("Class", "NewEntity", options.class_options(), DECLARED)


def feature(of):
    name, parts = go_camel(of.function), []
    if of.is_hosted or of.function == "entities":
        return for_written_function(of.name, name, of.options)
    parameters = ["props Props"] * of.is_kind
    first = f'"{of.switch}": "on"' if of.switch else ""
    meaning = f"{name} {lower_first(of.meaning)}"
    for option in of.required:
        parameters.append(
            f"{option.name} ...string" if option.type == "list" else f"{option.name} {TYPES[option.type]}"
        )
        first = f'"{option.key}": property.Text({option.name})'
        meaning += f" {option.name} is {option.description}."
    if of.options:
        parts.append(struct(of.name, name, "".join(map(field, of.options))))
        parameters.append(f"options {of.name}Options")
    receiver = "" if of.is_kind else "(props Props) "
    parts.append(
        f"{wrap(meaning, '// ')}\nfunc {receiver}{name}({', '.join(parameters)}) Props {{\n\treturn "
        f"props.with(property.Set{{{first}}}{puts(of.options)})\n}}\n"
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

{"\n".join(map(enum, options.enums()))}
{class_options()}
{"\n".join(map(feature, options.features()))}"""
    }
