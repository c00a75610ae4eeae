"""A cluster of `motet node` processes, each on its own host (network.py), and the events that they report."""

import contextlib
import json
import pathlib
import selectors
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cli"))

from nodes import node_command, stop  # noqa: E402

PORT = 25520
PATIENCE = 120  # seconds until a test gives up an expected event


class Node:
    """One process of a node, and the state of the cluster according to its events."""

    def __init__(self, cluster, number, began):
        self.number, self.began = number, began
        self.uid = None
        self.members = {}  # (uid, status) by address
        self.unreachable = set()
        self.buffer = b""
        host = cluster.network.hosts[number]
        self.address = cluster.addresses[number]
        settings = {
            "remote.host": host,
            "remote.port": PORT,
            "remote.curve.enabled": "off",
            "cluster.seed-nodes": ",".join(cluster.addresses[:2]),
            "log.level": "error",
            **cluster.settings,
        }
        self.socket = str(cluster.folder / f"{number}.socket")
        self.process = subprocess.Popen(
            cluster.network.within(number, *node_command(cluster.motet, self.socket, settings, "--json", "--events")),
            stdout=subprocess.PIPE,
        )

    def take(self, event):
        name, body = event["event"].removeprefix("motet.cluster."), event["body"]
        if name == "State":
            self.members = {member["address"]: (member["uid"], member["status"]) for member in body["members"]}
            self.unreachable = set(body["unreachable"])
        elif name == "MemberRemoved":
            self.members.pop(body["address"], None)
            self.unreachable.discard(body["address"])
        elif name == "MemberUnreachable":
            self.unreachable.add(body["address"])
        elif name == "MemberReachable":
            self.unreachable.discard(body["address"])
        elif name.startswith("Member"):
            self.members[body["address"]] = (body["uid"], body["status"])


class Cluster:
    """Nodes by the number of their host. Conditions hold from the time at which the last node reported them."""

    def __init__(self, motet, network, settings=None):
        self.motet, self.network, self.settings = motet, network, settings or {}
        self.addresses = [f"motet.tcp://motet@{host}:{PORT}" for host in network.hosts]
        self.nodes = {}
        self.ended = {}  # exit codes of nodes that have ended by themselves, by number
        self.suspected = []  # (time, number of the reporting node, address) for each MemberUnreachable
        self.selector = selectors.DefaultSelector()

    def __enter__(self):
        self.scratch = tempfile.TemporaryDirectory(prefix="motet-cluster-")
        self.folder = pathlib.Path(self.scratch.name)
        return self

    def __exit__(self, *_):
        for number in list(self.nodes):
            self.kill(number)
        self.selector.close()
        self.scratch.cleanup()

    def start(self, *numbers):
        """Starts nodes. Returns the time at which the first one started."""
        began = time.time()
        for number in numbers:
            self.ended.pop(number, None)
            node = self.nodes[number] = Node(self, number, time.time())
            self.selector.register(node.process.stdout, selectors.EVENT_READ, node)
        return began

    def form(self, numbers):
        """Forms a cluster of these nodes. Returns how long that took."""
        began = self.start(*numbers)
        return self.wait("all are up", lambda: self.all_up(numbers)) - began

    def send_signal(self, number, which):
        self.nodes[number].process.send_signal(which)
        return time.time()

    def kill(self, number):
        when = time.time()
        self.nodes[number].process.kill()
        self._forget(self.nodes[number])
        return when

    def _forget(self, node):
        self.selector.unregister(node.process.stdout)
        node.process.stdout.close()
        del self.nodes[node.number]
        return node.process.wait(PATIENCE)

    def watch(self, seconds):
        """Reads the events of the nodes until one has reported some, or the time has passed. Returns the time of the
        last event, or None."""
        last = None
        for key, _ in self.selector.select(seconds):
            node = key.data
            data = node.process.stdout.read1(1 << 20)
            if not data:
                self.ended[node.number] = self._forget(node)
                last = max(last or 0, time.time())
                continue
            *lines, node.buffer = (node.buffer + data).split(b"\n")
            for line in filter(None, lines):
                event = json.loads(line)
                if "error" in event:
                    continue  # the reason why the cluster has ended the node; its exit code contains it too
                if "event" not in event:
                    assert "uid" in event, event
                    node.uid = int(event["uid"])
                    continue
                node.take(event)
                last = max(last or 0, event["time"])
                if event["event"] == "motet.cluster.MemberUnreachable":
                    self.suspected.append((event["time"], node.number, event["body"]["address"]))
        return last

    def wait(self, what, condition, patience=PATIENCE):
        """Returns the time of the event that made the condition true."""
        deadline, last = time.monotonic() + patience, time.time()
        while not condition():
            assert time.monotonic() < deadline, f"never happened: {what}\n{self.picture()}"
            last = self.watch(1) or last
        return last

    def run_for(self, seconds):
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            self.watch(left)

    def all_up(self, numbers):
        """Whether each of these nodes sees exactly the current instances of these nodes, all up and reachable."""
        if not all(number in self.nodes for number in numbers):
            return False
        nodes = [self.nodes[number] for number in numbers]
        wanted = {node.address: (node.uid, "up") for node in nodes}
        return all(node.members == wanted and not node.unreachable for node in nodes)

    def all_miss(self, missed, numbers):
        missed = {self.addresses[number] for number in missed}
        return all(self.nodes[number].unreachable == missed for number in numbers)

    def any_decided(self, numbers, size):
        """Whether one of these nodes has ended, or knows that one of the members is down or removed. size: the number
        of members."""

        def decided(node):
            return len(node.members) < size or any(status == "down" for _, status in node.members.values())

        return any(number in self.ended or decided(self.nodes[number]) for number in numbers)

    def others_suspected(self, *numbers):
        """Returns the other nodes that were reported as unreachable."""
        addresses = {self.addresses[number] for number in numbers}
        return [suspicion for suspicion in self.suspected if suspicion[2] not in addresses]

    def picture(self):
        def view(node):
            others = {address: status for address, (_, status) in node.members.items() if status != "up"}
            return f"{len(node.members)} members, not up {others}, unreachable {sorted(node.unreachable)}"

        lines = [f"{number}: {view(node)}" for number, node in list(self.nodes.items())[:10]]
        return "\n".join([*lines, f"ended: {self.ended}"])

    # Actions on a cluster, for tests and measurements. Each returns the time of the action.

    def leave(self, number):
        return self.send_signal(number, signal.SIGTERM)

    def restart(self, number):
        """Kills a node and starts it at once at the same port."""
        when = self.kill(number)
        self.start(number)
        return when

    def restart_in_turn(self, numbers):
        """Restarts the nodes in turn: each leaves and starts again. The next one follows when all see all others.
        Returns how long that took."""
        everybody = list(self.nodes)
        began = time.time()
        for number in numbers:
            self.leave(number)
            self.wait(f"{number} has left", lambda number=number: number in self.ended)
            assert self.ended[number] == 0, self.ended
            self.start(number)
            last = self.wait(f"{number} is back", lambda: self.all_up(everybody))
        return last - began

    def stop_for(self, number, seconds):
        stop(self.nodes[number].process)
        self.run_for(seconds)
        return self.send_signal(number, signal.SIGCONT)

    def begin(self, program, number, *settings):
        """Starts a program (node.c) on a host without a node."""
        return Program(
            self.network.within(
                number,
                program,
                self.network.hosts[number],
                str(PORT),
                "system.name",
                "motet",
                "cluster.enabled",
                "on",
                *settings,
            )
        )

    @contextlib.contextmanager
    def programs(self, program, numbers, *settings):
        """Starts programs that are further members. Returns them by the number of their host."""
        settings = ("cluster.seed-nodes", self.addresses[0], *settings)
        programs = {}
        try:
            for number in numbers:
                programs[number] = self.begin(program, number, *settings)
            for program in programs.values():
                assert program.read() == "ready"
            addresses = {self.addresses[number] for number in (*self.nodes, *numbers)}
            self.wait(
                "all are up",
                lambda: all(
                    set(node.members) == addresses and {status for _, status in node.members.values()} == {"up"}
                    for node in self.nodes.values()
                ),
            )
            yield programs
        finally:
            for program in programs.values():
                program.kill()

    def exchange_large(self, program, first, second, seconds):
        """Two further members send each other messages of 4 MB continuously. Returns the counters of both."""
        with self.programs(program, (first, second)) as senders:
            for number, other in (first, second), (second, first):
                senders[number].tell(f"send {self.addresses[other]}/user/sink 100000 3000 4000000")
            self.run_for(seconds)
            return [sender.stats() for sender in senders.values()]


class Program:
    """A process of node.c."""

    def __init__(self, command):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def read(self):
        return self.process.stdout.readline().strip()

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        return self.read()

    def stats(self):
        return json.loads(self.tell("stats"))

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()
