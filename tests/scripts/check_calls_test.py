"""Runs scripts/check/calls on small source trees with and without cycles of calls."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADER = """#pragma once
struct Sink { virtual void notify() = 0; };
struct Part { Part(); };
void first();
void second();
void second(int);
void report(Sink &sink);
template <typename Call> void repeat(Call call) { call(); }
"""


def check(**sources):
    """Runs the script on a module of these sources; alone.cpp is in another one. Returns the exit code and the
    output."""
    with tempfile.TemporaryDirectory() as folder:
        module = pathlib.Path(folder, "core/base")
        module.mkdir(parents=True)
        other = module.parent / "local"
        other.mkdir()
        (module / "all.h").write_text(HEADER)
        for name, text in sources.items():
            ((other if name == "alone" else module) / f"{name}.cpp").write_text(f'#include "core/base/all.h"\n{text}\n')
        run = subprocess.run(
            [ROOT / "scripts/check/calls", folder], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        return run.returncode, run.stdout


class CheckCalls(unittest.TestCase):
    def test_reports_a_cycle_between_two_files(self):
        report = (
            "core/base/a.cpp: first reaches itself through another file:\n    calls core/base/b.cpp: second\n    "
            "calls core/base/a.cpp: first\n"
        )
        self.assertEqual(check(a="void first() { second(); }", b="void second() { first(); }"), (1, report))

    def test_follows_templates_constructors_and_units(self):
        code, output = check(
            a="void first() { repeat([] { Part part; }); }",
            alone="static void help() { first(); }\nPart::Part() { help(); }",
        )
        self.assertEqual(code, 1)
        self.assertIn("calls core/local/alone.cpp: help", output)

    def test_accepts_calls_that_are_not_such_a_cycle(self):
        code, output = check(
            a="""struct Owner : Sink { void notify() override { report(*this); } };
                static void help() { second(1); }
                void first() { Owner owner; owner.notify(); help(); first(); }""",
            b="void report(Sink &sink) { sink.notify(); }",
            alone="static void help() {}\nvoid second(int) { help(); }\nvoid second() { first(); }",
        )
        self.assertEqual(code, 0, output)
        self.assertRegex(output, r"^calls: none of [1-9]\d* functions reaches itself")

    def test_reports_a_source_that_does_not_compile(self):
        code, output = check(a="void first() { third(); }")
        self.assertEqual(code, 1)
        self.assertIn("undeclared identifier 'third'", output)


if __name__ == "__main__":
    unittest.main()
