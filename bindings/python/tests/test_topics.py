"""The handles of topics and services, and the messages of the load. tests/sim has their rules."""

from functools import partial

import pytest

import motet
from motet.testkit import Probe, await_until


@motet.message("test.News")
class News:
    text: str


async def test_a_service_is_found_watched_and_asked(system):
    tills = system.service("tills")
    with pytest.raises(motet.Error, match="no actor is subscribed"):
        await tills.ref.ask(News("open?"))
    listings = tills.changes()
    assert await anext(listings) == ()
    till = system.spawn(lambda context, message: context.reply(message))
    await tills.add(till)
    assert await anext(listings) == await tills.actors() == (till,)
    assert await tills.ref.ask(News("open?")) == News("open?")
    assert await system.resolve("/services/tills") == tills.ref
    await tills.remove(till)
    assert await anext(listings) == ()
    await system.close()
    assert [actors async for actors in listings] == []


async def test_a_topic_reaches_subscribers_and_groups(system):
    news = system.topic("news/eu", timeout=60)
    alone, first, second = Probe(system), Probe(system), Probe(system)
    await news.subscribe(alone.ref)
    await news.subscribe(first.ref, group="readers")
    await news.subscribe(second.ref, group="readers")
    publisher = system.spawn(lambda context, message: context.system.topic("news/eu").publish(message))
    publisher.tell(News("rain"))
    publisher.tell(News("sun"))
    assert [await alone.expect(News), await alone.expect(News), alone.sender] == [
        News("rain"),
        News("sun"),
        publisher,
    ]
    assert {(await probe.expect(News)).text for probe in (first, second)} == {"rain", "sun"}
    await news.unsubscribe(alone.ref)
    assert set(await news.actors()) == {first.ref, second.ref}
    assert system.topic("empty").publish(News("lost")) is motet.Code.OK
    assert system.topic("General Chat", required=True).publish(News("lost")) is motet.Code.STOPPED
    with pytest.raises(motet.Error) as raised:
        system.topic("news/*")
    assert raised.value.code is motet.Code.BAD_NAME


async def test_the_load_is_set_read_and_watched():
    async with motet.System({"log.level": "error", "cluster.load.interval": "50ms"}) as system:
        system.cluster.join(system.address)
        await system.cluster.wait_up()
        load, watcher = system.ref("/system/load"), Probe(system)
        load.tell(motet.load.SetLoad("gpu", 70))
        load.tell(motet.load.WatchLoads("gpu", watcher.ref))
        while (await watcher.expect(motet.load.Loads, 60)).values != {system.address: 70}:
            pass

        async def measured(metric):
            return (await load.ask(motet.load.GetLoads(metric), 60)).values

        for metric, least in ("cpu", 0), ("memory", 1):
            assert least <= (await await_until(partial(measured, metric), 60))[system.address] <= 100
