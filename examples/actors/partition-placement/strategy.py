"""Places partitions by a strategy of its own.

It prints

    each partition is where the strategy wants it
"""

import asyncio

import motet


@motet.message("demo.Locate")
class Locate:
    key: int


@motet.message("demo.Partition")
class Partition:
    number: int
    node: str


async def take_turns(system, name, position):
    """The strategy: the first node has the even partitions, and the second one the odd ones."""

    def locate(context, message):
        context.reply(Partition(int(context.parent.name), name))

    partitions = system.spawn(motet.partitions(locate, 8, key="key"), "locators")
    await partitions.ask(
        motet.partition.SetPartitionShare(100, ", ".join(map(str, range(position, 8, 2))))
    )
    return partitions


async def main():
    settings = {"cluster.url": "sqlite:cluster.db", "log.level": "error"}
    async with motet.System(settings) as first, motet.System(settings) as second:
        partitions = await take_turns(first, "even", 0)
        await take_turns(second, "odd", 1)
        names = "even", "odd"
        for key in range(4):
            while (found := await partitions.ask(Locate(key))).node != names[found.number % 2]:
                await asyncio.sleep(0.1)
        print("each partition is where the strategy wants it")


asyncio.run(main())
