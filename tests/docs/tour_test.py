"""Runs the commands of examples/actors/tour/README.md, which must print what that page shows: tour_test.py BUILD"""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

ROOT, BUILD = pathlib.Path(__file__).resolve().parents[2], pathlib.Path(sys.argv[1]).resolve()
EXAMPLE = ROOT / "examples/actors/tour"


def story(output):
    """Numbers the processes in the order of their appearance, and sorts the cooks of each till."""
    processes = list(dict.fromkeys(re.findall(r"process \d+", output)))
    cooks = re.findall(r"made in ([\w+]+)", output)
    text = re.sub(r"process \d+", lambda found: f"process {processes.index(found[0])}", output)
    return re.sub(r"made in [\w+]+", "made", text), sorted(cooks[:2]), sorted(cooks[2:])


page = (EXAMPLE / "README.md").read_text()
introduction, shown = re.match(r"(.*?)```text\n(.*?)```", page, re.DOTALL).groups()
commands = "\n".join(re.findall(r"^    (.*)", introduction, re.MULTILINE))
with tempfile.TemporaryDirectory(prefix="motet-tour-") as scratch:
    folder = shutil.copytree(EXAMPLE, pathlib.Path(scratch) / "tour")
    pathlib.Path(scratch, "go.work").write_text(f"go 1.27\n\nuse {ROOT}/bindings/go\n")
    environment = os.environ | {  # as in scripts/activate
        "PYTHONPATH": f"{BUILD}/python",
        "PYTHONWARNINGS": "error",
        "CLASSPATH": f"{BUILD}/java/lib/*:.",
        "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
        "LD_LIBRARY_PATH": f"{BUILD}/lib",
        "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib",
        "GOWORK": f"{scratch}/go.work",
    }
    with subprocess.Popen(
        ["sh", "-ec", commands], cwd=folder, env=environment, stdout=subprocess.PIPE, text=True, start_new_session=True
    ) as shell:
        try:
            output = shell.communicate(timeout=500)[0]  # ends only when no program is left
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
    assert (shell.returncode, story(output)) == (0, story(shown)), output
    assert not list(folder.glob("*.db*")), "the tour must not need a database"
