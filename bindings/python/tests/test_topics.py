"""Topics, services and the load of members, on nodes with real sockets."""

import pytest

import motet
from motet.testkit import Probe, TestKit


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
    news = system.topic("news/eu")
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


async def test_a_client_publishes_and_reads_the_load():
    settings = {"log.level": "error", "cluster.load.interval": "50ms"}
    async with motet.System(settings) as member:
        member.cluster.join(member.address)
        await member.cluster.wait_up()
        reader = Probe(member)
        await member.topic("news", timeout=60).subscribe(reader.ref, "readers")
        member.ref("/system/load").tell(motet.load.SetLoad("gpu", 70))
        async with motet.System({**settings, "cluster.client.initial-contacts": member.address}) as client:
            client.topic("news").publish(News("rain"))
            await reader.expect(News("rain"), 60)
            load, watcher = client.ref("/system/load"), Probe(client)
            load.tell(motet.load.WatchLoads("gpu", watcher.ref))
            while (await watcher.expect(motet.load.Loads, 60)).values != {member.address: 70}:
                pass
            for metric, least in ("cpu", 0), ("memory", 1):
                assert least <= (await load.ask(motet.load.GetLoads(metric), 60)).values[member.address] <= 100


def test_a_client_without_the_rights_of_a_member_is_told_what_it_may_not_do():
    async def story():
        guarded = {"remote.untrusted-mode": True, "remote.trusted-selection-paths": "/system/receptionist"}
        async with motet.System({"log.level": "off", **guarded}) as member:
            member.cluster.join(member.address)
            async with motet.System({"log.level": "off", "cluster.client.initial-contacts": member.address}) as client:
                await client.cluster.wait_up()
                actor = client.spawn(lambda context, message: None)
                for attempt in (
                    lambda: client.topic("news").subscribe(actor),
                    lambda: client.service("tills").add(actor),
                    lambda: anext(client.service("tills").changes()),
                    lambda: client.replicated_map("prices").put("bread", News("250")),
                ):
                    with pytest.raises(motet.Error, match="only the rights of a client") as refused:
                        await attempt()
                    assert refused.value.code is motet.Code.UNTRUSTED

    TestKit(1).run(story())
