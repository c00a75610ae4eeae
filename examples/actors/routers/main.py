import asyncio

import motet
from motet import routing


@motet.message("shop.Order")
class Order:
    customer: str
    count: int


@motet.message("shop.Total")
class Total:
    count: int


class Till(motet.Actor):
    def __init__(self):
        self.sold = {}

    def receive(self, context, order):
        self.sold[order.customer] = self.sold.get(order.customer, 0) + order.count
        context.reply(Total(self.sold[order.customer]))


async def main():
    async with motet.System({"log.level": "error"}) as system:
        logic = routing.ConsistentHashing(hash_key="customer")
        tills = system.spawn(motet.pool(Till, logic, 3), "tills")
        for order in Order("Ada", 1), Order("Bob", 2), Order("Ada", 3):
            print(order.customer, (await tills.ask(order)).count)


asyncio.run(main())
