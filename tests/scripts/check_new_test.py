"""Runs scripts/check/new in a small repository, in which old and new files have the same faults."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = "scripts/check/new", "scripts/lib/sources", ".clang-tidy", "mypy.ini"
#: For each language: the suffix, the check, and a file that breaks it. NAME is the name of the file.
FAULTS = {
    "c": ("h", "bugprone-integer-division", "inline double NAME(int n) { return 1.0 + n / 2; }\n"),
    "go": ("go", "SA4000", "package part\n\nfunc NAME(n int) bool { return n == n }\n"),
    "java": ("java", "DeadException", "class NAME { void run() { new Exception(); } }\n"),
    "python": ("py", "assignment", 'NAME: int = "one"\n'),
}
#: New files without a fault, which make each linter read the old ones.
USERS = {
    "cpp/user.cpp": '#include "../Old.h"\n',
    "user.go": "package part\n",
    "User.java": "class User { Old old; }\n",
    "user.py": "import Old\n",
}


class CheckNew(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve() / "motet"
        for name in COPIED:
            shutil.copy(ROOT / name, self.write(name, ""))
        command = {"file": f"{self.root}/part/cpp/user.cpp", "command": "c++ -std=c++23"}
        self.write("build/dev/compile_commands.json", json.dumps([command]))
        self.write("build/dev/python/motet/__init__.py", "")
        for name in "tools", "venv":
            (self.root / "build" / name).symlink_to(ROOT / "build" / name)
        self.write(".gitignore", "build/\n")
        self.write(".gitattributes", "Generated.* linguist-generated\n")
        self.write("part/go.mod", "module part\n\ngo 1.27\n")
        self.plant("part", "Old")
        self.plant("before", "Moved")
        self.git("init")
        sources = self.root / "scripts/lib/sources"
        sources.write_text(re.sub("(?m)^last_old=.*", f"last_old={self.commit()}", sources.read_text()))

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        return self.root / name

    def plant(self, folder, name):
        for suffix, _, text in FAULTS.values():
            self.write(f"{folder}/{name}.{suffix}", text.replace("NAME", name))

    def git(self, *arguments):
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        return subprocess.run([*command, *arguments], cwd=self.root, capture_output=True, text=True, check=True).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "A change")
        return self.git("rev-parse", "HEAD").strip()

    def findings(self, language, root=None):
        script = (root or self.root) / "scripts/check/new"
        run = subprocess.run([script, self.root / "build/dev", language], capture_output=True, text=True)
        self.assertEqual(run.returncode, 1 if run.stderr else 0)
        return run.stderr

    def new_headers(self):
        return subprocess.check_output([self.root / "scripts/lib/sources", "--new", "c"], text=True).split()

    def test_only_a_fault_in_a_new_file_fails(self):
        self.git("mv", *(self.root / "before").iterdir(), "part")
        self.plant("part", "Generated")
        for name, text in USERS.items():
            self.write(f"part/{name}", text)
        for language in FAULTS:
            self.assertEqual(self.findings(language), "")
        self.plant("part", "Added")
        for language, (suffix, check, _) in FAULTS.items():
            self.assertRegex(self.findings(language), rf"part/Added\.{suffix}:\d+:.*{check}")

    def test_mypy_reads_the_whole_package(self):
        self.write("build/dev/python/motet/old.py", FAULTS["python"][2])
        self.assertIn("motet/old.py:1", self.findings("python"))

    def test_a_file_keeps_its_age_through_moves_and_rewrites(self):
        self.write("before/added.h", "int added;\n")
        self.commit()
        self.git("mv", "before", "between")
        self.commit()
        self.write("between/Moved.h", "// Nothing of the first version is left.\n")
        self.write("before/Moved.h", "int in_the_place_of_an_old_file;\n")
        self.commit()
        self.git("mv", "between", "after")
        self.commit()
        self.assertEqual(self.new_headers(), ["after/added.h", "before/Moved.h"])

    def test_needs_the_history(self):
        self.commit()
        self.git("clone", "--depth=1", self.root.as_uri(), "../shallow")
        shallow = self.root.with_name("shallow")
        self.assertIn("git fetch --unshallow", self.findings("c", shallow))
        shutil.rmtree(shallow / ".git")
        self.assertIn("Only a Git clone", self.findings("c", shallow))


if __name__ == "__main__":
    unittest.main()
