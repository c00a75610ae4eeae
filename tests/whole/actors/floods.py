"""The senders of floods, and their slow receivers. Unlike the puppets, they use Motet directly, and only in the kit."""

import asyncio
import contextlib

from programs.puppet import Scripted

import motet
from actors.history import Arrival, Tell
from actors.plan import FOR_EVER, ON_A_HOST, Flood
from actors.stage import ITEMS, Stage, trace_of
from motet import routing

FULL = ("MAILBOX_FULL", "QUEUE_FULL")
#: Of a pool on one node.
ROUTEES = 2


@motet.message("whole.Item")
class Item:
    number: int
    load: str


class Receivers:
    """What all receivers of one life do."""

    def __init__(self, stage: Stage, life: int) -> None:
        self.stage, self.life = stage, life

    def is_alive(self) -> bool:
        """In the kit, a coroutine can outlive its process."""
        return self.stage.now() <= self.stage.history.lives[self.life].end

    def note(self, item: int, receiver: str, count: int) -> Arrival:
        arrival = Arrival(item, receiver, self.life, self.stage.now(), count)
        if self.is_alive():
            self.stage.history.arrivals.append(arrival)
        return arrival

    async def handle(self, item: int, receiver: str, count: int = 0) -> None:
        arrival = self.note(item, receiver, count)
        flood = self.stage.plan.floods[self.stage.history.tells[item - 1].flood]
        await asyncio.sleep(flood.takes)
        if self.is_alive():
            arrival.end = self.stage.now()
        if flood.fails_every and item % flood.fails_every == 0:
            arrival.has_failed = True
            raise Scripted

    async def as_actor(self, context: motet.Context, item: Item) -> None:
        await self.handle(item.number, self.stage.name(context.self.path))

    async def as_singleton(self, context: motet.Context, item: Item) -> None:
        await self.handle(item.number, "singleton")


class Tally(motet.Entity, name="tallies", durable=False, partitions=4):
    count: int = 0

    def __init__(self, receivers: Receivers) -> None:
        self._receivers = receivers

    def pre_start(self) -> None:
        arrival = self._receivers.note(0, f"entity {self.context.key}", self.count)
        arrival.end = arrival.begin

    async def take(self, number: int, load: str) -> None:
        self.count += 1
        await self._receivers.handle(number, f"entity {self.context.key}", self.count - 1)


class Floods:
    def __init__(self, stage: Stage) -> None:
        self.stage, self.history = stage, stage.history
        self.kinds = {each.to for each in stage.plan.floods.values()}
        self.systems: dict[int, motet.System] = {}  # by life
        self.spawned: dict[tuple[int, str], motet.ActorRef] = {}  # by life and kind

    async def open(self, system: motet.System, life: int) -> None:
        """Gives a new member the receivers that the plan needs."""
        self.systems[life], receivers = system, Receivers(self.stage, life)
        actor = motet.Props(receivers.as_actor)
        recipes = {
            "actor": actor,
            "pool": motet.pool(actor, routing.RoundRobin(), ROUTEES),
            "balancing pool": motet.pool(actor, routing.Balancing(), ROUTEES),
            "service": actor,
            "singleton": motet.singleton(receivers.as_singleton),
        }
        for kind, props in recipes.items():
            if kind in self.kinds:
                self.spawned[life, kind] = system.spawn(props, f"slow-{kind.replace(' ', '-')}")
        if self.kinds & {"child", "spread pool"}:
            system.register_actor("whole.Slow", actor)
        if "entity" in self.kinds:
            system.host(motet.Props(Tally, receivers))
        if "service" in self.kinds:
            with contextlib.suppress(motet.ClosedError, motet.TimeoutError):  # a node can be cut off for longer
                await system.service("slow").add(self.spawned[life, "service"])

    def reference(self, flood: Flood, life: int, host: int) -> motet.ActorRef | Tally:
        system, remote = self.systems[life], motet.Props.of_type("whole.Slow")
        match flood.to:
            case "child":
                return system.spawn(remote.on_node(self.systems[host].address), f"slow-{flood.id}")
            case "spread pool":
                pool = motet.pool(remote, routing.RoundRobin(), self.stage.plan.options.nodes)
                return system.spawn(pool.across_cluster(), f"slow-{flood.id}")
            case "service":
                return system.service("slow").ref
            case "singleton":
                return self.spawned[life, flood.to]
            case "entity":
                return system.entity(Tally, flood.key)
        return system.ref(self.spawned[host, flood.to].path)

    async def send(self, flood: Flood, life: int | None, host: int | None) -> None:
        """life, host: of the sender and of `flood.host`. None for a node that is away."""
        host = host if flood.to in ON_A_HOST else -1
        if life not in self.systems or host is None or any(self.systems[it].closed for it in {life, host} - {-1}):
            return
        system, record, load = self.systems[life], self.history.lives[life], "x" * flood.bytes
        target, end = self.reference(flood, life, host), self.stage.now() + flood.lasts
        if isinstance(target, motet.ActorRef):
            message, send, wait_writable = Item, target.tell, target.wait_writable
        else:
            message, send, wait_writable = target.take, motet.tell, motet.wait_writable
        while True:
            for _ in range(flood.burst):
                if record.how or system.closed:
                    return
                item = len(self.history.tells) + 1
                self.history.tells.append(tell := Tell(item, flood.id, life, host, self.stage.now(), ""))
                with system.span("send", trace_of(ITEMS + item)):
                    tell.code = send(message(item, load)).name
                if tell.code in FULL and flood.waits:
                    await wait_writable(message(item, load), timeout=FOR_EVER)
                    tell.waited_until = self.stage.now()
            if self.stage.now() + flood.gap > end:
                return
            await asyncio.sleep(flood.gap)
