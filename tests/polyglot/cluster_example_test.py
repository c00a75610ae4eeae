"""The frontend of examples/actors/cluster with its four backends, one of which is killed and started again.

cluster_example_test.py BUILD_FOLDER
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "examples/actors/cluster"
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, f"{BUILD}/python")

from process import Process  # noqa: E402

import motet  # noqa: E402

PATIENCE = 120
JOB = motet.Message("text.Job", {"id": 7, "text": "Straße ωμέγα"})
ENVIRONMENT = {
    "PYTHONPATH": f"{BUILD}/python",
    "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
    "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib",
}


class ClusterExample(unittest.IsolatedAsyncioTestCase):
    def start(self, name, *command):
        process = Process(name, command, ENVIRONMENT, self.folder)
        self.addCleanup(process.stop)
        return process

    async def wait_for_turns(self, frontend, languages):
        """Waits until exactly these backends take turns, with no failure between them."""
        answers, deadline = [], time.monotonic() + PATIENCE
        while sorted(answers[-2 * len(languages) :]) != sorted(2 * languages):
            self.assertLess(time.monotonic(), deadline, answers[-10:])
            try:
                result = (await frontend.ask(JOB)).value
                self.assertEqual((result["id"], result["text"]), (7, "STRASSE ΩΜΈΓΑ"))
                answers.append(result["language"])
            except motet.Error as error:
                answers.append(str(error))

    async def test_jobs_go_to_the_backends_that_are_alive(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        build = ["go", "build", "-o", self.folder / "backend", "."]
        subprocess.run(build, cwd=EXAMPLE / "go", env=os.environ | ENVIRONMENT, check=True)
        system = await self.enterAsyncContext(motet.System({"log.level": "error"}))
        join = "--cluster.seed-nodes=" + self.start("seed", BUILD / "examples/c/seed").ready(PATIENCE)

        def start_frontend(name):
            address = self.start(name, BUILD / "examples/c/frontend", join).ready(PATIENCE)
            return system.ref(f"{address}/user/frontend")

        frontend = start_frontend("first")
        with self.assertRaisesRegex(motet.Error, "no backend has registered"):
            await frontend.ask(JOB, timeout=PATIENCE)

        commands = {
            "c++": [BUILD / "examples/cpp/backend"],
            "python": [sys.executable, "-B", EXAMPLE / "python/backend.py"],
            "java": [BUILD / "java/bin/backend"],
            "go": [self.folder / "backend"],
        }
        backends = {name: self.start(name, *command, join) for name, command in commands.items()}
        for backend in backends.values():
            backend.ready(PATIENCE)
        await self.wait_for_turns(frontend, list(commands))
        await self.wait_for_turns(start_frontend("second"), list(commands))

        backends["go"].kill()
        await self.wait_for_turns(frontend, ["c++", "python", "java"])
        self.start("go-again", *commands["go"], join).ready(PATIENCE)
        await self.wait_for_turns(frontend, list(commands))


if __name__ == "__main__":
    unittest.main()
