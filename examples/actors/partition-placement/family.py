"""Keeps the account and the orders of each customer on one node.

It prints

    accounts: second
    orders: second
"""

import asyncio

import motet


@motet.message("shop.Locate")
class Locate:
    customer: int


@motet.message("shop.Location")
class Location:
    node: str


def spawn_family(system, node, weight):
    def reply(context, message):
        context.reply(Location(node))

    family = ["/user/accounts", "/user/orders"]
    accounts = motet.partitions(reply, 50, key="customer", family=family, weight=weight)
    orders = motet.partitions(reply, 50, key="customer", family=family)  # no weight of their own
    return system.spawn(accounts, "accounts"), system.spawn(orders, "orders")


async def locate(partitions):
    return {(await partitions.ask(Locate(customer))).node for customer in range(20)}


async def main():
    settings = {"cluster.url": "sqlite:cluster.db", "log.level": "error"}
    async with motet.System(settings) as first, motet.System(settings) as second:
        accounts, orders = spawn_family(first, "first", "0")
        spawn_family(second, "second", "100")
        for name, partitions in ("accounts:", accounts), ("orders:", orders):
            while "first" in (nodes := await locate(partitions)):  # some may still have to move
                await asyncio.sleep(0.1)
            print(name, *nodes)


asyncio.run(main())
