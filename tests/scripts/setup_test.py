"""scripts/lib/setup takes the toolchains from PATH, and names all that do not fit before it installs anything."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
#: What these programs print when they are asked for their versions. There is no Go.
VERSIONS = {
    "gcc": "16.2.0",
    "g++": "9.5.0",
    "cmake": "cmake version 4.10.1",
    "python3": "Python 3.9.18",
    "java": "openjdk 25 2025-09-16",
    "javac": "javac 26",
    "mvn": "\x1b[1mApache Maven 3.8.7\x1b[m",
}


class Setup(unittest.TestCase):
    def test_one_message_names_each_toolchain_that_is_old_or_missing(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "scripts/lib").mkdir(parents=True)
        setup = shutil.copy(ROOT / "scripts/lib/setup", folder / "scripts/lib")
        for name in "bash", "dirname", "grep", "head", "sort":
            (folder / name).symlink_to(shutil.which(name))
        for name, version in VERSIONS.items():
            (folder / name).write_text(f"#!/bin/sh\necho '{version}'\n")
            (folder / name).chmod(0o755)
        done = subprocess.run([setup], env={"PATH": folder}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(
            done.stderr.splitlines()[1:],
            [
                "  g++ 16 or later (found: 9.5.0)",
                "  python3 3.14 or later (found: 3.9.18)",
                "  mvn 3.10 or later (found: 3.8.7)",
                "  go 1.27 or later (found: none)",
            ],
        )
        self.assertFalse((folder / "build").exists())


if __name__ == "__main__":
    unittest.main()
