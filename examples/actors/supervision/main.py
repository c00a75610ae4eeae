import asyncio

import motet


@motet.message("shop.Order")
class Order:
    count: int


@motet.message("shop.Total")
class Total:
    count: int


class Till(motet.Actor):
    def __init__(self):
        self.sold = 0

    def receive(self, context, order):
        if order.count < 1:
            raise ValueError("nothing was ordered")
        self.sold += order.count
        context.reply(Total(self.sold))


async def main():
    async with motet.System({"log.level": "off"}) as system:
        till = system.spawn(motet.Props(Till).supervised(max_retries=3), "till")
        for count in 2, 3, 0, 1:
            try:
                print((await till.ask(Order(count))).count, "sold")
            except motet.Error as error:
                print(error.code.name)


asyncio.run(main())
