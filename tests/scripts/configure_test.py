"""A second configure changes no command of the compiler. Each build begins with one, and would compile everything
again."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def configure(folder, *options):
    """Returns the commands that build the library. The compilation database would lack their launcher."""
    command = ["cmake", "--preset", "demo", "-B", folder, "--log-level", "warning", *options]
    subprocess.run(command, cwd=ROOT, check=True)
    return set(subprocess.check_output(["ninja", "-C", folder, "-t", "commands", "motet"], text=True).splitlines())


class Configure(unittest.TestCase):
    def test_the_second_one_keeps_the_commands(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(configure(folder), configure(folder))

    def test_a_ccache_that_is_installed_later_keeps_the_commands(self):
        with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as tools:
            found = {tool.name: tool for each in reversed(os.get_exec_path()) for tool in pathlib.Path(each).glob("*")}
            for name in found.keys() - {"ccache"}:
                pathlib.Path(tools, name).symlink_to(found[name])
            usual = ";".join([*os.get_exec_path(), "/bin", "/usr/bin", "/usr/local/bin"])
            first = configure(folder, f"-DCMAKE_PROGRAM_PATH={tools}", f"-DCMAKE_IGNORE_PATH={usual}")
            self.assertFalse(any("CCACHE" in command for command in first))
            pathlib.Path(tools, "ccache").symlink_to("/usr/bin/env")
            self.assertEqual(configure(folder), first)


if __name__ == "__main__":
    unittest.main()
