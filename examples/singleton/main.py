import asyncio

import motet


@motet.message("shop.Order")
class Order:
    what: str


@motet.message("shop.Receipt")
class Receipt:
    text: str


def open_till(system, node):
    def sell(context, order):
        context.reply(Receipt(f"{order.what}, sold by the {node} node"))

    return system.spawn(motet.singleton(sell), "till")


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as first:
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            await second.cluster.wait_up()

            here = open_till(first, "first")
            print((await here.ask(Order("tea"), timeout=60)).text)
            there = open_till(second, "second")
            print((await there.ask(Order("bread"), timeout=60)).text)
            await first.close()
            print((await there.ask(Order("milk"), timeout=60)).text)


asyncio.run(main())
