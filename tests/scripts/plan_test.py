"""The choice of the suites that CI runs."""

import contextlib
import io
import pathlib
import re
import runpy
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLAN = runpy.run_path(str(ROOT / ".ci/plan"))
SUITES = PLAN["SUITES"]


def plan(*commits, day=0):
    with contextlib.redirect_stderr(io.StringIO()):
        return PLAN["plan"](day, commits)


class Plan(unittest.TestCase):
    def test_the_plan_and_the_workflow_know_each_suite(self):
        known = re.search(r"^suites=\((.*)\)", (ROOT / "scripts/test").read_text(), re.MULTILINE)[1].split()
        self.assertCountEqual(SUITES, known)
        jobs = re.search(r"suite: \[(.*)\]", (ROOT / ".github/workflows/test.yml").read_text())[1]
        self.assertEqual(jobs.split(", "), known)

    def test_each_pattern_matches_a_file(self):
        for pattern in " ".join(tested for _, tested in SUITES.values()).split():
            self.assertTrue(subprocess.check_output(["git", "ls-files", pattern], cwd=ROOT), pattern)

    def test_the_gate_comes_first_and_then_the_suite_of_the_change(self):
        self.assertEqual(plan(["scripts/package"])[:2], ["gate", "packages"])
        self.assertEqual(plan(["tests/multinode/network.py"])[:2], ["gate", "network"])

    def test_a_recent_change_comes_before_an_old_one(self):
        self.assertEqual(plan(["mkdocs.yml"], *[[]] * 50, ["scripts/package"])[1], "docs")
        self.assertEqual(plan(["scripts/package"], *[[]] * 50, ["mkdocs.yml"])[1], "packages")

    def test_the_sanitizers_take_turns_while_only_the_engine_changes(self):
        days = [plan(*[["core/local/actor/cell.cpp"]] * 10, day=day) for day in (0, 1)]
        self.assertCountEqual([[name for name in day if name.endswith("san")] for day in days], [["asan"], ["tsan"]])

    def test_the_suites_fill_the_time_and_no_more(self):
        chosen = plan(["README.md"])
        left = PLAN["BUDGET"] - sum(SUITES[name][0] for name in chosen)
        self.assertGreaterEqual(left, 0)
        self.assertTrue(all(minutes > left for name, (minutes, _) in SUITES.items() if name not in chosen))


if __name__ == "__main__":
    unittest.main()
