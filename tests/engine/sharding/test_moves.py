"""A planned move of busy entities loses nothing, repeats nothing, and holds up no other key. All in simulated time."""

import asyncio
import collections
from collections.abc import AsyncIterator

import pytest
from conftest import with_options

import motet
from motet.testkit import TestKit, await_until

MEMBER = {"log.level": "off", "cluster.url": "sqlite:moves.db", "actor.grace-period": "12s"}
GRACE = 12


class Room(motet.Entity, name="rooms", partitions=1, open_to_clients=["work", "words"]):
    """Changes its field only in its last step, as a game does."""

    numbers: list[int] = []

    def __init__(self, runs, node):
        self._runs, self._node = runs, node

    def pre_start(self):
        self._numbers = list(self.numbers)

    def post_stop(self):
        self.numbers = self._numbers

    async def work(self, number: int = 0, seconds: float = 0) -> list[int]:
        if number:
            self._runs[number].append(self._node)
            await asyncio.sleep(seconds)
            self._numbers.append(number)
        return self._numbers

    async def plan(self, durations: list[float]) -> None:
        for number, seconds in enumerate(durations, 1):
            self.context.remind(str(number), self.work(number, seconds), after=1)

    async def fail(self, after: float) -> None:
        await asyncio.sleep(after)
        raise KeyError("a bug")

    async def words(self, count: int) -> AsyncIterator[int]:
        for word in range(count):
            await asyncio.sleep(1)
            yield word


@motet.message("moves.Work")
class Work:
    number: int = 0
    seconds: float = 0


class Shop:
    """Nodes with a single partition, so that all keys move together."""

    def __init__(self, kit, durable=True):
        self.kit, self.cls = kit, with_options(Room, durable=durable)
        self.runs = collections.defaultdict(list)  # the node of each run of a method, by its number
        self.systems, self.options = [], {}

    async def start(self, hosts=True, **settings):
        system = motet.System({**MEMBER, **settings})
        self.systems.append(system)
        if hosts:
            self.host(system)
        if "cluster.client.enabled" not in settings:
            await system.cluster.wait_up()
        return system

    def host(self, system):
        system.host(motet.Props(self.cls, self.runs, self.node(system)), **self.options)

    async def start_three(self):
        """Returns the host of the partition, the next one, and a node that only sends."""
        old, sender = await self.start(), await self.start(hosts=False)
        await motet.call(sender.entity(Room, "first").work(), timeout=30)
        new = await self.start()
        await asyncio.sleep(3)
        await motet.call(sender.entity(Room, "first").work(-1), timeout=30)
        return (old, new, sender) if self.runs.pop(-1) == [1] else (new, old, sender)

    def node(self, system):
        return self.systems.index(system) + 1


def run(story, **options):
    kit = TestKit(1)

    async def whole():
        shop = Shop(kit, **options)
        await story(shop)
        for system in shop.systems:
            await system.close()

    kit.run(whole())


async def read(room, count):
    return len([word async for word in motet.stream(room.words(count), timeout=3600)])


@pytest.mark.parametrize("durable", [True, False])
@pytest.mark.parametrize("is_local", [True, False])
def test_waiting_messages_go_to_the_next_host_in_order(durable, is_local):
    async def story(shop):
        old, new, sender = await shop.start_three()
        room = (old if is_local else sender).entity(Room, "a")
        await room.work()
        for number in range(1, 41):
            motet.tell(room.work(number, 0.5))
        last = asyncio.ensure_future(motet.call(sender.entity(Room, "a").work(), timeout=60))
        await asyncio.sleep(0.1)
        await old.close()
        await last  # it outlives the node to which it was sent
        done = await motet.call(new.entity(Room, "a").work(), timeout=60)
        assert [len(shop.runs[number]) for number in range(1, 41)] == [1] * 40
        assert done == list(range(1 if durable else done[0], 41))
        assert sum(nodes == [shop.node(old)] for nodes in shop.runs.values()) < 8

    run(story, durable=durable)


def test_the_last_host_handles_its_waiting_messages_itself():
    async def story(shop):
        host = await shop.start()
        await motet.call(host.entity(Room, "a").work(), timeout=30)
        for number in range(1, 11):
            motet.tell(host.entity(Room, "a").work(number, 0.5))
        await host.close()
        assert len(shop.runs) == 10

    run(story)


@pytest.mark.parametrize("how", ["tell", "post"])
def test_a_long_method_runs_once_and_the_last_step_after_it_is_stored(how):
    async def story(shop):
        old, new, sender = await shop.start_three()
        room = sender.entity(Room, "a")
        call = room.work(1, GRACE - 1)
        motet.tell(call) if how == "tell" else await motet.post(call, idempotency_key="1")
        await asyncio.sleep(0.1)
        await old.close()
        assert await motet.call(room.work(), timeout=30) == [1]
        assert shop.runs[1] == [shop.node(old)]

    run(story)


def test_the_old_host_serves_all_callers_while_one_key_streams():
    async def story(shop):
        old, new, sender = await shop.start_three()
        client = await shop.start(hosts=False, **{"cluster.client.enabled": "on"})
        await motet.call(client.entity(Room, "first").work(), timeout=30)
        reader = asyncio.ensure_future(read(sender.entity(Room, "busy"), GRACE - 2))
        await asyncio.sleep(0.1)
        close = asyncio.ensure_future(old.close())
        while not close.done():
            await asyncio.gather(
                *(motet.call(each.entity(Room, "idle").work(), timeout=3) for each in (sender, new, client))
            )
            await asyncio.sleep(0.2)
        assert await reader == GRACE - 2

    run(story)


def test_a_move_ends_within_two_grace_periods_although_streams_keep_beginning():
    async def story(shop):
        old, new, sender = await shop.start_three()
        began, readers = shop.kit.now, []
        close = asyncio.ensure_future(old.close())
        while not close.done():
            readers.append(asyncio.ensure_future(read(sender.entity(Room, len(readers)), GRACE - 3)))
            await asyncio.sleep(1)
        assert GRACE < shop.kit.now - began < 2 * GRACE + 2
        assert set(await asyncio.gather(*readers)) == {GRACE - 3}

    run(story)


@pytest.mark.parametrize("durable", [True, False])
def test_only_a_method_that_outlasts_the_grace_period_is_interrupted(durable):
    async def story(shop):
        old, new, sender = await shop.start_three()
        stuck = asyncio.ensure_future(motet.call(sender.entity(Room, "a").work(1, 3600), timeout=3600))
        behind = asyncio.ensure_future(motet.call(sender.entity(Room, "a").work(2, 5), timeout=3600))
        await asyncio.sleep(0.1)
        began = shop.kit.now
        close = asyncio.ensure_future(old.close())
        with pytest.raises(motet.Error, match="grace"):
            await stuck
        assert GRACE <= shop.kit.now - began < GRACE + 3
        await close
        assert shop.kit.now - began < GRACE + 6
        assert await behind == [2]
        assert shop.runs[2] == [shop.node(new)]

    run(story, durable=durable)


@pytest.mark.parametrize("durable", [True, False])
def test_a_bug_during_a_move_leaves_the_waiting_messages_to_the_next_host(durable):
    async def story(shop):
        old, new, sender = await shop.start_three()
        room = sender.entity(Room, "a")
        motet.tell(room.fail(GRACE - 1))
        for number in 1, 2:
            motet.tell(room.work(number, 5))
        await asyncio.sleep(0.1)
        await old.close()
        assert await motet.call(room.work(), timeout=30) == [1, 2]
        assert shop.runs == {1: [shop.node(new)], 2: [shop.node(new)]}

    run(story, durable=durable)


def test_an_entity_that_is_being_passivated_leaves_its_stored_work_to_the_next_host():
    async def story(shop):
        shop.options = {"passivate_after": 1}  # reminders do not keep it
        old, new, sender = await shop.start_three()
        await sender.entity(Room, "a").plan([GRACE + 8, 5])
        await asyncio.sleep(4)
        await old.close()
        await await_until(lambda: all(shop.node(new) in shop.runs[number] for number in (1, 2)), 60)
        assert shop.runs == {1: [shop.node(old), shop.node(new)], 2: [shop.node(new)]}

    run(story)


@pytest.mark.parametrize("how", ["close", "join"])
@pytest.mark.parametrize("sender", [0, 1, 2], ids=["old host", "next host", "other"])
@pytest.mark.parametrize("durable", [True, False])
def test_messages_keep_their_order_beside_busy_keys_and_idle_ones_do_not_wait(durable, sender, how):
    handled = collections.defaultdict(list)

    class Worker(motet.Entity, name="workers", durable=durable, partitions=2):
        async def work(self, number: int, seconds: float) -> None:
            await asyncio.sleep(seconds)
            handled[int(self.context.key)].append(number)

    async def story():
        systems = [motet.System(MEMBER) for _ in range(3)]
        systems[0].host(Worker)
        await asyncio.sleep(3)
        if how == "close":
            systems[1].host(Worker)
            await asyncio.sleep(3)
        durations = [3, 6, 0.7, 0.7] * 4  # of the first call of each key
        for number in range(8 if (how, sender) == ("close", 0) else 40):
            for key, seconds in enumerate(durations):
                motet.tell(systems[sender].entity(Worker, key).work(number, 0 if number else seconds))
            if number == 3 and how == "close":
                systems[0].cluster.leave()
            elif number == 3:
                systems[1].host(Worker)
            await asyncio.sleep(0.1)
        await asyncio.sleep(1 if number > 8 else 4)
        assert [len(handled[key]) for key, seconds in enumerate(durations) if seconds < 1] == [number + 1] * 8
        await asyncio.sleep(15)
        assert dict(handled) == {key: list(range(number + 1)) for key in range(len(durations))}

    TestKit(1).run(story())


@pytest.mark.parametrize("reader", [1, 2], ids=["next host", "other"])
def test_a_stream_that_has_waited_outlives_the_old_host(reader):
    async def story(kit):
        shop = Shop(kit, durable=False)
        for hosts in True, False, False:
            await shop.start(hosts)
        room = shop.systems[reader].entity(Room, "a")
        await motet.call(room.work(), timeout=30)
        motet.tell(room.work(1, 3))
        stream = motet.stream(room.words(10))
        first = asyncio.ensure_future(anext(stream))
        await asyncio.sleep(0.1)
        shop.host(shop.systems[1])
        await shop.systems[0].close()
        await first
        assert len([word async for word in stream]) == 9

    kit = TestKit(1)
    kit.run(story(kit))


@pytest.mark.parametrize("unstashes", [False, True])
def test_an_open_stream_does_not_let_the_old_host_work_off_its_own_messages(unstashes):
    """Only a plain actor handles messages while one of its streams is open."""
    handled = collections.defaultdict(list)

    async def words():
        for _ in range(8):
            await asyncio.sleep(1)
            yield Work()

    async def hall(context, work):
        if not work.number:
            if unstashes:
                context.periodic_timer("unstash", 1, 1, Work(-1))
            return words()
        if work.number < 0:
            context.unstash_all()
            return None
        await asyncio.sleep(work.seconds)
        handled[context.system].append(work.number)
        return work if context.sender else None

    async def start():
        system = motet.System(MEMBER)
        system.host("halls", motet.entities(hall, partitions=1))
        await system.cluster.wait_up()
        return system

    async def story():
        old = await start()
        stream = old.entity("halls", "a").stream(Work())
        await anext(stream)
        for number in range(1, 6):
            old.entity("halls", "a").tell(Work(number, 3))
        new = await start()
        old.cluster.leave()
        assert len([word async for word in stream]) == 7
        await new.entity("halls", "a").ask(Work(6), 60)
        assert handled[new] == [2, 3, 4, 5, 6]

    TestKit(1).run(story())
