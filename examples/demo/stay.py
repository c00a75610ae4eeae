"""Keeps the cluster of the demo working, so that the console can show it. A backend that ends is
started again."""

import os
import re
import signal
import tempfile
import time

from process import Failed, Process
from scenario import PATIENCE

# Failures are detected as in production. No spans are written, because their file would grow
# without end.
SETTINGS = {
    "system.name": "Demo",
    "remote.host": "127.0.0.1",
    "remote.port": "0",
    "cluster.seed-contact-timeout": "1s",
}


class Stay:
    def __init__(self, programs, folder):
        self.programs, self.folder = programs, folder
        self.members = {}

    def start(self, name, settings):
        program = self.programs[name]
        options = [
            f"--{key}={value}"
            for key, value in {**SETTINGS, "cluster.roles": program.role, **settings}.items()
        ]
        self.members[name] = Process(
            name, program.language, [*program.command, *options], program.environment, self.folder
        )
        return self.members[name]

    def announce(self, name):
        """Waits until a member is ready, and prints how to find it."""
        member = self.members[name]
        print(
            f"  {name:9} process {member.child.pid:<8} {member.wait('ready ', PATIENCE)[1]}",
            flush=True,
        )

    def page(self):
        """Returns the address of the console, which the seed writes to its log."""
        deadline = time.monotonic() + PATIENCE
        while not (
            found := re.search(
                r"listening at (http://[\d.:]+)\s", self.members["seed"].log.read_text()
            )
        ):
            if time.monotonic() > deadline:
                raise Failed(f"the seed has no HTTP server; {self.members['seed'].tail()}")
            time.sleep(0.05)
        return found[1] + "/"

    def run(self, text, rate, window, command):
        """Returns after Ctrl-C, SIGTERM or SIGHUP. Always ends all programs."""
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, signal.default_int_handler)
        with tempfile.TemporaryDirectory(
            prefix="motet-"
        ) as sockets:  # the path of a socket must be short
            try:
                self._run(
                    {"input": text, "rate": rate, "window": window}, command, f"{sockets}/seed"
                )
            except KeyboardInterrupt:
                pass
            finally:
                for member in self.members.values():
                    member.stop(0)

    def _run(self, jobs, command, socket):
        seed = self.start(
            "seed",
            {"log.level": "info", "http.enabled": "on", "http.port": 0, "control.socket": socket},
        )
        joining = {"cluster.seed-nodes": seed.wait("ready ", PATIENCE)[1]}
        backends = [name for name, program in self.programs.items() if program.role == "backend"]
        for name in backends:
            self.start(name, joining)
        self.start(
            "frontend", {**joining, **jobs, "repeat": 1, "output": os.devnull, "events": os.devnull}
        )
        for name in self.members:
            self.announce(name)
        print(f"\nThe console:     {self.page()}")
        print(f"In a terminal:   {command} top --socket {socket}")
        print(
            f"To see a fault:  kill -STOP {self.members[backends[-1]].child.pid}, and "
            "later kill -KILL"
        )
        print(f"The logs are in {self.folder}. Ctrl-C ends the cluster.", flush=True)
        while True:
            time.sleep(0.2)
            for name, member in list(self.members.items()):
                if member.child.poll() is None:
                    continue
                if name not in backends:
                    raise Failed(
                        f"{name} ended with code {member.child.returncode}; {member.tail()}"
                    )
                print(f"The {name} backend has ended, and is started again.", flush=True)
                self.start(name, joining)
                self.announce(name)
