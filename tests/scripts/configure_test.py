"""A second configure changes no command of the compiler. Each build begins with one, and would compile everything
again."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def configure(folder):
    """Returns the lines of the compilation database."""
    subprocess.run(["cmake", "--preset", "demo", "-B", folder, "--log-level", "warning"], cwd=ROOT, check=True)
    return set(pathlib.Path(folder, "compile_commands.json").read_text().splitlines())


class Configure(unittest.TestCase):
    def test_the_second_one_keeps_the_commands(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(configure(folder), configure(folder))


if __name__ == "__main__":
    unittest.main()
