"""Finds the actors of a service, and follows their changes.

It prints

    0 tills
    1 till
    bread is sold
    0 tills
"""

import asyncio

import motet


@motet.message("shop.Order")
class Order:
    what: str


async def main():
    settings = {"cluster.url": "sqlite:cluster.db", "log.level": "error"}
    async with motet.System(settings) as first, motet.System(settings) as second:
        tills = first.service("tills")
        listings = tills.changes()
        print(len(await anext(listings)), "tills")

        till = second.spawn(lambda context, order: context.reply(order))
        await second.service("tills").add(till)
        print(len(await anext(listings)), "till")
        print((await tills.ref.ask(Order("bread"))).what, "is sold")

        till.stop()
        print(len(await anext(listings)), "tills")


asyncio.run(main())
