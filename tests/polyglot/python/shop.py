"""The Python program of rolling_test.py, which describes it: shop.py RELEASE SEED"""

import asyncio
import enum
import sys
from typing import Annotated

import motet

RELEASE, SEED = int(sys.argv[1]), sys.argv[2]
Color = enum.Enum("Color", {name.upper(): name for name in ["red", "other"] + ["blue"] * (RELEASE > 1)})
AnyColor = Annotated[Color, motet.Fallback(Color.OTHER)]

if RELEASE == 1:

    @motet.message("shop.Order")
    class Order:
        account_id: str
        color: AnyColor
        cents: int

        def total(self):
            return self.cents

    ORDER = Order("a1", Color.RED, 500)
elif RELEASE == 2:

    @motet.message("shop.Order")
    class Order:
        account_id: str
        color: AnyColor
        cents: Annotated[int, motet.field(was="amount_cents")]
        quantity: int = 1

        def total(self):
            return self.cents * self.quantity

    ORDER = Order("a1", Color.BLUE, 500)
else:

    @motet.message("shop.Order")
    class Order:
        account_id: str if RELEASE == 3 else int
        color: AnyColor
        amount_cents: Annotated[int, motet.field(was="cents")]
        quantity: int = 1

        def total(self):
            return self.amount_cents * self.quantity

    ORDER = Order("a1", Color.BLUE, 500, 2)


@motet.message("shop.Receipt")
class Receipt:
    text: str


def sell(context, order):
    context.reply(Receipt(f"python {RELEASE} {order.account_id} {order.color.value} {order.total()}"))


async def buy(shops, end, seen):
    count = 0
    while not end.done():
        receipt = await shops.ask(ORDER, timeout=60)
        count += 1
        if receipt.text not in seen:
            seen.add(receipt.text)
            print("receipt", receipt.text, flush=True)
    return count


async def main():
    async with motet.System(environment=True) as system:
        system.spawn(sell, "shop")
        system.cluster.join(SEED)
        await system.cluster.wait_up(60)
        await asyncio.to_thread(sys.stdin.readline)
        end, seen = asyncio.ensure_future(asyncio.to_thread(sys.stdin.read)), set()
        counts = await asyncio.gather(*(buy(system.ref(SEED + "/user/shops"), end, seen) for _ in range(4)))
        print("asks", sum(counts), flush=True)


asyncio.run(main())
