import asyncio
from datetime import UTC, datetime
from decimal import Decimal

import motet


@motet.message("shop.Payment")
class Payment:
    at: datetime
    amount: Decimal
    items: list[str]


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as shop, motet.System(settings) as office:
        shop.spawn(lambda context, payment: context.reply(payment), "echo")
        echo = office.ref(f"{shop.address}/user/echo")

        sent = Payment(datetime.now(UTC), Decimal("3.60"), ["bread", "milk"])
        back = await echo.ask(sent, timeout=60)
        print(back.amount, "for", len(back.items), "items")


asyncio.run(main())
