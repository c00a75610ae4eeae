"""One actor subscribes to one event of the cluster, and another one to all member events.

It prints

    one event:
        MemberRemoved backend
    all member events:
        MemberJoined frontend
        MemberUp frontend
        MemberJoined backend
        MemberUp backend
        MemberLeft backend
        MemberExited backend
        MemberRemoved backend
"""

import asyncio

import motet


async def main():
    async with motet.System({"log.level": "error", "cluster.roles": "frontend"}) as first:
        removals, changes = asyncio.Queue(), asyncio.Queue()
        first.events.subscribe(
            first.spawn(lambda context, event: removals.put_nowait(event)),
            motet.cluster.MemberRemoved,
        )
        first.events.subscribe(
            first.spawn(lambda context, event: changes.put_nowait(event)), motet.cluster.MemberEvent
        )
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        settings = {
            "log.level": "error",
            "cluster.roles": "backend",
            "cluster.seed-nodes": first.address,
        }
        async with motet.System(settings) as second:
            await second.cluster.wait_up()
        for title, events in ("one event:", removals), ("all member events:", changes):
            print(title)
            event = None
            while not isinstance(event, motet.cluster.MemberRemoved):
                event = await events.get()
                print("   ", type(event).__name__, *event.member.roles)


asyncio.run(main())
