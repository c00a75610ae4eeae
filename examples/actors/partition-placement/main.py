import asyncio

import motet


@motet.message("demo.Locate")
class Locate:
    key: int


@motet.message("demo.Location")
class Location:
    node: str


def spawn_locators(system, node):
    props = motet.partitions(lambda context, locate: context.reply(Location(node)), 20, key="key")
    return system.spawn(props, "locators")


async def main():
    settings = {"cluster.url": "sqlite:cluster.db", "log.level": "error"}
    async with motet.System(settings) as first, motet.System(settings) as second:
        here = spawn_locators(first, "first")
        spawn_locators(second, "second")

        await here.ask(motet.partition.SetPartitionShare(weight=0, preferred=""))
        for key in range(20):
            while (await here.ask(Locate(key))).node != "second":
                await asyncio.sleep(0.1)
        print("all keys are on the second node")


asyncio.run(main())
