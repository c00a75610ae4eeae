"""A planned move of busy entities loses nothing, repeats nothing, and holds up no other key. All in simulated time."""

import asyncio
import collections

import pytest

import motet
from motet.testkit import TestKit

MEMBER = {"log.level": "off", "cluster.url": "sqlite:moves.db", "actor.grace-period": "12s"}
GRACE = 12


@motet.message("moves.Work")
class Work:
    number: int = 0
    seconds: float = 0


@motet.message("moves.Words")
class Words:
    """Its stream has one word in each second."""

    count: int


@motet.message("moves.Done")
class Done:
    numbers: list[int]


class Shop:
    """Nodes with a single partition, so that all keys move together."""

    def __init__(self, kit, durable=True):
        self.kit, self.durable = kit, durable
        self.runs = collections.defaultdict(list)  # the node of each run of a handler, by its number
        self.systems = []

    async def start(self, hosts=True, **settings):
        system = motet.System({**MEMBER, **settings})
        self.systems.append(system)
        runs, node = self.runs, len(self.systems)

        class Room(motet.Actor):
            """Saves only in its last step, as a game does."""

            def pre_start(self, context):
                self.numbers = list(context.state.numbers) if durable and context.state else []

            @motet.handles(Work)
            async def work(self, context, work):
                if work.number:
                    runs[work.number].append(node)
                    await asyncio.sleep(work.seconds)
                    self.numbers.append(work.number)
                if context.sender:
                    context.reply(Done(list(self.numbers)))

            @motet.handles(Words)
            async def words(self, context, words):
                for _ in range(words.count):
                    await asyncio.sleep(1)
                    yield Work()

            def post_stop(self, context):
                if durable:
                    context.save(Done(self.numbers))

        durable = self.durable
        self.props = motet.durable(Room) if durable else Room
        if hosts:
            system.host("rooms", self.props, partitions=1, open_to_clients=["moves.Work", "moves.Words"])
        if "cluster.client.enabled" not in settings:
            await system.cluster.wait_up()
        return system

    async def start_three(self):
        """Returns the host of the partition, the next one, and a node that only sends."""
        old, sender = await self.start(), await self.start(hosts=False)
        await sender.entity("rooms", "first").ask(Work(), 30)
        new = await self.start()
        await asyncio.sleep(3)
        await sender.entity("rooms", "first").ask(Work(-1), 30)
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
    return len([word async for word in room.stream(Words(count), timeout=3600)])


@pytest.mark.parametrize("durable", [True, False])
@pytest.mark.parametrize("is_local", [True, False])
def test_waiting_messages_go_to_the_next_host_in_order(durable, is_local):
    async def story(shop):
        old, new, sender = await shop.start_three()
        room = (old if is_local else sender).entity("rooms", "a")
        await room.ask(Work())
        for number in range(1, 41):
            room.tell(Work(number, 0.5))
        last = asyncio.ensure_future(sender.entity("rooms", "a").ask(Work(), 60))
        await asyncio.sleep(0.1)
        await old.close()
        await last  # it outlives the node to which it was sent
        done = (await new.entity("rooms", "a").ask(Work(), 60)).numbers
        assert [len(shop.runs[number]) for number in range(1, 41)] == [1] * 40
        assert done == list(range(1 if durable else done[0], 41))
        assert sum(nodes == [shop.node(old)] for nodes in shop.runs.values()) < 8

    run(story, durable=durable)


def test_the_last_host_handles_its_waiting_messages_itself():
    async def story(shop):
        host = await shop.start()
        await host.entity("rooms", "a").ask(Work(), 30)
        for number in range(1, 11):
            host.entity("rooms", "a").tell(Work(number, 0.5))
        await host.close()
        assert len(shop.runs) == 10

    run(story)


@pytest.mark.parametrize("how", ["tell", "post"])
def test_a_long_handler_runs_once_and_the_last_step_after_it_is_stored(how):
    async def story(shop):
        old, new, sender = await shop.start_three()
        room = sender.entity("rooms", "a")
        room.tell(Work(1, GRACE - 1)) if how == "tell" else await room.post(Work(1, GRACE - 1), id="1")
        await asyncio.sleep(0.1)
        await old.close()
        assert (await room.ask(Work(), 30)).numbers == [1]
        assert shop.runs[1] == [shop.node(old)]

    run(story)


def test_the_old_host_serves_all_callers_while_one_key_streams():
    async def story(shop):
        old, new, sender = await shop.start_three()
        client = await shop.start(hosts=False, **{"cluster.client.enabled": "on"})
        await client.entity("rooms", "first").ask(Work(), 30)
        reader = asyncio.ensure_future(read(sender.entity("rooms", "busy"), GRACE - 2))
        await asyncio.sleep(0.1)
        close = asyncio.ensure_future(old.close())
        while not close.done():
            await asyncio.gather(*(each.entity("rooms", "idle").ask(Work(), 3) for each in (sender, new, client)))
            await asyncio.sleep(0.2)
        assert await reader == GRACE - 2

    run(story)


def test_a_move_ends_within_two_grace_periods_although_streams_keep_beginning():
    async def story(shop):
        old, new, sender = await shop.start_three()
        began, readers = shop.kit.now, []
        close = asyncio.ensure_future(old.close())
        while not close.done():
            readers.append(asyncio.ensure_future(read(sender.entity("rooms", len(readers)), GRACE - 3)))
            await asyncio.sleep(1)
        assert GRACE < shop.kit.now - began < 2 * GRACE + 2
        assert set(await asyncio.gather(*readers)) == {GRACE - 3}

    run(story)


@pytest.mark.parametrize("durable", [True, False])
def test_only_a_handler_that_outlasts_the_grace_period_is_interrupted(durable):
    async def story(shop):
        old, new, sender = await shop.start_three()
        stuck = asyncio.ensure_future(sender.entity("rooms", "a").ask(Work(1, 3600), 3600))
        behind = asyncio.ensure_future(sender.entity("rooms", "a").ask(Work(2), 3600))
        await asyncio.sleep(0.1)
        began = shop.kit.now
        close = asyncio.ensure_future(old.close())
        with pytest.raises(motet.Error, match="grace"):
            await stuck
        assert GRACE <= shop.kit.now - began < GRACE + 3
        assert (await behind).numbers == [2]
        await close
        assert shop.kit.now - began < GRACE + 6

    run(story, durable=durable)


@pytest.mark.parametrize("how", ["close", "join"])
@pytest.mark.parametrize("sender", [0, 1, 2], ids=["old host", "next host", "other"])
@pytest.mark.parametrize("durable", [True, False])
def test_messages_keep_their_order_beside_busy_keys_and_idle_ones_do_not_wait(durable, sender, how):
    handled = collections.defaultdict(list)

    async def work(context, work):
        await asyncio.sleep(work.seconds)
        handled[int(context.self.name)].append(work.number)

    async def story():
        systems = [motet.System(MEMBER) for _ in range(3)]
        props = motet.durable(work) if durable else work
        systems[0].host("rooms", props, partitions=2)
        await asyncio.sleep(3)
        if how == "close":
            systems[1].host("rooms", props, partitions=2)
            await asyncio.sleep(3)
        durations = [3, 6, 0.7, 0.7] * 4  # of the first handler of each key
        for number in range(8 if (how, sender) == ("close", 0) else 40):
            for key, seconds in enumerate(durations):
                systems[sender].entity("rooms", key).tell(Work(number, 0 if number else seconds))
            if number == 3 and how == "close":
                systems[0].cluster.leave()
            elif number == 3:
                systems[1].host("rooms", props, partitions=2)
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
        room = shop.systems[reader].entity("rooms", "a")
        await room.ask(Work(), 30)
        room.tell(Work(1, 3))
        stream = room.stream(Words(10))
        first = asyncio.ensure_future(anext(stream))
        await asyncio.sleep(0.1)
        shop.systems[1].host("rooms", shop.props, partitions=1, open_to_clients=["moves.Work", "moves.Words"])
        await shop.systems[0].close()
        await first
        assert len([word async for word in stream]) == 9

    kit = TestKit(1)
    kit.run(story(kit))


def test_an_open_stream_does_not_let_the_old_host_work_off_its_own_messages():
    async def story(kit):
        shop = Shop(kit, durable=False)
        await shop.start()
        room = shop.systems[0].entity("rooms", "a")
        await room.ask(Work(), 30)
        stream = room.stream(Words(8))
        await anext(stream)
        for number in range(1, 6):
            room.tell(Work(number, 3))
        await shop.start()
        shop.systems[0].cluster.leave()
        assert len([word async for word in stream]) == 7
        assert (await shop.systems[1].entity("rooms", "a").ask(Work(), 60)).numbers == [2, 3, 4, 5]

    kit = TestKit(1)
    kit.run(story(kit))
