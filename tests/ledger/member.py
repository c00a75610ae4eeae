"""A node of the ledger test. It sends numbered messages, and records sent and handled messages and dead letters.

As a program, it reads commands and prints its records after it has closed.
"""

import asyncio
import dataclasses
import json
import logging
import random
import re
import sys
import time
from collections import Counter, defaultdict
from typing import Any

import motet

WORKERS = 3
PARTITIONS = 10
PROMISED = 30.0  # seconds for a close
_DEAD = re.compile(r"dead letter, cause (\w+): (ledger\.\S+) ")

MOST_MEMBERS = 11  # instances in one run
BY_PROXY = ("partitions", "entities", "singleton")


def _entry_class(type: str) -> Any:
    fields = [("number", int), ("key", int), ("pause", float), ("asks", bool)]
    return motet.message(type)(dataclasses.make_dataclass("Entry", fields, namespace={"type_name": type}, frozen=True))


#: A message of such a class is direct if its actor runs on the node of its sender. A motet.Message never is.
_ENTRIES = {
    type: _entry_class(type)
    for type in (f"ledger.{number + 1}.{way}" for number in range(MOST_MEMBERS) for way in BY_PROXY)
}


@motet.message("receipt.Receipt")
class Receipt:
    number: int


class Notes:
    """The records of one instance of a node, by message type. The type contains the sender and the target."""

    def __init__(self) -> None:
        self.sent: dict[str, dict[int, float]] = defaultdict(dict)  # number -> time
        self.refused: dict[str, set[int]] = defaultdict(set)
        self.handled: dict[str, list[int]] = defaultdict(list)
        self.receipts: dict[str, list[tuple[int, int]]] = defaultdict(
            list
        )  # of its asks: the number sent, and that of the reply
        self.cut_off: dict[str, set[int]] = defaultdict(set)  # its asks that were open at the end of its close
        self.direct = 0  # its messages that were handled as the object that was sent
        self.dead: Counter[str] = Counter()
        self.causes: Counter[str] = Counter()
        self.closing: float | None = None  # the time at which it began to close
        self.left: float | None = None  # of a visitor: the time at which it had closed
        self.warnings: list[str] = []
        self.up: float | None = None  # the time at which it was up
        self.published: dict[str, float] = {}  # to all members: "sender number" -> time
        self.read: list[str] = []  # of these, from any sender
        self.changes = 0  # its additions to its counter in the map
        self.counters: dict[str, int] | None = None  # of the last node: its copy, after all others had closed

    def as_json(self) -> dict[str, Any]:
        return {
            name: {key: list(value) if isinstance(value, set) else value for key, value in part.items()}
            if isinstance(part, dict)
            else part
            for name, part in vars(self).items()
        }

    @classmethod
    def of_json(cls, parts: dict[str, Any]) -> Notes:
        notes = cls()
        vars(notes).update(parts)
        notes.sent = {type: {int(number): at for number, at in numbers.items()} for type, numbers in notes.sent.items()}
        return notes


class _DeadLetters(logging.Handler):
    def __init__(self, notes: Notes) -> None:
        super().__init__(logging.INFO)
        self._notes = notes

    def emit(self, record: logging.LogRecord) -> None:
        text = record.getMessage()
        if found := _DEAD.search(text):
            self._notes.dead[found[2]] += 1
            self._notes.causes[f"{found[1]} {found[2]}"] += 1
        elif record.levelno >= logging.WARNING:
            self._notes.warnings.append(text)


class _LastWriter(motet.Actor):
    def __init__(self, count: Any) -> None:
        self._count = count

    def post_stop(self, context: motet.Context) -> None:
        for _ in range(3):
            self._count()


class Member:
    """One instance of a node, with workers. In a cluster, it also has partitions and entities, and takes part in a
    singleton. Before it is up, it subscribes to two topics and a service. It counts each handled message in a
    replicated map."""

    def __init__(self, number: int, settings: dict[str, object], clock: Any) -> None:
        self.number = number
        self.notes = Notes()
        self._clock = clock
        self._last = 0
        self._entries: dict[int, Any] = {}  # that it has sent, by their numbers
        self._asks: list[asyncio.Task[None]] = []
        logger = logging.Logger(f"ledger-{number}", logging.INFO)
        logger.addHandler(_DeadLetters(self.notes))
        self.system = motet.System({"dead-letters.log-count": 1_000_000_000, **settings}, log=logger)
        for worker in range(WORKERS):
            self.system.spawn(self._handle, f"worker-{worker}")
        self.visitors: list[Member] = []
        self._is_member = settings.get("cluster.enabled") != "off"
        if not self._is_member:
            return
        keepers = motet.partitions(self._handle, PARTITIONS, key="key")
        self.keepers = self.system.spawn(keepers, "keepers")
        self.system.host("entities", motet.entities(self._handle, partitions=PARTITIONS), passivate_after=0.2)
        self.one = self.system.spawn(motet.singleton(self._handle), "one")
        self._map = self.system.replicated_map("map", timeout=60)
        self.system.spawn(motet.Props(_LastWriter, self._count))
        for path in f"/topics/node-{number}", "/services/ledger":
            self.system.ref(path).tell(motet.topic.Subscribe(self.system.spawn(self._handle)))
        self.system.ref("/topics/all").tell(
            motet.topic.Subscribe(self.system.spawn(lambda context, message: self.notes.read.append(message.value)))
        )

    def _count(self) -> None:
        self.notes.changes += 1
        self._map.ref.tell(motet.map.AddToCounter(str(self.number), 1))

    async def wait_up(self, timeout: float) -> None:
        await self.system.cluster.wait_up(timeout)
        self.notes.up = self._clock()

    async def read_map(self) -> None:
        self.notes.counters = dict((await self._map.data().get()).counters)

    async def _handle(self, context: motet.Context, message: Any) -> None:
        if isinstance(message, motet.map.DataUpdated):  # the reply to _count()
            return
        value = message.value if isinstance(message, motet.Message) else vars(message)
        if pause := value["pause"]:
            await asyncio.sleep(pause)
        self.notes.handled[message.type_name].append(value["number"])
        self.notes.direct += self._entries.get(value["number"]) is message
        if value["asks"]:
            context.reply(Receipt(value["number"]))
        if message.type_name.endswith(".entities") and value["number"] % 3 == 0:
            context.stop()  # its waiting messages go to the next instance
        if self._is_member:
            self._count()

    def send(self, others: dict[int, str], chance: random.Random) -> None:
        """Sends one message to a random actor of the cluster. others: addresses, by the number of the instance."""
        ways = ["actor"] if not self._is_member else ["topic", "service", "all"]
        if self.notes.up is not None:
            ways += [*BY_PROXY, "partitions", "entities", *["actor"] * 5]
        way, to = chance.choice(ways), chance.choice(sorted(others))
        self._last += 1
        if way == "all":
            self.notes.published[f"{self.number} {self._last}"] = self._clock()
            self.system.topic("all").publish(motet.Message("news.Text", f"{self.number} {self._last}"))
            return
        if way == "actor":
            target, actor = str(to), self.system.ref(f"{others[to]}/user/worker-{chance.randrange(WORKERS)}")
        elif way == "topic":
            target, actor = f"topic.{to}", self.system.topic(f"node-{to}", required=True).ref
        else:
            actors = {
                "partitions": self.keepers,
                "entities": None,  # the key chooses it
                "singleton": self.one,
                "service": self.system.service("ledger").ref,
            }
            target, actor = way, actors[way]
        type = f"ledger.{self.number}.{target}"
        pause = chance.choice([0.0, 0.0, 0.0, 0.0, 0.0, 0.001, 0.1])
        asks = way in BY_PROXY and chance.random() < 0.4
        value = {
            "number": self._last,
            "key": chance.randrange(10 if way == "entities" else 100),
            "pause": pause,
            "asks": asks,
        }
        actor = self.system.entity("entities", value["key"]) if way == "entities" else actor
        message = motet.Message(type, value)
        if way in BY_PROXY and chance.random() < 0.8:
            message = self._entries[self._last] = _ENTRIES[type](**value)
        if asks:
            self._asks.append(asyncio.create_task(self._ask(actor, message, self._last)))
            return
        self.notes.sent[type][self._last] = self._clock()
        if actor.tell(message) != motet.Code.OK:
            self.notes.refused[type].add(self._last)

    async def _ask(self, actor: motet.ActorRef, message: Any, number: int) -> None:
        if self.notes.closing is None and not self.system.closed:
            self.notes.sent[message.type_name][number] = self._clock()
            try:
                receipt = await actor.ask(message, PROMISED)
                self.notes.receipts[message.type_name].append((number, receipt.number))
            except motet.Error as error:  # the sums show what became of the message
                if isinstance(error, motet.ClosedError) and self.notes.closing is not None:
                    self.notes.cut_off[message.type_name].add(number)

    async def visit(self, others: dict[int, str], chance: random.Random) -> None:
        """Starts a node outside of the cluster that sends a few messages and closes at once."""
        settings = {"cluster.enabled": "off", "actor.threads": 1}
        visitor = Member(1000 * self.number + len(self.visitors), settings, self._clock)
        self.visitors.append(visitor)
        for _ in range(chance.randrange(1, 10)):
            visitor.send(others, chance)
        await visitor.close()
        visitor.notes.left = self._clock()

    def all_notes(self) -> dict[int, Notes]:
        """Returns its own records and those of its visitors, by number."""
        return {member.number: member.notes for member in [self, *self.visitors]}

    async def close(self) -> None:
        self.notes.closing = self._clock()
        try:
            await self.system.close(PROMISED)
        except motet.Error as error:
            # Members also send to nodes that have closed. The rules judge each message that is lost in this way.
            await self.system.close()  # a close that fails leaves the log open, and its dead letters may be under way
            if "has closed, and lost" not in error.message or not self.notes.dead:
                raise
        await asyncio.gather(*self._asks)  # none may outlast its system


async def _main() -> None:
    number, seed, settings = int(sys.argv[1]), int(sys.argv[2]), json.loads(sys.argv[3])
    chance = random.Random(f"{seed} {number}")
    member = Member(number, settings, time.monotonic)
    if not settings["cluster.seed-nodes"]:
        member.system.cluster.join(member.system.address)
    await member.wait_up(60)
    print(member.system.address, flush=True)
    others = {number: member.system.address}
    commands = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    command = asyncio.ensure_future(commands.readline())
    while True:
        member.send(others, chance)
        if chance.random() < 0.01:
            await member.visit(others, chance)
        await asyncio.wait([command], timeout=chance.random() * 0.004)
        if command.done():
            line = command.result()
            if line.strip() == b"read":
                await member.read_map()
            if line.strip() in (b"", b"read"):
                break
            others = {int(key): address for key, address in json.loads(line).items()}
            command = asyncio.ensure_future(commands.readline())
    await member.close()
    json.dump({number: notes.as_json() for number, notes in member.all_notes().items()}, sys.stdout)


if __name__ == "__main__":
    asyncio.run(_main())
