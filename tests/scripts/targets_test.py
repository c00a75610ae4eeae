"""The targets that `scripts/test NAME` builds. CTest runs this in the folder `tests` of the build."""

import pathlib
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path.cwd().parent


def targets(names):
    return subprocess.check_output([ROOT / "scripts/lib/targets", BUILD, names, "^$"], text=True).split()


class Targets(unittest.TestCase):
    def test_a_unit_test_needs_only_its_program(self):
        self.assertEqual(targets("/AskTest"), ["test_local"])

    def test_a_test_of_a_binding_needs_no_unit_tests(self):
        self.assertEqual(targets("^python/durable$"), ["motet_python"])

    def test_the_command_is_not_taken_for_the_library_of_the_same_name(self):
        self.assertIn("motet-command", targets("^cli/state$"))

    def test_the_build_knows_the_targets_of_all_tests(self):
        listed = subprocess.check_output(["ninja", "-C", BUILD, "-t", "targets", "all"], text=True)
        known = {line.partition(":")[0] for line in listed.splitlines()}
        self.assertEqual(set(targets(".")) - known, set())


if __name__ == "__main__":
    unittest.main()
