"""The pages in docs/internals name functions and files that exist."""

import pathlib
import re
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FUNCTION = re.compile(r"`(?:[\w:]+(?:::|\.))?(\w+)\(\)`(?: in \[([^\]]+)\])?")


class Internals(unittest.TestCase):
    def test_functions_are_in_the_named_files(self):
        search = ["git", "grep", "-ohIE", r"\w+\(", "core", "capi", "bindings"]
        everywhere = set(subprocess.run(search, cwd=ROOT, capture_output=True, text=True, check=True).stdout.split())
        found = 0
        for page in (ROOT / "docs/internals").glob("*.md"):
            text = page.read_text()
            links = dict(re.findall(r"^\[([^\]]+)\]: (\S+)$", text, re.MULTILINE))
            for mention in FUNCTION.finditer(text):
                found += 1
                name, file = mention.groups()
                with self.subTest(page=page.name, mention=mention[0]):
                    self.assertTrue(f"{name}(" in ((page.parent / links[file]).read_text() if file else everywhere))
        self.assertGreater(found, 50)


if __name__ == "__main__":
    unittest.main()
