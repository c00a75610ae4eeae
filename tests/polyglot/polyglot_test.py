"""Every ordered pair of the five languages uses tell, ask and watch. In each language, a supervisor handles a failure.

  polyglot_test.py BUILD_FOLDER

Each language has a peer (tests/polyglot/<language>): a node with the actor /user/peer. When this actor gets peer.Run
{target}, it does these steps:

- sends a message to the target and checks the echo
- asks the target and checks the reply
- makes the target spawn a child, watches the child and has it stopped
- replies with peer.Report {ok, error}

The actor subscribes to /topics/peers. It passes the ticket of a peer.Finish to /system/tickets of its node.
The node also registers this kind of actor as "peer.Peer". This driver is a sixth node.
"""

import asyncio
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, f"{sys.argv[1]}/python")

from process import Process  # noqa: E402

import motet  # noqa: E402
from motet.testkit import await_until  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
PATIENCE = 60
SETTINGS = {
    "system.name": "Polyglot",
    "remote.host": "127.0.0.1",
    "remote.port": "0",
    "cluster.seed-contact-timeout": "1s",
}
PEERS = {
    "c": ([BUILD / "tests/polyglot/peer_c"], {}),
    "cpp": ([BUILD / "tests/polyglot/peer_cpp"], {}),
    "python": (
        ["python3", ROOT / "tests/polyglot/python/peer.py"],
        {"PYTHONPATH": str(BUILD / "python"), "PYTHONDONTWRITEBYTECODE": "1"},
    ),
    "java": ([BUILD / "java/bin/peer"], {}),
    "go": ([BUILD / "tests/polyglot/peer_go"], {}),
}


@motet.message("peer.Run")
class Run:
    target: motet.ActorRef


@motet.message("peer.Report")
class Report:
    ok: bool
    error: str


@motet.message("peer.Echo")
class Echo:
    value: object


@motet.message("peer.Fail")
class Fail:
    pass


@motet.message("peer.Spawn")
class Spawn:
    pass


@motet.message("peer.Spawned")
class Spawned:
    ref: motet.ActorRef


@motet.message("peer.Stop")
class Stop:
    pass


@motet.message("peer.Finish")
class Finish:
    ticket: str


@motet.message("peer.Written")
class Written:
    by: str


class Polyglot(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        folder = ROOT / "tests/polyglot/go"
        # Go's build cache notices another build folder only by CGO_LDFLAGS.
        environment = {"PKG_CONFIG_PATH": str(BUILD / "pkgconfig"), "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
        build = ["go", "build", "-o", PEERS["go"][0][0], "."]
        subprocess.run(build, cwd=folder, env=os.environ | environment, check=True)

    def start(self, name, command, environment, seed):
        settings = {**SETTINGS, **({"cluster.seed-nodes": seed} if seed else {})}
        variables = {
            "MOTET_" + key.upper().replace(".", "__").replace("-", "_"): text for key, text in settings.items()
        }
        process = Process(name, command, {**environment, **variables}, self.folder)
        self.addCleanup(process.stop)
        return process

    async def asyncSetUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="motet-polyglot-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        seed = self.start("seed", [BUILD / "examples/c/seed"], {}, None).ready(PATIENCE)
        self.processes = {name: self.start(name, *peer, seed) for name, peer in PEERS.items()}
        addresses = {name: process.ready(PATIENCE) for name, process in self.processes.items()}
        self.system = motet.System({**SETTINGS, "cluster.seed-nodes": seed})
        self.addAsyncCleanup(self.system.close)
        await self.system.cluster.wait_up(PATIENCE)
        self.peers = {name: self.system.ref(f"{address}/user/peer") for name, address in addresses.items()}

    async def test_every_ordered_pair_tells_asks_and_watches(self):
        for asking, peer in self.peers.items():
            for asked, target in self.peers.items():
                with self.subTest(f"{asking} to {asked}"):
                    report = await peer.ask(Run(target), timeout=PATIENCE)
                    self.assertEqual((report.ok, report.error), (True, ""))

    async def test_all_pairs_at_once(self):
        """Runs every peer against its successor, in parallel."""
        names = list(self.peers)
        runs = [self.peers[name].ask(Run(self.peers[names[i - 1]]), timeout=PATIENCE) for i, name in enumerate(names)]
        self.assertEqual([report.error for report in await asyncio.gather(*runs)], [""] * len(names))

    async def test_a_failing_handler_is_supervised_and_its_text_crosses_the_wire(self):
        for name, peer in self.peers.items():
            with self.subTest(name):
                with self.assertRaises(motet.Error) as raised:
                    await peer.ask(Fail(), timeout=PATIENCE)
                self.assertIn(f"boom-{name}", str(raised.exception))
                echo = await peer.ask(Echo("still here"), timeout=PATIENCE)
                self.assertEqual(echo.value, "still here")

    async def test_an_ask_ends_with_its_reason_in_every_language(self):
        """The tests of each language cover the other cases, with the actor in the same or another system."""
        unhandled = motet.Message("peer.Unknown", 1)
        unfit = motet.Message("peer.Run", "no record")
        for name, peer in self.peers.items():
            child = (await peer.ask(Spawn(), timeout=PATIENCE)).ref
            for question, code in (
                (unhandled, "UNHANDLED"),
                (unfit, "TYPE_MISMATCH"),
                (Stop(), "STOPPED"),
                (Echo(1), "STOPPED"),
            ):
                if question is unfit and name == "c":  # a program in C decodes the payload itself
                    continue
                with self.subTest(f"{name}: {question}"):
                    with self.assertRaises(motet.Error) as raised:
                        await child.ask(question, timeout=PATIENCE)
                    self.assertIs(raised.exception.code, motet.Code[code], raised.exception)

    async def test_what_each_has_put_into_a_replicated_map_is_on_all(self):
        """The replica of each node informs the driver."""
        for name, peer in self.peers.items():
            board = self.system.replicated_map(
                self.system.ref(peer.path.partition("/user")[0] + "/user/board"), timeout=PATIENCE
            )
            with self.subTest(name):
                changes, entries = board.changes("languages/"), {}
                while len(entries) < len(self.peers):  # both replicas may have started before they knew of each other
                    entry = await asyncio.wait_for(anext(changes), PATIENCE)
                    entries[entry.key] = entry.value
                self.assertEqual(entries, {f"languages/{writer}": Written(writer) for writer in self.peers})

    async def test_what_each_has_added_to_a_counter_counts_once_on_all(self):
        """Each language adds one digit of the sum."""
        for name, peer in self.peers.items():
            board = self.system.replicated_map(
                self.system.ref(peer.path.partition("/user")[0] + "/user/board"), timeout=PATIENCE
            )

            async def has_the_sum(board=board):
                self.assertEqual(await board.counter("sum").get(), 54321)
                return True

            with self.subTest(name):
                await await_until(has_the_sum, PATIENCE)

    async def test_an_actor_is_created_by_the_name_of_its_type_in_every_language(self):
        for name, peer in self.peers.items():
            with self.subTest(name):
                address = peer.path.partition("/user")[0]
                props = motet.Props.of_type("peer.Peer").on_node(address)
                created = self.system.spawn(props.supervised(directive=motet.Directive.RESUME))
                with self.assertRaises(motet.Error) as raised:
                    await created.ask(Fail(), timeout=PATIENCE)
                self.assertIn(f"boom-{name}", str(raised.exception))
                echo = await created.ask(Echo("made there"), timeout=PATIENCE)
                self.assertEqual(echo.value, "made there")

    async def test_a_published_message_reaches_all_languages(self):
        topic, echoes = self.system.topic("peers"), asyncio.Queue()
        listings = topic.changes()
        while len(await asyncio.wait_for(anext(listings), PATIENCE)) < len(self.peers):
            pass
        publisher = self.system.spawn(
            lambda context, echo: echoes.put_nowait((context.sender.path.partition("#")[0], echo))
        )
        topic.ref.tell(Echo("to all"), sender=publisher)
        replies = [await asyncio.wait_for(echoes.get(), PATIENCE) for _ in self.peers]
        self.assertCountEqual(replies, [(peer.path, Echo("to all")) for peer in self.peers.values()])

    async def test_a_span_is_finished_once_in_every_language(self):
        for name, peer in self.peers.items():
            with self.subTest(name):
                with self.system.span("ship") as span:
                    ticket = span.hand_off()
                finished = await peer.ask(Finish(ticket), timeout=PATIENCE)
                self.assertEqual((type(finished), finished.orphaned), (motet.ticket.SpanFinished, False))
                with self.assertRaises(motet.Error) as raised:
                    await self.system.ref("/system/tickets").ask(motet.ticket.FinishSpan(ticket), timeout=PATIENCE)
                self.assertIs(raised.exception.code, motet.Code.INVALID_STATE, raised.exception)
                self.assertIn(peer.path.partition("/user")[0], str(raised.exception))


if __name__ == "__main__":
    unittest.main()
