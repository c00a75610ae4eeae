"""Runs scripts/check/steps in a small repository, whose records and changelog change after its release."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/check/steps"
C, CPP, GO, JAVA, PYTHON = "capi/abi.h", *(f"bindings/{each}/api.txt" for each in ("cpp", "go", "java", "python"))
RELEASED = {
    "capi/include/motet/all.h": "MOTET_E_FULL motet_stop motet_done_fn motet_member_t\n",
    "capi/include/motet/binding/all.h": "motet_poll\n",
    C: """enum motet_constants {
    MOTET_E_FULL = (-1),
};
typedef void (*motet_done_fn)(void *state);
typedef struct motet_member {
    const char *name;
    int32_t kind;
} motet_member_t;
int32_t motet_stop(const motet_ref_t *actor, int64_t timeout_ns);
int32_t motet_poll(int32_t most);
""",
    CPP: """# The head.
#define MOTET_FIELDS(...)
motet::Ref: class Ref
motet::Ref: Ref(const std::string &path)
motet::Ref: bool stop(Duration timeout) const
motet::Ref: bool stop() const
motet::Ref: explicit operator bool() const
motet::Ref: std::function<void(int)> hook = {}
""",
    GO: """motet: func (r *Ref) Stop(timeout time.Duration) error
motet: func Start[T any](name string)
motet: type Ref struct
motet: type Ref struct Path string
""",
    JAVA: """dev.motet.Ref: final class Ref
dev.motet.Ref: void stop(java.time.Duration)
dev.motet.Ref$Kind: final class Ref$Kind extends Enum<Ref$Kind>
dev.motet.Ref$Kind: static final Ref$Kind LOCAL
""",
    PYTHON: """motet.Ref: class(object)
motet.Ref.__init__(self, path: str) -> None
motet.Ref.stop(self, timeout: float = 5.0, *, reason: _T = <Why.DONE: done>) -> list[_T] async
""",
}


class CheckSteps(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "motet"
        for name, text in {**RELEASED, "scripts/check/steps": SCRIPT.read_text()}.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        (self.root / "scripts/check/steps").chmod(0o755)
        self.git("init")
        self.release = self.commit()
        self.write_steps("")

    def git(self, *arguments):
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        return subprocess.run([*command, *arguments], cwd=self.root, capture_output=True, text=True, check=True).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "A change")
        return self.git("rev-parse", "HEAD").strip()

    def write_steps(self, steps, changes="", earlier=""):
        (self.root / "CHANGELOG.md").write_text(
            f"# Changelog\n\n## 2.0.0\n\n### Upgrade steps\n\n{steps}\n\n### Changes\n\n{changes}\n\n"
            f"## 1.0.0\n\nReleased as commit `{self.release}`.\n\n### Upgrade steps\n\n{earlier}\n"
        )

    def change(self, record, old, new):
        self.assertIn(old, RELEASED[record])
        for name, text in RELEASED.items():
            (self.root / name).write_text(text.replace(old, new) if name == record else text)

    def complaint(self, root=None):
        run = subprocess.run([(root or self.root) / "scripts/check/steps"], capture_output=True, text=True)
        self.assertEqual(run.returncode, 1 if run.stderr else 0)
        self.assertNotIn("Traceback", run.stderr)
        return run.stderr

    def test_a_name_that_goes_or_changes_needs_a_step(self):
        for record, old, new, expected in (
            (C, "(-1)", "(-2)", "C: `MOTET_E_FULL` has changed"),
            (C, "motet_stop", "motet_end", "C: `motet_stop` has gone"),
            (C, "int64_t timeout_ns", "int32_t timeout_ns", "C: `motet_stop` has changed"),
            (C, "timeout_ns", "timeout_ms", "C: `motet_stop` has changed"),
            (C, "(void *state)", "(void)", "C: `motet_done_fn` has changed"),
            (C, "    int32_t kind;", "    int32_t size;\n    int32_t kind;", "C: `motet_member_t` has changed"),
            (CPP, "#define MOTET_FIELDS(...)\n", "", "C++: `MOTET_FIELDS` has gone"),
            (CPP, "motet::Ref: bool stop() const\n", "", "C++: `Ref::stop` has changed"),
            (CPP, "Duration timeout", "Duration timeout, int how", "C++: `Ref::stop` has changed"),
            (CPP, "const std::string &path", "Path path", "C++: `Ref` has changed"),
            (CPP, "bool() const", "int() const", "C++: `Ref::operator bool` has gone"),
            (CPP, "void(int)", "void(long)", "C++: `Ref::hook` has changed"),
            (GO, "Duration) error", "Duration)", "Go: `Ref.Stop` has changed"),
            (GO, "Path string", "Path []byte", "Go: `Ref.Path` has changed"),
            (GO, "Start", "Begin", "Go: `Start` has gone"),
            (JAVA, "java.time.Duration", "long", "Java: `Ref.stop` has changed"),
            (JAVA, "LOCAL", "NEAR", "Java: `Kind.LOCAL` has gone"),
            (JAVA, "Kind", "Sort", "Java: `Ref.Kind` has gone"),
            (PYTHON, "5.0", "6.0", "Python: `Ref.stop` has changed"),
            (PYTHON, "reason", "cause", "Python: `Ref.stop` has changed"),
            (PYTHON, " async", "", "Python: `Ref.stop` has changed"),
            (PYTHON, "self, timeout", "self, now: bool = False, timeout", "Python: `Ref.stop` has changed"),
            (PYTHON, "self, timeout", "self, *, timeout", "Python: `Ref.stop` has changed"),
            (PYTHON, "path: str", "path: str, uid: int", "Python: `Ref` has changed"),
            (PYTHON, "Ref", "Address", "Python: `Ref` has gone"),
        ):
            with self.subTest(expected, new=new):
                self.change(record, old, new)
                self.write_steps("")
                self.assertIn(expected, self.complaint())
                self.write_steps(f"| change | what to do |\n|---|---|\n| {expected} | Do without |")
                self.assertEqual(self.complaint(), "")

    def test_what_programs_do_not_notice_needs_no_step(self):
        for record, old, new in (
            (C, "motet_poll", "motet_take"),
            (C, "*actor", "*target"),
            (C, "    int32_t kind;", "    int32_t kind;\n    int32_t size;"),
            (CPP, "bool stop", "[[nodiscard]] bool stop"),
            (CPP, "Duration timeout", "Duration timeout = {}, int how = 0"),
            (GO, "Path string", "Path string\nmotet: type Ref struct UID int"),
            (JAVA, "Duration)", "Duration)\ndev.motet.Ref: void stop()"),
            (PYTHON, "_T", "Value"),
            (PYTHON, "class(object)", "class(Generic)"),
            (PYTHON, "5.0, *,", "5.0, now: bool = False, *, force: bool = False,"),
        ):
            with self.subTest(new):
                self.change(record, old, new)
                self.assertEqual(self.complaint(), "")

    def test_one_new_step_must_have_the_name_and_the_language(self):
        self.change(GO, "Stop", "End")
        step = "- In Go, `Ref.Stop` is now `Ref.End`."
        for steps in (
            {"steps": "- In Java, `Ref.Stop` has gone."},
            {"steps": "- In Go, `Stop` and `Ref.StopAll` have gone, and so has Ref.Stop."},
            {"steps": "- Go needs a new compiler.\n- `Ref.Stop` has gone."},
            {"steps": "", "changes": step},
            {"steps": "", "earlier": step},
        ):
            with self.subTest(steps):
                self.write_steps(**steps)
                self.assertIn("Go: `Ref.Stop` has gone", self.complaint())
        for steps in (step, "- In all languages, use `End`\n  instead of `motet.Ref.Stop(timeout)`."):
            self.write_steps(steps)
            self.assertEqual(self.complaint(), "")

    def test_needs_the_history(self):
        self.commit()
        self.git("clone", self.root.as_uri(), "../fresh")
        self.assertEqual(self.complaint(self.folder / "fresh"), "")
        self.git("clone", "--depth=1", self.root.as_uri(), "../shallow")
        self.assertIn("git fetch --unshallow", self.complaint(self.folder / "shallow"))
        shutil.rmtree(self.folder / "fresh/.git")
        self.assertIn("run the check in a Git clone", self.complaint(self.folder / "fresh"))
        self.release = "0" * 40
        self.write_steps("")
        self.assertIn("lacks that commit", self.complaint())
        (self.root / "CHANGELOG.md").write_text("## 1.0.0\n")
        self.assertIn("names no release", self.complaint())


if __name__ == "__main__":
    unittest.main()
