"""A cluster with cluster.url under faults: table_test.py BUILD_FOLDER

Three nodes (table_node.py) run in network namespaces. A fourth one has this test, PostgreSQL behind PgBouncer, and a
standby. After each fault, all keys must be served again, and the test prints how long that took. The journal must show
that each new owner of a key had a higher fencing token than the one before, so no old owner has acted after a new one.
"""

import os
import pathlib
import pickle
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parent / "durable"))

from network import Network  # noqa: E402
from postgres import PgBouncer, Postgres, url_of  # noqa: E402

NODES = {0, 1, 2}
DATABASE = 3
KEYS = {"singleton", "0", "1", "2", "3"}
PATIENCE = 120  # seconds for each wait


class Cluster:
    def __init__(self, build, network, folder, database, url):
        self.build, self.network, self.folder, self.database, self.url = build, network, folder, database, url
        self.journal = folder / "journal"
        self.journal.touch()
        self.processes = {}
        self.read = dict.fromkeys(NODES, 0)  # the length of each log at the last rejoin of its node

    def start(self, node):
        settings = {"PYTHONPATH": str(self.build / "python"), "MOTET_CLUSTER__URL": self.url}
        command = self.network.within(node, sys.executable, "-B", HERE / "table_node.py", str(node), self.journal)
        with open(self.folder / f"{node}.log", "a") as log:
            self.processes[node] = subprocess.Popen(command, env=os.environ | settings, stdout=log, stderr=log)

    def kill(self, *nodes):
        for node in nodes:
            self.processes[node].kill()
            self.processes[node].wait()

    def running(self):
        return {node for node, process in self.processes.items() if process.poll() is None}

    def visits(self):
        lines = self.journal.read_text().split("\n")[:-1]
        return [(key, int(node), int(process), int(token)) for key, node, process, token in map(str.split, lines)]

    def owner(self):
        return next(node for key, node, _, _ in reversed(self.visits()) if key == "singleton")

    def rows(self):
        return self.database.sql(
            "SELECT address FROM motet.members NATURAL JOIN motet.beats WHERE beat > 4 AND NOT evicted"
        ).split()

    def until(self, what, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            assert time.monotonic() < deadline, f"waited {PATIENCE} s until {what}"
            time.sleep(0.1)

    def served(self, fault, by=NODES):
        """Waits until these nodes have served each key."""
        began, first = time.monotonic(), len(self.visits())
        self.until(
            f"all keys are served after: {fault}",
            lambda: {key for key, node, _, _ in self.visits()[first:] if node in by} == KEYS,
        )
        if fault:
            print(f"{fault}: {time.monotonic() - began:.1f} s", flush=True)

    def restore(self):
        """Starts the nodes that have ended, as a supervisor does."""

        def is_whole():
            for node in NODES - self.running():
                self.start(node)
            time.sleep(0.5)
            return len(rows := self.rows()) == len({row.rpartition(":")[0] for row in rows}) == len(NODES)

        self.network.heal()
        self.until("all are members", is_whole)
        self.served("")

    def joined_again(self, node):
        """Waits until a node that was removed has partitions again, without a restart."""

        def has_partitions():
            _, was_removed, since = (
                (self.folder / f"{node}.log").read_text()[self.read[node] :].partition("joins again")
            )
            return was_removed and "this node gets" in since

        self.network.heal()
        self.until("the node has joined again", has_partitions)
        self.read[node] = len((self.folder / f"{node}.log").read_text())
        assert node in self.running()

    def check_tokens(self):
        last = {}
        for key, _, process, token in self.visits():
            owner, highest = last.get(key, (process, 0))
            assert token >= highest + (owner != process), f"{key}: process {process} has acted after {owner}"
            last[key] = process, token


def lose_the_owner(cluster):
    network = cluster.network
    for fault, cause in {
        "kill": cluster.kill,
        "freeze": lambda node: cluster.processes[node].send_signal(signal.SIGSTOP),
        "vanished host": lambda node: network.split([node], [DATABASE, *NODES - {node}]),
        "cut off from the database": lambda node: network.split([node], [DATABASE]),
        "split": lambda node: network.split([node], NODES - {node}),
        "leave": lambda node: cluster.processes[node].terminate(),
    }.items():
        owner = cluster.owner()
        cause(owner)
        cluster.served(fault, NODES - {owner})
        cluster.processes[owner].send_signal(signal.SIGCONT)
        if fault in ("kill", "leave"):
            cluster.until("the old owner has ended", lambda owner=owner: owner not in cluster.running())
        else:
            cluster.joined_again(owner)
        cluster.restore()


def lose_all_but_one(cluster):
    survivor = min(NODES - {cluster.owner()})
    cluster.kill(*NODES - {survivor})
    cluster.served("all but one killed")
    cluster.restore()


def break_a_link(cluster):
    one, other = NODES - {cluster.owner()}
    began = time.monotonic()
    cluster.network.split([one], [other])
    cluster.until("one end of the link is removed", lambda: len(cluster.rows()) == 2)
    left = {node for node in NODES if any(f"@{cluster.network.hosts[node]}:" in row for row in cluster.rows())}
    cluster.served("", left)
    print(f"broken link: {time.monotonic() - began:.1f} s", flush=True)
    cluster.joined_again(*NODES - left)
    cluster.restore()


def stop_the_database(cluster):
    def failures(node):
        return (cluster.folder / f"{node}.log").read_text().count("singletons and partitions wait")

    before = {node: failures(node) for node in NODES}
    cluster.database.stop()
    cluster.until("each node has logged it twice", lambda: all(failures(node) >= before[node] + 2 for node in NODES))
    cluster.database.start()
    cluster.served("the database is back")
    assert cluster.running() == NODES and len(cluster.rows()) == len(NODES), "a node was removed during the outage"


def fail_over(cluster, pooler, standby):
    """The standby has missed the removal of the owner, which is only frozen."""
    primary, owner = cluster.database, cluster.owner()
    standby.catch_up(primary)
    standby.sql("ALTER SYSTEM SET primary_conninfo = ''")
    standby.sql("SELECT pg_reload_conf()")
    cluster.until("the standby is cut off", lambda: primary.sql("SELECT count(*) FROM pg_stat_replication") == "0")
    cluster.network.split([owner], NODES - {owner})
    cluster.processes[owner].send_signal(signal.SIGSTOP)
    cluster.served("", NODES - {owner})
    pooler.kill()
    primary.kill()
    cluster.until("the leases have ended", lambda: is_quiet(cluster))
    cluster.database = standby
    assert len(cluster.rows()) == len(NODES), "the standby must still have the row that was removed"
    standby.promote()
    cluster.processes[owner].send_signal(signal.SIGCONT)
    cluster.served("promotion of a standby that has lost commits", NODES - {owner})
    cluster.joined_again(owner)
    cluster.restore()


def is_quiet(cluster):
    before = len(cluster.visits())
    time.sleep(1)
    return len(cluster.visits()) == before


def run_faults(build, network):
    host = network.hosts[DATABASE]
    with (
        tempfile.TemporaryDirectory() as folder,
        Postgres(host) as primary,
        Postgres(host, standby_of=primary) as standby,
        PgBouncer(primary) as pooler,
    ):
        cluster = Cluster(build, network, pathlib.Path(folder), primary, url_of(pooler, standby))
        try:
            for node in NODES:
                cluster.start(node)
            cluster.served("start")
            cluster.restore()
            lose_the_owner(cluster)
            lose_all_but_one(cluster)
            break_a_link(cluster)
            stop_the_database(cluster)
            fail_over(cluster, pooler, standby)
            cluster.check_tokens()
        except BaseException:
            print(*(log.read_text()[-20000:] for log in sorted(cluster.folder.glob("*.log"))), sep="\n\n")
            raise
        finally:
            cluster.kill(*cluster.processes)


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    if sys.argv[2:] == ["inside"]:
        return run_faults(build, pickle.load(sys.stdin.buffer))
    assert not Network.missing(), Network.missing()
    with Network(len(NODES) + 1) as network:
        command = network.within(DATABASE, sys.executable, "-B", __file__, build, "inside")
        return subprocess.run(command, input=pickle.dumps(network), check=False).returncode


sys.exit(main())
