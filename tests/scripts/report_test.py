"""scripts/lib/report with reports of a real CTest: no failure may count as a success."""

import pathlib
import subprocess
import tempfile
import unittest

REPORT = pathlib.Path(__file__).resolve().parents[2] / "scripts/lib/report"
PASSES = "add_test(passes true)\n"


class Report(unittest.TestCase):
    def report(self, tests, stages=""):
        """Runs these tests of CTest as the gate. Returns the exit code of the report, and its lines."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "CTestTestfile.cmake").write_text(tests)
        ctest = subprocess.run(
            ["ctest", "--test-dir", folder, "--no-tests=error", "--output-junit", folder / "gate.xml"],
            capture_output=True,
        )
        (folder / "stages").write_text(f"ctest\ttest gate\t1\t{ctest.returncode}\n{stages}")
        done = subprocess.run([REPORT, folder], stdout=subprocess.PIPE, text=True)
        return done.returncode, done.stdout.splitlines()

    def test_ends_with_the_ten_slowest_tests_and_the_counts(self):
        code, lines = self.report(
            PASSES, "".join(f"test\tsuite {seconds}\t{seconds}\t0\n" for seconds in range(100, 112))
        )
        self.assertEqual((code, lines[-1]), (0, "13 passed, 0 failed"))
        self.assertEqual(
            lines[-13:-2],
            ["=== the slowest tests", *(f"   {seconds} s  suite {seconds}" for seconds in range(111, 101, -1))],
        )

    def test_a_failed_test_counts_once_and_shows_its_output(self):
        code, lines = self.report(PASSES + 'add_test(fails sh -c "echo the reason; false")')
        self.assertEqual((code, lines[-2:]), (1, ["failed: gate: fails", "1 passed, 1 failed"]))
        self.assertIn("the reason", lines)

    def test_a_missing_program_is_a_failure(self):
        code, lines = self.report(PASSES + "add_test(missing no-such-program)")
        self.assertEqual((code, lines[-2:]), (1, ["failed: gate: missing", "1 passed, 1 failed"]))

    def test_a_skipped_test_is_named(self):
        code, lines = self.report(
            PASSES + "add_test(skips false)\nset_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 1)"
        )
        self.assertEqual((code, lines[-2:]), (0, ["skipped: gate: skips", "1 passed, 0 failed, 1 skipped"]))

    def test_a_failed_step_or_no_test_at_all_is_a_failure(self):
        for tests, stages in ((PASSES, "step\tbuild asan\t1\t1\n"), ("", "")):
            code, lines = self.report(tests, stages)
            self.assertEqual((code, lines[-1].split(", ")[1]), (1, "1 failed"))


if __name__ == "__main__":
    unittest.main()
