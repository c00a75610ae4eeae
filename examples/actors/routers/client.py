"""Asks an actor of a cluster from a node that is not a member.

It prints

    bread, sold
"""

import asyncio

import motet
from motet import routing


@motet.message("shop.Order")
class Order:
    what: str


@motet.message("shop.Receipt")
class Receipt:
    text: str


def sell(context, order):
    context.reply(Receipt(f"{order.what}, sold"))


async def main():
    async with motet.System({"log.level": "error"}) as shop:
        shop.cluster.join(shop.address)
        await shop.cluster.wait_up()
        shop.spawn(sell, "till")
        settings = {"log.level": "error", "cluster.client.initial-contacts": shop.address}
        async with motet.System(settings) as street:
            await street.cluster.wait_up()
            tills = motet.group(routing.RoundRobin(), ["/user/till"]).across_cluster()
            till = street.spawn(tills)
            print((await till.ask(Order("bread"))).text)


asyncio.run(main())
