"""The demo with another text and another killed host, and its checks with results that are wrong.

demo_test.py BUILD_FOLDER
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from collections import Counter

DEMO = pathlib.Path(__file__).resolve().parents[2] / "examples/apps/demo"
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path[:0] = f"{DEMO}/driver", str(DEMO), f"{BUILD}/python"

from programs import Failed  # noqa: E402
from scenario import compare  # noqa: E402
from waterfall import shortest_trace  # noqa: E402


class Demo(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_counts_are_exact_although_a_host_is_killed(self):
        lines = (DEMO / "data/human-rights-7-languages.txt").read_text().splitlines()
        text = self.folder / "text"
        text.write_text("\n".join([*lines[::10], "* * *", *lines[::10]]))  # the lost keys go on counting
        command = [sys.executable, DEMO / "driver/main.py", "--build", BUILD, "--text", text, "--kill", "Java"]
        run = subprocess.run(command, capture_output=True, text=True)
        print(run.stdout)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertRegex(run.stdout, r"50 %\n  kill -9 of the Java program")
        self.assertRegex(run.stdout, r"The [1-9]\d+ lost keys answered again .*: \d+ in C\+\+ and \d+ in Go\.")
        self.assertRegex(run.stdout, r"SELECT .* FROM rows_words .*\n.*\n  \w+ +(\d+) +\1  (C\+\+|Go)")
        self.assertIn("All 693 counts equal a plain count of the 1,928 words.", run.stdout)
        traced = {line.split()[0] for line in run.stdout.splitlines() if line.endswith(" ms")}
        self.assertEqual(traced, {"C", "C++", "Python", "Java", "Go"})

    def test_a_wrong_missing_or_extra_count_fails(self):
        for counts in "ab", "aaab", "aa", "aabc":
            with self.subTest(counts), self.assertRaisesRegex(Failed, "was counted"):
                compare(Counter(counts), Counter("aab"))

    def test_a_trace_needs_all_languages_and_all_parents(self):
        def export(language, parent):
            span = {"traceId": "1", "spanId": language, "parentSpanId": parent, "name": "read"}
            span |= {"startTimeUnixNano": "1", "endTimeUnixNano": "2"}
            line = json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]})
            (self.folder / f"{language}.spans").write_text(line + '\n{"cut off by a ki')
            return shortest_trace(self.folder, {"C", "Go"})

        self.assertIsNone(export("C", ""))
        self.assertIsNone(export("Go", "lost"))
        self.assertEqual(len(export("Go", "C")), 2)


if __name__ == "__main__":
    unittest.main()
