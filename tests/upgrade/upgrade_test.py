"""Rolls a cluster from the previous release to this one and back, under load.

  upgrade_test.py BUILD PREVIOUS_BUILD sqlite|postgres

Members and clients run bank.py. No call may fail, and each deposit, post and reminder must count exactly once.
"""

import contextlib
import difflib
import json
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
BUILDS = {"new": pathlib.Path(sys.argv[1]).resolve(), "old": pathlib.Path(sys.argv[2]).resolve()}
sys.path[:0] = [str(HERE.parent / "durable"), str(BUILDS["new"] / "python")]

from bank import KEYS, PATIENCE  # noqa: E402
from postgres import Postgres  # noqa: E402


def command(release, *arguments):
    return subprocess.check_output([BUILDS[release] / "cli/motet", *arguments], text=True, timeout=PATIENCE)


class Node:
    def __init__(self, cluster, release, is_client):
        self.release, self.is_client = release, is_client
        self.socket = f"{tempfile.mkdtemp(dir=cluster.folder)}/socket"
        settings = {
            "cluster.url": cluster.url,
            "cluster.client.enabled": is_client,
            "cluster.quorum-lease.duration": "30s",  # a busy machine must not end a node
            "control.socket": self.socket,
            "log.level": "warning",
        }
        self.process = subprocess.Popen(
            [sys.executable, "-B", HERE / "bank.py", cluster.journal, json.dumps(settings)],
            env={**os.environ, "PYTHONPATH": str(BUILDS[release] / "python")},
            stdin=subprocess.PIPE,
            bufsize=0,
        )
        self.pid = self.process.pid

    def ask(self, *words):
        """Uses the command of the other release."""
        other = "old" if self.release == "new" else "new"
        return json.loads(command(other, *words, "--json", "--socket", self.socket, "--timeout", str(PATIENCE)))


class Cluster(contextlib.ExitStack):
    def __init__(self, server):
        super().__init__()
        self.server, self.nodes = server, []
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.journal = self.folder / "journal"
        self.journal.touch()
        self.url = server.url if server else f"sqlite:{self.folder}/motet.db"
        if server:
            server.sql("SET client_min_messages = warning; DROP SCHEMA IF EXISTS motet, motet_private CASCADE")

    def members(self):
        return [node for node in self.nodes if not node.is_client]

    def lines(self, field):
        return [line for line in map(json.loads, self.journal.read_text().split("\n")[:-1]) if field in line]

    def wait_until_equal(self, what, found_and_expected):
        deadline = time.monotonic() + PATIENCE
        while (pair := found_and_expected())[0] != pair[1]:
            assert all(node.process.poll() is None for node in self.nodes), "a node has ended"
            assert time.monotonic() < deadline, f"{what}: found {pair[0]}, expected {pair[1]}"
            time.sleep(0.3)

    def start(self, *releases, is_client=False):
        for release in releases:
            self.nodes.append(node := Node(self, release, is_client))
            self.callback(node.process.wait)
            self.callback(node.process.kill)
        self.wait_until_all_serve()
        self.check_members()
        print(*(node.release for node in self.members()), f"after {len(self.lines('number'))} deposits", flush=True)

    def stop(self, *nodes):
        for node in nodes:
            node.process.stdin.close()
        for node in nodes:
            assert node.process.wait(2 * PATIENCE) == 0, f"a node of the {node.release} release has failed"
            self.nodes.remove(node)

    def wait_until_all_serve(self):
        """Each member must answer each node, and the repeating reminder of each account must come again."""
        first = len(self.lines("number"))
        pairs = {(caller.pid, host.pid) for caller in self.nodes for host in self.members()}

        def missing():
            receipts = self.lines("number")[first:]
            silent = {key for key in KEYS if len({line["ticks"] for line in receipts if line["key"] == key}) < 2}
            return silent | pairs - {(line["caller"], line["host"]) for line in receipts}, set()

        self.wait_until_equal("accounts without a tick, and pairs without a call", missing)

    def check_members(self):
        versions = {}
        for node in self.members():
            libraries = re.findall(r"/.*/libmotet\.so", pathlib.Path(f"/proc/{node.pid}/maps").read_text())
            assert {pathlib.Path(library).parents[1] for library in libraries} == {BUILDS[node.release]}
            status = node.ask("status")
            own = next(member for member in status["members"] if member["address"] == status["self"])
            versions[status["self"]] = own.get("motet_version", "")
            assert node.release == "old" or own["motet_version"] == command("new", "--version").split()[0]

        for node in self.members():

            def view(node=node):
                status, shown = node.ask("status"), node.ask("top", "--once")["nodes"]
                found = [status["converged"], {each["address"] for each in shown if each.get("language") == "python"}]
                expected = [True, set(versions)]
                for listed in (status["members"], shown) if node.release == "new" else ():
                    found.append({each["address"]: each["motet_version"] for each in listed})
                    expected.append(versions)
                return found, expected

            self.wait_until_equal(f"the members as the {node.release} release sees them", view)

    def roll(self, release):
        for node in self.members():
            self.stop(node)
            self.start(release)

    def check_that_both_list_the_states(self):
        for release in BUILDS:
            assert len(command(release, "state", "list", "/user/accounts", "--store", self.url).splitlines()) == len(
                KEYS
            )

    def audit(self):
        """Ends all nodes."""
        self.stop(*(node for node in self.nodes if node.is_client))
        self.stop(*self.nodes[1:])
        self.nodes[0].process.stdin.write(b"audit\n")
        self.wait_until_equal("the audit has begun", lambda: (bool(self.lines("deposits")), True))
        receipts, expected = self.lines("number"), {}
        for key in KEYS:
            numbers = sorted(line["number"] for line in receipts if line["key"] == key)
            assert numbers == list(range(1, len(numbers) + 1)), f"{key} has confirmed the deposits {numbers}"
            expected[key] = {
                "deposits": len(numbers),
                "booked": len(numbers),
                "out_of_order": 0,
                "reminded": sum(numbers),
            }

        def accounts():
            return {
                line["key"]: {name: line[name] for name in expected[line["key"]]} for line in self.lines("deposits")
            }

        self.wait_until_equal("the accounts", lambda: (accounts(), expected))
        self.stop(*self.nodes)
        print(f"{len(receipts)} deposits have counted once, with their posts and reminders", flush=True)

    def schema(self):
        if self.server:
            dump = subprocess.check_output([self.server.programs / "pg_dump", "--schema-only", self.url], text=True)
            return [line for line in dump.splitlines() if not line.startswith("\\")]  # \restrict has a random key
        lines = []
        for file in "motet.db", "motet.db-members":
            with contextlib.closing(sqlite3.connect(self.folder / file)) as database:
                lines += [str(row) for row in database.execute("SELECT name, sql FROM sqlite_master ORDER BY name")]
        return lines


def protocols_of(release):
    root = next(folder for folder in BUILDS[release].parents if (folder / "CMakeLists.txt").exists())
    text = (root / "core/local/message/wire.h").read_text() + (root / "core/cluster/state/codec.h").read_text()
    wire, cluster = re.findall(r" (?:kVersion|kClusterProtocol) = (\d+);", text)
    return wire, cluster


def main(server):
    with Cluster(server) as cluster:
        cluster.start("old", "old", "old")
        if protocols_of("old") == protocols_of("new"):
            original = cluster.schema()
            cluster.start("old", "new", is_client=True)
            cluster.check_that_both_list_the_states()
            assert cluster.schema() == original, "a client or `motet state` has migrated the database"
            cluster.roll("new")
            cluster.check_that_both_list_the_states()
            cluster.roll("old")
        else:  # the releases refuse each other, so the upgrade step is to restart all nodes together
            latest = (HERE.parents[1] / "CHANGELOG.md").read_text().split("\n## ")[1]
            assert re.search(r"restart\s+together", latest), "the protocol has changed without an upgrade step"
            cluster.stop(*cluster.nodes)
            cluster.start("new", "new", "new")
        cluster.audit()
        migrated = cluster.schema()

    # A single node is upgraded by a restart. Here the new release has created the database.
    with Cluster(server) as cluster:
        for release in "new", "old", "new":
            cluster.stop(*cluster.nodes)
            cluster.start(release)
        cluster.audit()
        difference = "\n".join(difflib.unified_diff(migrated, cluster.schema(), "migrated", "created", lineterm=""))
        assert not difference, f"the schema has changed without a migration:\n{difference}"


if __name__ == "__main__":
    with Postgres() if sys.argv[3] == "postgres" else contextlib.nullcontext() as postgres:
        main(postgres)
