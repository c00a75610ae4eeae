"""Porcupine checks durable entities from outside: linearizable_test.py BUILD_FOLDER faults|fence

Three members (linearizable_node.py) run in network namespaces. A fourth one has this test and PostgreSQL. The test
records when each operation was called, when it returned, and what it found. Porcupine then searches, for each key, an
order of the operations that explains all replies.

faults  Concurrent callers use all members, through kills, freezes, splits and a failover. An order must exist.
fence   A commit reaches the database after its key has moved. An order must exist with the fence, and none without it.

The histories stay in BUILD_FOLDER/tests/multinode/linearizable, with a picture of each that has not passed.
"""

import asyncio
import collections
import contextlib
import itertools
import json
import os
import pathlib
import pickle
import random
import signal
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv[1]).resolve()
FOLDER = BUILD / "tests/multinode/linearizable"
sys.path.insert(1, str(HERE.parent / "durable"))

from network import Network  # noqa: E402
from postgres import Postgres, remove_fence, state_and_parent, url_of  # noqa: E402

NODES = {0, 1, 2}
DATABASE = 3
KINDS = {"register": ["read", "write", "compare-and-set"], "list": ["read", "append"]}
WAYS = ["plain", "keyed"]  # a keyed call has an idempotency key
PACE = 0.25  # seconds between the operations of a caller
LEASE = 3  # seconds, as by default with cluster.url
TIMEOUT = 3  # seconds for a call. A takeover lasts longer, so some outcomes remain unknown
ENOUGH = 5  # replies that each caller must get before a fault, during it, and after it
PATIENCE = 120  # seconds for each wait


async def until(what, condition):
    """The condition may be a coroutine function."""
    deadline = time.monotonic() + PATIENCE
    while not (await result if asyncio.iscoroutine(result := condition()) else result):
        assert time.monotonic() < deadline, f"waited {PATIENCE} s until {what}"
        await asyncio.sleep(0.1)


class Cluster:
    """The processes of the members."""

    def __init__(self, network, **settings):
        self.network, self.environment = network, os.environ | settings | {"PYTHONPATH": str(BUILD / "python")}
        self.processes, self.readers, self.answers, self.numbers = {}, [], {}, itertools.count()

    async def __aenter__(self):
        for log in FOLDER.glob("*.log"):
            log.unlink()
        return self

    async def __aexit__(self, failure, *_):
        await self.kill(*self.running())
        if failure:
            print(*(log.read_text()[-20000:] for log in sorted(FOLDER.glob("*.log"))), sep="\n\n")

    def running(self):
        return {node for node, process in self.processes.items() if process.returncode is None}

    def frozen(self):
        return {node for node in self.running() if state_and_parent(self.processes[node].pid)[0] == "T"}

    async def start(self, node):
        async def read(lines):
            async for line in lines:
                number, outcome = json.loads(line)
                self.answers.pop(number).put_nowait(outcome)

        command = self.network.within(node, sys.executable, "-B", HERE / "linearizable_node.py", str(node))
        with open(FOLDER / f"{node}.log", "a") as log:
            self.processes[node] = await asyncio.create_subprocess_exec(
                *command, env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )
        self.readers.append(asyncio.create_task(read(self.processes[node].stdout)))

    async def kill(self, *nodes):
        for node in nodes:
            self.processes[node].kill()
        for node in nodes:
            assert await self.processes[node].wait() == -signal.SIGKILL

    async def request(self, node, request, timeout=TIMEOUT):
        if node not in self.running():
            return {"error": "NOT_SENT"}
        number = next(self.numbers)
        answer = self.answers[number] = asyncio.Queue()
        self.processes[node].stdin.write(json.dumps([number, request]).encode() + b"\n")
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                return await answer.get()
        return {"error": "TIMEOUT"}

    async def consists_of(self, nodes):
        async def all_agree():
            answers = [await self.request(node, "members") for node in nodes]
            return all(answer.get("statuses") == ["up"] * len(nodes) for answer in answers)

        await until(f"the members are {nodes}", all_agree)

    async def restore(self):
        """Ends all faults, and waits until all are ready. Only a member that the test has killed may need a start."""
        await asyncio.to_thread(self.network.heal)
        for node in self.frozen():
            self.processes[node].send_signal(signal.SIGCONT)
        for node in NODES - self.running():
            assert node not in self.processes or self.processes[node].returncode == -signal.SIGKILL, f"{node} has ended"
            await self.start(node)
        await self.consists_of(NODES)

        async def all_are_ready():
            return all([(await self.request(node, "members")).keys() == {"statuses"} for node in NODES])

        await until("all members are ready", all_are_ready)

    async def restart(self):
        """Afterwards no state is left in memory, so reads show what the database has."""
        await self.kill(*NODES)
        await self.restore()


class History:
    """Makes operations, and records them. One without a `return` has an unknown outcome."""

    def __init__(self, cluster):
        self.cluster, self.operations, self.numbers = cluster, [], itertools.count()

    async def perform(self, node, key, kind, way, value=None, expected=(), freezes=False, timeout=TIMEOUT):
        """Each value is unique, so it is also the idempotency key. Only a plain call can end without a reply."""
        operation = {"key": key, "kind": kind, "way": way, "value": value or str(next(self.numbers))}
        operation |= {"expected": expected, "freezes": freezes, "timeout": timeout}
        operation |= {"node": node, "call": time.monotonic_ns()}
        self.operations.append(operation)
        outcome = await self.cluster.request(node, operation, timeout)
        if way == "keyed" and "error" in outcome:
            outcome = await self.repeat(operation, node + 1)
        operation |= outcome
        if "found" in outcome:
            operation["return"] = time.monotonic_ns()
        return operation

    async def repeat(self, call, first):
        """Sends a keyed call again through each member in turn, until it has a reply."""

        async def has_reply():
            outcomes.append(await self.cluster.request((first + len(outcomes)) % len(NODES), call))
            return "found" in outcomes[-1]

        outcomes = []
        await until(f"{call} has a reply", has_reply)
        return outcomes[-1] | {"repeats": len(outcomes)}

    def replies(self, key, since=0):
        return [each for each in self.operations if each["key"] == key and "return" in each and each["call"] > since]

    def verdict(self, name):
        def counts(each):
            """An open read constrains nothing. A refused call is left out too, so any effect of it is illegal."""
            return "return" in each or (each["kind"] != "read" and each.get("error") not in ("NOT_SENT", "NOT_STORED"))

        operations = list(filter(counts, self.operations))
        file, began = FOLDER / f"{name}.json", time.monotonic()
        file.write_text("[\n" + ",\n".join(map(json.dumps, operations)) + "\n]\n")
        file.with_suffix(".html").unlink(missing_ok=True)
        verdict = subprocess.check_output([FOLDER / "porcupine", file, file.with_suffix(".html")], text=True).strip()
        print(
            f"{file}: {verdict} after {time.monotonic() - began:.1f} s. Of {len(operations)} operations,",
            f"{sum('return' not in each for each in operations)} are open,",
            f"and {sum('repeats' in each for each in operations)} had to be repeated.",
            f"Left out: {dict(collections.Counter(each.get('error') for each in self.operations if not counts(each)))}",
        )
        return verdict


class Round:
    """One fault, with a caller for each member and key.

    Each open operation doubles the search, or worse. So each round has new keys, and a key collects only a few."""

    def __init__(self, history, name):
        self.history, self.cluster, self.is_over = history, history.cluster, False
        self.keys = [f"{sort} {number} of {name}" for sort in KINDS for number in range(2)]

    async def run(self, fault):
        async with asyncio.TaskGroup() as self.tasks:
            for node, key in itertools.product(NODES, self.keys):
                self.tasks.create_task(self.keep_calling(node, key))
            await self.progress(NODES)
            await fault(self)
            await self.cluster.restore()
            await self.progress(NODES)
            self.is_over = True

    async def keep_calling(self, node, key):
        while not self.is_over:
            await asyncio.sleep(PACE - time.monotonic() % PACE)  # all start together, so that their operations overlap
            replies = self.history.replies(key)
            keyed = [each for each in replies if each["way"] == "keyed"]
            if keyed and random.random() < 0.1:
                first = random.choice(keyed)
                again = await self.history.repeat(first, node)
                assert (again["found"], again["owner"]) == (first["found"], first["owner"]), (first, again)
            else:
                kind = random.choice(KINDS[key.split()[0]])
                expected = replies[-1]["found"] if replies and kind == "compare-and-set" else []
                await self.history.perform(node, key, kind, random.choice(WAYS), expected=expected)

    async def progress(self, nodes, enough=ENOUGH):
        """Waits until each caller on these members has got enough replies from owners among them."""

        def is_enough(key):
            counts = collections.Counter(e["node"] for e in self.history.replies(key, began) if e["owner"] in nodes)
            return all(counts[node] >= enough for node in nodes)

        began = time.monotonic_ns()
        await until(f"the members {nodes} serve all keys", lambda: all(map(is_enough, self.keys)))

    def owner(self):
        return self.history.replies(self.keys[0])[-1]["owner"]

    async def go_on_without(self, node):
        """The removal proves that the fault has happened, and that it has outlasted the lease."""
        await self.cluster.consists_of(NODES - {node})
        await self.progress(NODES - {node})

    async def kill(self):
        await self.cluster.kill(owner := self.owner())
        await self.go_on_without(owner)

    async def freeze(self):
        self.cluster.processes[self.owner()].send_signal(signal.SIGSTOP)
        await self.outlast_freeze()

    async def freeze_in_method(self):
        """The method has read its fields, and changes them only after another member has."""
        self.tasks.create_task(
            self.history.perform(self.owner(), self.keys[0], "write", "plain", freezes=True, timeout=15)
        )
        await self.outlast_freeze()

    async def outlast_freeze(self):
        await until("a member is frozen", self.cluster.frozen)
        (node,) = self.cluster.frozen()
        await self.go_on_without(node)
        for key in self.keys:  # these wait in the pipe, so the member gets them while it still has its outdated states
            self.tasks.create_task(self.history.perform(node, key, "read", "plain"))

    async def split_from_members(self):
        await asyncio.to_thread(self.cluster.network.split, [owner := self.owner()], NODES - {owner})
        await self.go_on_without(owner)

    async def split_from_database(self):
        await asyncio.to_thread(self.cluster.network.split, [owner := self.owner()], [DATABASE])
        await self.go_on_without(owner)


async def faults(network):
    async def failover(round):
        await asyncio.to_thread(primary.kill)
        await asyncio.to_thread(standby.promote)
        await round.progress(NODES, LEASE / PACE)  # the leases of the old primary could serve fewer replies

    host = network.hosts[DATABASE]
    with Postgres(host) as primary, Postgres(host, standby_of=primary) as standby:
        primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
        primary.sql("SELECT pg_reload_conf()")
        await until("commits wait", lambda: primary.sql("SELECT sync_state FROM pg_stat_replication") == "sync")
        async with Cluster(network, MOTET_CLUSTER__URL=url_of(primary, standby)) as cluster:
            history = History(cluster)
            try:
                await cluster.restore()
                for fault in (
                    Round.kill,
                    Round.freeze,
                    Round.split_from_members,
                    failover,
                    Round.freeze_in_method,
                    Round.split_from_database,
                ):
                    began = time.monotonic()
                    await Round(history, fault.__name__).run(fault)
                    print(f"{fault.__name__}: {time.monotonic() - began:.1f} s", flush=True)
                await cluster.restart()
                keys = {each["key"] for each in history.operations}
                await asyncio.gather(*(history.perform(0, key, "read", "keyed") for key in keys))
            finally:
                verdict = history.verdict("faults")  # also after a failure, which an illegal history may explain
            assert verdict == "Ok"
            assert any("return" not in each for each in history.operations), "no fault has interrupted an operation"


class SlowLink:
    """A way to the database that delays the request with a certain word, as a congested network or a pooler can."""

    def __init__(self, database):
        self.database, self.word = database, None

    async def open(self):
        self.server = await asyncio.start_server(self.connect, self.database.host)
        return self.database.url.replace(f":{self.database.port}/", f":{self.server.sockets[0].getsockname()[1]}/")

    def delay(self, word):
        """Returns a future of two things: the sender's address, and a coroutine function that delivers the request."""
        self.word, self.caught = word.encode(), asyncio.Future()
        return self.caught

    async def connect(self, requests, client):
        async def pass_answers():
            with contextlib.suppress(ConnectionError):
                while data := await answers.read(1 << 16):
                    client.write(data)

        async def deliver():
            """The database ends a session only after its last request, so the end shows that this one has run."""
            server.write(data)
            server.write_eof()
            await passing

        answers, server = await asyncio.open_connection(self.database.host, self.database.port)
        passing = asyncio.create_task(pass_answers())
        with contextlib.suppress(ConnectionError):
            while data := await requests.read(1 << 16):
                if self.word and self.word in data:
                    self.word = None
                    return self.caught.set_result((client.get_extra_info("peername")[0], deliver))
                server.write(data)
        server.close()
        client.close()


async def late_commit(cluster, link, key):
    """Returns the verdict, and the final list. Each step waits for the one before, so no race decides them."""
    history = History(cluster)
    await history.perform(0, key, "append", "keyed", f"{key}:first")

    caught = link.delay(f"{key}:late")
    late = asyncio.create_task(history.perform(0, key, "append", "plain", f"{key}:late", timeout=PATIENCE))
    address, deliver = await asyncio.wait_for(caught, PATIENCE)
    owner = cluster.network.hosts.index(address)
    cluster.processes[owner].send_signal(signal.SIGSTOP)

    await cluster.consists_of(others := NODES - {owner})
    await history.perform(min(others), key, "append", "keyed", f"{key}:confirmed")
    await asyncio.wait_for(deliver(), PATIENCE)

    await cluster.restart()
    late.cancel()
    read = await history.perform(0, key, "read", "keyed", f"{key}:read")
    return history.verdict(key), [word.partition(":")[2] for word in read["found"]]


async def fence(network):
    with Postgres(network.hosts[DATABASE]) as database:
        link = SlowLink(database)
        async with Cluster(network, MOTET_CLUSTER__URL=database.url, MOTET_STORE__URL=await link.open()) as cluster:
            await cluster.restore()
            outcome = await late_commit(cluster, link, "fenced")
            assert outcome == ("Ok", ["first", "confirmed"]), outcome
            await asyncio.to_thread(remove_fence, database)
            outcome = await late_commit(cluster, link, "unfenced")
            assert outcome == ("Illegal", ["first", "late"]), outcome


def main():
    test = {"faults": faults, "fence": fence}[sys.argv[2]]
    if sys.argv[3:] == ["inside"]:
        return asyncio.run(test(pickle.load(sys.stdin.buffer)))
    assert not Network.missing(), Network.missing()
    # The namespaces do not reach the modules of Go, so the checker is built outside.
    subprocess.run(["go", "build", "-o", FOLDER / "porcupine"], cwd=HERE / "porcupine", check=True)
    with Network(len(NODES) + 1) as network:
        command = network.within(DATABASE, sys.executable, "-B", __file__, BUILD, sys.argv[2], "inside")
        return subprocess.run(command, input=pickle.dumps(network), check=False).returncode


sys.exit(main())
