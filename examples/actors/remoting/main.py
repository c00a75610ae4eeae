import asyncio

import motet


@motet.message("shop.Order")
class Order:
    what: str


@motet.message("shop.Receipt")
class Receipt:
    text: str


def sell(context, order):
    context.reply(Receipt(f"{order.what}, sold"))


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as shop, motet.System(settings) as office:
        shop.spawn(sell, "till")
        till = office.ref(f"{shop.address}/user/till")
        print((await till.ask(Order("bread"))).text)


asyncio.run(main())
