"""The status codes: their rows in core/base/codes.def, and the files with them in every language."""

import re

from tables.text import ROOT, aligned, go_camel, go_columns, mark

MARK = mark("core/base/codes.def")


def codes():
    pattern = re.compile(r'^MOTET_CODE\((\w+), (-?\d+), ([01]), "([^"]+)"\)$')
    rows = [pattern.match(line) for line in (ROOT / "core/base/codes.def").read_text().splitlines()]
    return [(m[1], int(m[2]), m[3] == "1", m[4]) for m in rows if m]


def c_header(rows):
    names = [f"MOTET_E_{name} ({number})" if number else "MOTET_OK 0" for name, number, _, _ in rows]
    body = aligned([(f"#define {name}", f"/* {text} */") for name, (_, _, _, text) in zip(names, rows, strict=True)])
    return f"""/* Status codes of Motet: 0 is success, every failure is negative.
 * {MARK}.
 */
#ifndef MOTET_CODES_H
#define MOTET_CODES_H

#include <motet/export.h>

{body}

#endif
"""


def cpp_enum(rows):
    body = aligned([(f"    {name.lower()} = {number},", f"// {text}") for name, number, _, text in rows], "  ")
    retriable = "\n".join(f"    case Code::{name.lower()}:" for name, _, again, _ in rows if again)
    return f"""// Status codes of Motet, the same numbers in every language.
// {MARK[0].upper() + MARK[1:]}.
#pragma once

#include <cstdint>

namespace motet {{

enum class Code : std::int32_t {{
{body}
}};

// Whether it is safe to repeat the call: it has had no effect, and may succeed later.
constexpr bool retriable(Code code) {{
    switch (code) {{
{retriable}
        return true;
    default:
        return false;
    }}
}}

}}  // namespace motet
"""


def python_module(rows):
    body = "\n".join(f"    {name} = {number}  #: {text}" for name, number, _, text in rows)
    retriable = "".join(f"        Code.{name},\n" for name, _, again, _ in rows if again)
    return f'''"""Status codes of Motet. {MARK[0].upper() + MARK[1:]}."""

from enum import IntEnum


class Code(IntEnum):
    """A status code. The numbers are the same in every language."""

{body}


#: The codes with which it is safe to repeat a call: it has had no effect, and may succeed later.
RETRIABLE = frozenset(
    {{
{retriable}    }}
)
'''


def java_enum(rows):
    body = ",\n".join(
        f"    /** {text[0].upper() + text[1:]}. */\n    {name}({number}, {str(again).lower()})"
        for name, number, again, text in rows
    )
    return f"""package dev.motet;

// {MARK[0].upper() + MARK[1:]}.

/** Status codes of Motet, the same numbers in every language. */
public enum Code {{
{body};

    private final int number;
    private final boolean retriable;

    Code(int number, boolean retriable) {{
        this.number = number;
        this.retriable = retriable;
    }}

    /** The number in the C interface. */
    public int number() {{
        return number;
    }}

    /** Whether it is safe to repeat the call: it has had no effect, and may succeed later. */
    public boolean retriable() {{
        return retriable;
    }}

    /** Returns the code with this number; INTERNAL for an unknown number. */
    public static Code of(int number) {{
        for (Code code : values()) {{
            if (code.number == number) {{
                return code;
            }}
        }}
        return INTERNAL;
    }}
}}
"""


def go_file(rows):
    constants = go_columns(
        [(f"Code{go_camel(name)}", f"Code = {number}", f"// {text}") for name, number, _, text in rows]
    )
    errors = go_columns(
        [
            (f"Err{go_camel(name)}", f'= &Error{{Code: Code{go_camel(name)}, Message: "{text}"}}')
            for name, number, _, text in rows
            if number
        ]
    )
    retriable = ", ".join(f"Code{go_camel(name)}" for name, _, again, _ in rows if again)
    names = go_columns([(f"Code{go_camel(name)}:", f'"{name}",') for name, _, _, _ in rows])
    return f"""// Code {MARK.split(";")[0]}. DO NOT EDIT.

package motet

// Code is a status code. The numbers are the same in every language.
type Code int32

// The status codes.
const (
{constants}
)

// An error for each code, for errors.Is.
var (
{errors}
)

// Retriable returns whether it is safe to repeat the call: it has had no effect, and may succeed later.
func (c Code) Retriable() bool {{
	switch c {{
	case {retriable}:
		return true
	}}
	return false
}}

var codeNames = map[Code]string{{
{names}
}}
"""


def outputs():
    rows = codes()
    return {
        "capi/include/motet/codes.h": c_header(rows),
        "bindings/cpp/include/motet/code.hpp": cpp_enum(rows),
        "bindings/python/src/motet/_base/codes.py": python_module(rows),
        "bindings/java/src/generated/java/dev/motet/Code.java": java_enum(rows),
        "bindings/go/codes_gen.go": go_file(rows),
    }
