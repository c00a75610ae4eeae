"""Each customer is an entity in memory, which adds up its orders and sends a receipt for each."""

import asyncio

import motet
from motet import Code


@motet.message("shop.Priced")
class Priced:
    number: int
    cents: int


@motet.message("shop.Receipt")
class Receipt:
    number: int
    customer: str
    orders: int
    total: int


class Customer(motet.Entity, name="customers", durable=False):
    orders: int = 0
    total: int = 0

    def __init__(self, printer: motet.ActorRef) -> None:
        self._printer = printer

    async def receive(self, priced: Priced) -> None:
        self.orders += 1
        self.total += priced.cents
        receipt = Receipt(priced.number, self.context.key, self.orders, self.total)
        while (code := self._printer.tell(receipt)) in (Code.MAILBOX_FULL, Code.QUEUE_FULL):
            if (code := await self._printer.wait_writable(receipt)) is not Code.OK:
                break
        if code is not Code.OK:
            raise RuntimeError(f"the printer does not take the receipt: {code.name}")


async def main() -> None:
    async with motet.System() as system:
        printer = system.spawn(motet.singleton(None), "printer")  # this node only sends to it
        system.host(motet.Props(Customer, printer))
        await system.cluster.wait_up()
        print("ready", flush=True)
        await system.run_until_terminated()


asyncio.run(main())
