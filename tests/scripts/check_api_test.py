"""Runs scripts/check/api on a small Go package, whose changes it must report unless they are private."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/check/api"
SOURCE = "package motet\n\ntype Config struct {\n\t// Its name.\n\tName string\n}\n\nfunc Start(config Config) {}\n"


class CheckApi(unittest.TestCase):
    def test_reports_only_changes_of_the_public_api(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("scripts/check", "bindings/go"):
            (root / folder).mkdir(parents=True)
        script, source = shutil.copy(SCRIPT, root / "scripts/check"), root / "bindings/go/motet.go"
        steps = root / "scripts/check/steps"  # check_steps_test.py tests the real one
        steps.write_text("")
        source.with_name("go.mod").write_text("module motet\n")
        source.write_text(SOURCE)
        subprocess.run([script, "--record", "go"], check=True)
        for old, new, expected in (
            ("Name string", "Name string\n\tPort int", "+motet: type Config struct Port int"),
            ("config Config", "config *Config", "-motet: func Start(config Config)"),
            ("// Its name.", "port int", ""),
        ):
            with self.subTest(new):
                source.write_text(SOURCE.replace(old, new))
                run = subprocess.run([script, "go"], capture_output=True, text=True)
                self.assertEqual(run.returncode, 1 if expected else 0, run.stderr)
                self.assertIn(expected, run.stderr)
        steps.write_text("import sys; sys.exit(f'no step for {sys.argv[1:]}')")
        for options in ([], ["--record"]):
            run = subprocess.run([script, *options, "go"], capture_output=True, text=True)
            self.assertEqual((run.returncode, run.stderr), (1, "no step for ['go']\n"))


if __name__ == "__main__":
    unittest.main()
