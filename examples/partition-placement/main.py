import asyncio

import motet


@motet.message("demo.Locate")
class Locate:
    key: int


@motet.message("demo.Location")
class Location:
    node: str


async def spawn_locators(system, node):
    await system.cluster.wait_up()
    props = motet.partitions(lambda context, locate: context.reply(Location(node)), 20, key="key")
    return system.spawn(props, "locators")


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as first:
        first.cluster.join(first.address)
        here = await spawn_locators(first, "first")
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            await spawn_locators(second, "second")

            await here.ask(motet.partition.SetPartitionShare(weight=0, preferred=""), timeout=60)
            for key in range(20):
                while (await here.ask(Locate(key), timeout=60)).node != "second":
                    await asyncio.sleep(0.1)
            print("all keys are on the second node")


asyncio.run(main())
