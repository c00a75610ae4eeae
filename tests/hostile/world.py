"""Nodes for the tests with hostile peers. The folder of the build tree is in sys.build."""

import collections
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cli"))

from nodes import FAST, PATIENCE  # noqa: E402
from samples import ECHO, NOBODY  # noqa: E402

UNTRUSTED = {"remote.untrusted-mode": "on", "remote.trusted-selection-paths": f"{ECHO},{NOBODY}"}


class Node:
    """A process of the program hostile_node. memory: the bytes that it may use, which determine some default
    settings."""

    def __init__(self, folder, name, memory=None, **settings):
        settings = {**FAST, "control.socket": f"{folder}/{name}", "remote.host": "127.0.0.1", **settings}
        self.name, self.socket = name, settings["control.socket"]
        self._log = open(f"{folder}/{name}.log", "w+")
        command = [f"{sys.build}/tests/hostile/hostile_node", *(word for pair in settings.items() for word in pair)]
        if memory:  # each arena of the C library reserves addresses, and their number depends on the machine
            command = ["env", "MALLOC_ARENA_MAX=2", "prlimit", f"--as={memory}", *command]
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log, text=True, bufsize=1
        )
        self.address = self.process.stdout.readline().strip()
        assert self.address, self.log()

    def close(self):
        """Closes the node and returns its exit code. The sanitizers also set this code."""
        self.process.stdin.close()
        try:
            return self.process.wait(PATIENCE)
        finally:
            self.process.kill()
            self.process.wait()
            self.process.stdout.close()
            self._log.close()

    def log(self):
        return os.pread(self._log.fileno(), 1 << 26, 0).decode(errors="replace")

    def memory(self, what="VmRSS"):
        """Returns the used memory in MB. VmHWM: the maximum so far."""
        return (
            int(re.search(rf"{what}:\s+(\d+)", pathlib.Path(f"/proc/{self.process.pid}/status").read_text())[1]) / 1024
        )

    def forget_peak(self):
        """Resets VmHWM to the current value."""
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def ask(self, path):
        """Returns "answered", or the error."""
        self.process.stdin.write(path + "\n")
        return self.process.stdout.readline().strip()

    def control(self, command):
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(PATIENCE)
            control.connect(self.socket)
            control.sendall(command.encode() + b"\n")
            head, _, text = b"".join(iter(lambda: control.recv(1 << 16), b"")).partition(b"\n")
        assert head.startswith(b"0 "), text
        return text.decode()

    def counters(self):
        """Returns the metrics above 0, by name and labels."""
        values = (line.rsplit(" ", 1) for line in self.control("metrics").splitlines() if not line.startswith("#"))
        return {name: float(value) for name, value in values if float(value) > 0}

    def members(self):
        return [member["status"] for member in json.loads(self.control("json members"))]


class World(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="motet-hostile-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def start(self, name, **settings):
        node = Node(self.folder, name, **settings)
        self.addCleanup(lambda: node.process.poll() is None and node.close())
        return node

    def start_cluster(self, *settings):
        """Starts a node for each of these settings. All join one cluster."""
        nodes = [self.start(f"node-{number}", **its) for number, its in enumerate(settings)]
        for node in nodes:
            node.control(f"join {nodes[0].address}")
        for node in nodes:
            self.wait_for(lambda node=node: node.members() == ["up"] * len(nodes), node.log)
        return nodes

    def wait_for(self, condition, describe):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, describe())
            time.sleep(0.01)

    def make_keys(self, *owners, peers="peers"):
        """Runs motet keygen with the list of these owners. Returns the settings of each owner, by name."""
        subprocess.run(
            [f"{sys.build}/cli/motet", "keygen", "--authorized-keys", peers, *owners],
            cwd=self.folder,
            check=True,
            capture_output=True,
        )
        names = [owner.partition("=")[0] for owner in owners if owner != "--client"]
        return {
            name: {
                "remote.curve.key-file": f"{self.folder}/{name}.key",
                "remote.curve.authorized-keys-file": f"{self.folder}/{peers}",
            }
            for name in names
        }

    def read_keys(self, own, node):
        """Returns the keys that a peer needs to connect to a node."""
        names = (f"{own}.key.pub", f"{own}.key", f"{node}.key.pub")
        return [bytes.fromhex((self.folder / name).read_text()) for name in names]


class Asker(threading.Thread):
    """Makes a node ask actors in turn while the block runs."""

    def __init__(self, node, *paths):
        super().__init__(daemon=True)
        self.node, self.paths = node, itertools.cycle(paths)
        self.answers, self.longest, self.done = collections.Counter(), 0, False

    def run(self):
        while not self.done:
            begin = time.monotonic()
            self.answers[self.node.ask(next(self.paths))] += 1
            self.longest = max(self.longest, time.monotonic() - begin)
            time.sleep(0.005)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.done = True
        self.join()


def main():
    sys.build = os.path.abspath(sys.argv.pop(1))
    unittest.main()
