"""Each place that spells out the version of Motet has that of CMakeLists.txt."""

import pathlib
import re
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = re.search(r"^project\(motet VERSION ([\d.]+)", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE)[1]
MAJOR, MINOR, PATCH = VERSION.split(".")

DEFINITIONS = {
    "CHANGELOG.md": [f"\n## {VERSION}"],
    "bindings/go/internal/raw/raw.go": [f'VERSION_STRING string = "{VERSION}"'],
    "capi/include/motet/version.h": [f"MAJOR {MAJOR}\n", f"MINOR {MINOR}\n", f"PATCH {PATCH}\n", f'STRING "{VERSION}"'],
    "core/base/version.h": [f'"{VERSION}"'],
}
# Names of packages and dependencies. Prose about a release writes "Motet" with a capital.
MENTION = re.compile(
    r"""(?:motet(?:[-/: ]v?|@v|==|"\ %\ ")
         | <artifactId>motet[\w-]*</artifactId>\s*<version>
         | name\ =\ "motet"\nversion\ =\ "
        )(\d+\.\d+(?:\.\d+)?)(?![.:]?\d)""",
    re.VERBOSE,
)
ANY = "0.0.0"  # for a module of Go that a folder replaces


class Version(unittest.TestCase):
    def test_definitions(self):
        for name, texts in DEFINITIONS.items():
            for text in texts:
                with self.subTest(name):
                    self.assertTrue(text in (ROOT / name).read_text(), f"{name} lacks {text!r}")

    def test_mentions(self):
        command = ["git", "grep", "-lI", "motet", "--", ".", ":!CHANGELOG.md", ":!tests/upgrade"]
        names = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
        stale = [
            f"{name}: {match[0]}"
            for name in names
            for match in MENTION.finditer((ROOT / name).read_text(errors="replace"))
            if match[1] not in (VERSION, f"{MAJOR}.{MINOR}", ANY)
        ]
        self.assertFalse(stale, "\n".join([f"The version is {VERSION}, but:", *stale]))


if __name__ == "__main__":
    unittest.main()
