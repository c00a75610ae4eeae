"""An outage of the database is only a pause, and a node that was removed joins again. All in simulated time."""

import asyncio

import pytest

import motet
from motet import Code
from motet.testkit import Probe, TestKit, await_until

MEMBER = {"log.level": "off", "cluster.url": "sqlite:outages.db"}
CLIENT = {**MEMBER, "cluster.client.enabled": "on"}


@motet.message("outages.Add")
class Add:
    seconds: float = 0
    is_stubborn: bool = False  # it goes on after a cancel


@motet.message("outages.Words")
class Words:
    count: int


@motet.message("outages.Total")
class Total:
    value: int
    address: str


class Counter(motet.Actor):
    def __init__(self, tokens):
        self.value, self.tokens = 0, tokens

    @motet.handles(Add)
    async def add(self, context, add):
        try:
            await asyncio.sleep(add.seconds)
        except asyncio.CancelledError:
            if not add.is_stubborn:
                raise
            await asyncio.sleep(add.seconds)
            self.tokens.append(context.system.cluster.quorum_lease().epoch)
        self.value += 1
        context.reply(Total(self.value, context.system.address))

    @motet.handles(Words)
    async def words(self, context, words):
        for _ in range(words.count):
            yield Add()
            await asyncio.sleep(1)


OPTIONS = {"partitions": 8, "open_to_clients": ["outages.Add", "outages.Words"]}


class DurableCounter(motet.Entity, name="counters", **OPTIONS):
    def receive(self, add):
        return Total(1, self.context.system.address)


class DeadLetters(motet.Actor):
    def __init__(self, letters):
        self.letters = letters

    def pre_start(self, context):
        context.subscribe(motet.DeadLetter)

    def receive(self, context, letter):
        self.letters.append(letter)


async def start(count, tokens=None, durable=False):
    systems = []
    for _ in range(count):
        systems.append(system := motet.System(MEMBER))
        if durable:
            system.host(DurableCounter)
        else:
            system.host("counters", motet.entities(motet.Props(Counter, tokens), **OPTIONS))
        await system.cluster.wait_up()
    await asyncio.sleep(3)
    return systems


async def key_on(system):
    """Returns a key of this node, which has counted to one."""
    for key in range(100):
        if (await system.entity("counters", key).ask(Add(), 30)).address == system.address:
            return key
    raise AssertionError("the node has no key")


def set_database(kit, is_away, nodes=(1, 2)):
    kit.store_away(is_away)
    for node in nodes:
        kit.table_block(node, is_away)


def run(story):
    kit = TestKit(1)
    kit.run(story(kit))


@pytest.mark.parametrize("is_direct", [True, False])
def test_a_running_handler_outlasts_an_outage_and_its_entity_keeps_its_state(is_direct):
    async def story(kit):
        host, other = await start(2)
        counter = (host if is_direct else other).entity("counters", await key_on(host))
        reply = asyncio.ensure_future(counter.ask(Add(10), 60))
        set_database(kit, True)
        await asyncio.sleep(20)
        set_database(kit, False)
        assert (await reply).value == 2
        assert (await counter.ask(Add(), 30)).value == 3

    run(story)


@pytest.mark.parametrize("is_direct", [True, False])
def test_a_node_that_loses_all_contact_cancels_its_handlers_but_keeps_the_states(is_direct):
    async def story(kit):
        host, other = await start(2)
        counter = host.entity("counters", key := await key_on(host))
        reply = asyncio.ensure_future((counter if is_direct else other.entity("counters", key)).ask(Add(30), 60))
        await asyncio.sleep(0.1)
        set_database(kit, True)
        kit.partition([1])
        await asyncio.sleep(6)
        kit.heal()
        set_database(kit, False)
        with pytest.raises(motet.Error, match="quorum lease"):
            await reply
        assert (await counter.ask(Add(), 30)).value == 2

    run(story)


@pytest.mark.parametrize("durable", [True, False])
def test_each_ask_that_times_out_names_the_database_and_does_not_stay(durable):
    async def story(kit):
        host, other = await start(2, durable=durable)
        client, key = motet.System(CLIENT), await key_on(host)
        await client.entity("counters", key).ask(Add(), 30)
        letters = []
        for system in host, other:
            system.spawn(motet.Props(DeadLetters, letters))
        set_database(kit, True)
        await asyncio.sleep(4)
        for system in host, other, client:
            with pytest.raises(TimeoutError, match="database"):
                await system.entity("counters", key).ask(Add(), 2)
            await await_until(lambda: letters, 1)
            letters.clear()

    run(story)


def test_a_removed_node_keeps_its_references_subscriptions_and_maps():
    async def story(kit):
        first, second = await start(2)
        counter = first.entity("counters", await key_on(first))
        reader, removed, uid = Probe(first), [], first.uid
        await first.topic("news").subscribe(reader.ref)
        maps = [system.replicated_map("map", timeout=30) for system in (first, second)]
        first.cluster.on_removed(lambda: removed.append(True))
        first.cluster.set_data("model", b"v1")

        kit.table_block(1)
        await await_until(lambda: len(second.cluster.state().members) == 1)
        await maps[1].put("meanwhile", Add(1))
        reply = asyncio.ensure_future(counter.ask(Add(), 60))
        await asyncio.sleep(10)
        kit.table_block(1, False)

        assert (await reply).value == 1
        await first.cluster.wait_up()
        await asyncio.sleep(5)
        assert uid != first.uid and first.uid in [member.uid for member in second.cluster.state().members]
        assert second.cluster.data()[first.address] == {"model": b"v1"}
        assert await maps[0].get("meanwhile") == Add(1)
        second.topic("news").publish(Add(2))
        await reader.find(Add)
        await key_on(first)
        assert not removed
        await first.close()
        assert removed

    run(story)


def test_an_old_handler_never_sees_the_lease_of_the_next_member_and_holds_up_no_key():
    async def story(kit):
        first, second = await start(2, tokens := [])
        key = await key_on(first)
        first.entity("counters", key).tell(Add(20, is_stubborn=True))
        kit.table_block(1)
        await await_until(lambda: len(second.cluster.state().members) == 1)
        kit.table_block(1, False)
        replies = await asyncio.gather(*(first.entity("counters", each).ask(Add(), 12) for each in range(20)))
        assert {reply.address for reply in replies} == {second.address} and not tokens
        await await_until(lambda: tokens)
        assert not tokens[0]
        await asyncio.sleep(3)
        await key_on(first)

    run(story)


@pytest.mark.parametrize("victim", [1, 2])
def test_a_client_learns_of_a_lost_host_as_soon_as_a_member(victim):
    async def story(kit):
        hosts = await start(2)
        client, key = motet.System(CLIENT), await key_on(hosts[victim - 1])
        await client.entity("counters", key).ask(Add(), 30)
        stream = client.entity("counters", key).stream(Words(100), timeout=300)
        await anext(stream)
        ask = asyncio.ensure_future(client.entity("counters", key).ask(Add(100), 300))
        await asyncio.sleep(0.1)
        calls = asyncio.gather(ask, anext(client.entity("counters", key).stream(Words(1), 300)), return_exceptions=True)
        await asyncio.sleep(1)
        kit.crash(victim)
        began = kit.now
        assert [error.code for error in await calls] == [Code.UNREACHABLE] * 2
        with pytest.raises(motet.Error):
            [word async for word in stream]
        assert kit.now - began < 15

    run(story)


@pytest.mark.parametrize("victim", [1, 2])
def test_no_ask_of_a_client_waits_long_for_a_host_that_has_vanished(victim):
    async def story(kit):
        await start(2)
        client = motet.System(CLIENT)
        await client.entity("counters", 0).ask(Add(), 30)
        kit.partition([victim])
        kit.table_block(victim)
        began, asks = kit.now, []
        for key in range(20):
            asks.append(asyncio.ensure_future(client.entity("counters", key).ask(Add(), 100)))
            await asyncio.sleep(0.5)
        ends = await asyncio.gather(*asks, return_exceptions=True)
        assert kit.now - began < 15 and isinstance(ends[-1], Total)

    run(story)


def test_an_ask_that_has_not_left_its_node_waits_for_the_next_host():
    async def story(kit):
        first, second = await start(2)
        counter = second.entity("counters", await key_on(first))
        await counter.ask(Add())
        kit.crash(1)
        asks = []
        for _ in range(400):
            asks.append(asyncio.ensure_future(counter.ask(Add(), 60)))
            await asyncio.sleep(0.02)
        ends = await asyncio.gather(*asks, return_exceptions=True)
        assert not [end for end in ends if isinstance(end, motet.Error) and end.retriable]
        assert isinstance(ends[-1], Total)

    run(story)
