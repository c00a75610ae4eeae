import asyncio
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal

import motet


@dataclass
class Payment:
    at: datetime
    amount: Decimal
    items: list[str]


class Order(motet.Entity, name="orders"):
    payment: Payment | None = None

    async def pay(self, payment: Payment) -> None:
        self.payment = payment

    async def get_payment(self) -> Payment | None:
        return self.payment


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Order)
        order = system.entity(Order, "17")
        await order.pay(Payment(datetime.now(UTC), Decimal("3.60"), ["bread", "milk"]))
        payment = await order.get_payment()
        print(payment.amount, "for", len(payment.items), "items")


asyncio.run(main())
