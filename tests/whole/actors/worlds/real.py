"""The real world: nodes are processes in Python, Java and Go, with the default timing, and `cluster.url` is SQLite.

A plan takes as long as it says, and its timing differs each time. Its seed chooses the language of each process. The
logs of the latest run of a seed stay in the build's folder, under whole/actors-SEED.
"""

import asyncio
import contextlib
import functools
import itertools
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field

from programs.puppet import SLOW, Conversation, Words
from worlds.languages import BUILD, environment_with, prepare_puppets
from worlds.network import Network, new_listener, settings_behind
from worlds.real import frozen

from actors.plan import Plan
from actors.worlds.world import World

PRELUDE = 20
LONGEST_LINE = 1 << 22  # the metrics are one line


@dataclass
class Order:
    conversation: Conversation
    is_issued: asyncio.Event = field(default_factory=asyncio.Event)  # it has ended, or has come to a command that waits
    has_ended: asyncio.Event = field(default_factory=asyncio.Event)


@dataclass
class Host:
    process: subprocess.Popen[str]
    server: asyncio.Server
    issuing: asyncio.Lock = field(default_factory=asyncio.Lock)  # keeps the tells of the driver in order


class Real(World):
    PATIENCE, JITTER = 1500, 1

    def __init__(self, plan: Plan) -> None:
        self._network, self._starts, self._numbers = Network(), itertools.count(), itertools.count()
        self._hosts: dict[int, Host] = {}
        self._orders: dict[str, Order] = {}
        self._logs = BUILD / f"whole/actors-{plan.seed}"
        shutil.rmtree(self._logs, ignore_errors=True)
        self._logs.mkdir(parents=True)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # so that the nodes end too
        with contextlib.ExitStack() as stack:
            self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="motet-whole-")))
            self._commands = prepare_puppets(self._folder)
            self._listeners = [stack.enter_context(new_listener()) for _ in plan.nodes]
            self._stack = stack.pop_all()
        # Each node has another language than its neighbors, and than it had before.
        self._languages = {
            node: itertools.islice(itertools.cycle(self._commands), (plan.seed + node) % 3, None) for node in plan.nodes
        }
        self.addresses = [f"motet.tcp://motet@127.0.0.1:{each.getsockname()[1]}" for each in self._listeners]
        self.url = f"sqlite:{self._folder}/whole.db"
        self._epoch = time.monotonic() + PRELUDE
        (self._logs / "epoch").write_text(time.strftime("%F %T\n", time.localtime(time.time() + PRELUDE)))

    def __exit__(self, *_: object) -> None:
        with self._stack:
            for host in self._hosts.values():
                host.process.kill()
                host.process.wait()

    def clock(self) -> float:
        return time.monotonic() - self._epoch

    def run(self, story: Coroutine[object, object, None]) -> None:
        async def run_beside_the_relays() -> None:
            self._group = asyncio.TaskGroup()
            async with asyncio.timeout(self.PATIENCE - 100), self._group:  # a run that counts as hung ends no node
                for node, listener in enumerate(self._listeners):
                    await self._network.relay_to_node(listener, node)
                await story

        asyncio.run(run_beside_the_relays())

    async def start(self, node: int, settings: dict[str, str], converse: Callable[[Words], Conversation]) -> None:
        number, language = next(self._starts), next(self._languages[node])
        socket = self._folder / f"{number}.sock"
        server = await asyncio.start_unix_server(
            functools.partial(self._accept, converse), socket, limit=LONGEST_LINE, backlog=1000
        )
        with open(self._logs / f"{number}-node{node}-{language}.log", "w") as log:
            process = subprocess.Popen(
                [*self._commands[language], socket],
                env=environment_with(settings | settings_behind(self._listeners[node])),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        self._network.processes[node] = process.pid
        self._hosts[node] = Host(process, server)
        if (await asyncio.to_thread(process.stdout.readline)).strip() != self.addresses[node]:
            raise RuntimeError(f"the node in {language} has not started; see {log.name}")

    def _accept(
        self, converse: Callable[[Words], Conversation], reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self._group.create_task(self._converse(converse, reader, writer))

    async def _converse(
        self, converse: Callable[[Words], Conversation], reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        async def read() -> Words | None:
            with contextlib.suppress(OSError, asyncio.IncompleteReadError):
                return (await reader.readuntil()).decode()[:-1].split("\t")
            return None

        with contextlib.closing(writer):
            if not (event := await read()):
                return
            order = self._orders.pop(event[0]) if event[1] == "order" else Order(converse(event))
            command = next(order.conversation, None)
            while command:
                writer.write("\t".join(command).encode() + b"\n")
                if command[0] in SLOW:
                    order.is_issued.set()
                try:
                    command = order.conversation.send(result) if (result := await read()) else None
                except StopIteration:
                    command = None
            order.is_issued.set()
            order.has_ended.set()

    async def perform(self, node: int, conversation: Conversation) -> None:
        host, order = self._hosts[node], Order(conversation)

        async def wait_for(event: asyncio.Event) -> None:
            while not event.is_set() and host.process.poll() is None:
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(event.wait(), 0.2)

        async with host.issuing:
            self._orders[number := str(next(self._numbers))] = order
            with contextlib.suppress(BrokenPipeError):
                print(number, file=host.process.stdin, flush=True)
            await wait_for(order.is_issued)
        await wait_for(order.has_ended)

    async def stop(self, node: int, crashes: bool) -> bool:
        host = self._hosts[node]
        host.process.send_signal(signal.SIGKILL if crashes else signal.SIGTERM)
        while host.process.poll() is None:
            await asyncio.sleep(0.01)
        host.server.close()
        return host.process.returncode in (0, 128 + signal.SIGTERM)  # the second is Java's

    def has_ended(self, node: int) -> bool:
        return self._hosts[node].process.poll() is not None

    def cut(self, node: int, others: list[int]) -> contextlib.AbstractContextManager[None]:
        return self._network.hurting("blocked", node, others)

    def freeze(self, node: int) -> contextlib.AbstractContextManager[None]:
        return frozen(self._hosts[node].process)
