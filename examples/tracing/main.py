import asyncio

import motet


@motet.message("shop.Order")
class Order:
    what: str


@motet.message("shop.Receipt")
class Receipt:
    text: str


def sell(context, order):
    customer = context.system.baggage("customer")
    context.reply(Receipt(f"{order.what} for {customer}"))


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as shop, motet.System(settings) as office:
        shop.spawn(sell, "till")
        till = office.ref(f"{shop.address}/user/till")
        with office.span("buy") as span:
            span.set_baggage("customer", "Ada")
            print((await till.ask(Order("bread"), timeout=60)).text)


asyncio.run(main())
