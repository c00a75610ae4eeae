#!/usr/bin/env python3
"""The compiler rejects each marked line of program.cpp with one error that has the expected text, and no other line.

checker_test.py COMPILER FLAG...
"""

import os
import pathlib
import re
import subprocess
import sys

PROGRAM = pathlib.Path(__file__).with_name("program.cpp")


def errors_by_line(output):
    """An error in a template belongs to the line of the program that needs the template."""
    errors, line = {}, None
    for text in output.splitlines():
        if place := re.match(rf"{re.escape(str(PROGRAM))}:(\d+):\d+: +(error: |required from here)", text):
            line = int(place[1])
        if " error: " in text:
            errors.setdefault(line, []).append(text)
    return errors


def main():
    lines = enumerate(PROGRAM.read_text().splitlines(), 1)
    expected = {number: line.partition("// error: ")[2] for number, line in lines if "// error: " in line}
    command = [
        *sys.argv[1:],
        "-std=c++23",
        "-fsyntax-only",
        "-fno-diagnostics-show-caret",
        "-ftrack-macro-expansion=0",
        "-ftemplate-backtrace-limit=0",
        str(PROGRAM),
    ]
    errors = errors_by_line(
        subprocess.run(command, capture_output=True, text=True, env={**os.environ, "LC_ALL": "C"}).stderr
    )
    problems = [f"line {number} must compile: {found[0]}" for number, found in errors.items() if number not in expected]
    for number, text in expected.items():
        if [text in error for error in errors.get(number, [])] != [True]:
            problems.append(f'line {number} needs one error with "{text}", and has {errors.get(number, "none")}')
    print("\n".join(problems) or f"{len(expected)} mistakes were found")
    return 1 if problems or not expected else 0


if __name__ == "__main__":
    sys.exit(main())
