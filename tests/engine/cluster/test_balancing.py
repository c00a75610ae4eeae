"""Work goes where there is room: to the node with the fewest open asks. Time is simulated."""

import asyncio
import collections
import contextlib

import pytest

import motet
from motet import routing
from motet.testkit import TestKit

SEED = "motet.tcp://motet@10.0.0.1:2551"
MEMBER = {"log.level": "off", "cluster.seed-nodes": SEED, "cluster.load.interval": "1s"}
LOGICS = {"smallest": routing.SmallestMailbox(), "adaptive": routing.Adaptive(), "affinity": routing.Affinity("key")}


@motet.message("balancing.Text")
class Text:
    key: int = 0


class Model(motet.Actor):
    """Replies with its number. Without a time, it is broken."""

    def __init__(self, number, seconds):
        self.number, self.seconds = number, seconds

    async def receive(self, context, job):
        if self.seconds is None:
            context.reply(motet.Failure(motet.Code.IO, "the device is lost"))
        else:
            await asyncio.sleep(self.seconds)
            context.reply(Text(self.number))


@contextlib.asynccontextmanager
async def models(way, *times):
    """Starts a member with a pool for each time. Yields the ref through which a further node reaches them."""
    async with contextlib.AsyncExitStack() as nodes:
        web = await nodes.enter_async_context(motet.System(MEMBER))
        for number, seconds in enumerate(times):
            node = await nodes.enter_async_context(motet.System(MEMBER))
            await node.cluster.wait_up(60)
            pool = motet.pool(motet.Props(Model, number, seconds), routing.Balancing(), 1)
            await node.service("models").add(node.spawn(pool, "models"))
        if way == "client":
            client = motet.System({"log.level": "off", "cluster.client.initial-contacts": SEED})
            web = await nodes.enter_async_context(client)
        if way in LOGICS:
            group = motet.group(LOGICS[way], ["/user/models"]).across_cluster()
            ref = web.spawn(group)  # its own node has no actor at that path
        else:
            ref = web.service("models").ref
        await asyncio.sleep(10)
        yield ref


async def outcomes(ref, jobs, interval, timeout=3):
    """Counts the numbers of the models that have replied, and the codes of the errors."""
    asks = []
    for job in jobs:
        asks.append(asyncio.create_task(ref.ask(job, timeout)))
        await asyncio.sleep(interval)
    ends = await asyncio.gather(*asks, return_exceptions=True)
    return collections.Counter(end.code if isinstance(end, motet.Error) else end.key for end in ends)


@pytest.mark.parametrize("way", ["service", "client", *LOGICS])
def test_no_ask_times_out_beside_a_slow_node(way):
    async def story():
        async with models(way, 0.1, 0.5) as ref:
            return await outcomes(ref, map(Text, range(120)), 1 / 8)

    assert set(TestKit(1).run(story())) == {0, 1}


@pytest.mark.parametrize("way", ["service", "client", "smallest"])
def test_a_node_that_fails_at_once_does_not_attract_the_asks(way):
    async def story():
        async with models(way, 0.02, 0.02, None) as ref:
            return await outcomes(ref, map(Text, range(300)), 1 / 60)

    assert 0 < TestKit(1).run(story())[motet.Code.IO] < 15


def test_affinity_keeps_a_key_with_its_routee_until_that_is_overloaded():
    async def story():
        async with models("affinity", 0.1, 0.1, 0.1) as ref:
            return [await outcomes(ref, [Text(7)] * 60, interval, 1) for interval in (0.2, 0.05, 0.2)]

    before, overloaded, after = TestKit(1).run(story())
    assert len(before) == 1 and after == before
    assert len(overloaded) > 1 and set(overloaded) <= {0, 1, 2}
