"""Topics, services and the load of members, on nodes with real sockets."""

import asyncio

import pytest
from conftest import run_local

import motet
from motet.testkit import Probe


@motet.message("test.News")
class News:
    text: str


def test_a_service_is_found_watched_and_asked():
    async def main(system):
        tills = system.ref("/services/tills")
        with pytest.raises(motet.Error, match="no actor is subscribed"):
            await tills.ask(News("open?"))
        watcher = Probe(system)
        tills.tell(motet.topic.WatchListing(watcher.ref))
        await watcher.expect(motet.topic.Listing("/services/tills"))
        till = system.spawn(lambda context, message: context.reply(message))
        assert await tills.ask(motet.topic.Subscribe(till)) == motet.topic.Subscribed(tills)
        await watcher.expect(motet.topic.Listing("/services/tills", (till,)))
        assert (await tills.ask(motet.topic.GetListing())).actors == (till,)
        assert await tills.ask(News("open?")) == News("open?")
        assert await system.resolve("/services/tills") == tills
        till.stop()
        await watcher.expect(motet.topic.Listing("/services/tills"))

    run_local(main)


def test_a_client_publishes_and_reads_the_load():
    async def main():
        settings = {"log.level": "error", "cluster.load.interval": "50ms"}
        async with motet.System(settings) as member:
            member.cluster.join(member.address)
            await member.cluster.wait_up()
            reader = Probe(member)
            await member.ref("/topics/news").ask(motet.topic.Subscribe(reader.ref, "readers"), 60)
            member.ref("/system/load").tell(motet.load.SetLoad("gpu", 70))
            async with motet.System({**settings, "cluster.client.initial-contacts": member.address}) as client:
                client.ref("/topics/news").tell(News("rain"))
                await reader.expect(News("rain"), 60)
                load, watcher = client.ref("/system/load"), Probe(client)
                load.tell(motet.load.WatchLoads("gpu", watcher.ref))
                while (await watcher.expect(motet.load.Loads, 60)).values != {member.address: 70}:
                    pass
                for figure, least in ("cpu", 0), ("memory", 1):
                    assert least <= (await load.ask(motet.load.GetLoads(figure), 60)).values[member.address] <= 100

    asyncio.run(main())
