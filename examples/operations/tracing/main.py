import asyncio

import motet


class Till(motet.Entity, name="tills"):
    async def sell(self, what: str) -> str:
        return f"{what} for {self.context.system.baggage('customer')}"


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as shop, motet.System(settings) as office:
        shop.host(Till)
        with office.span("buy") as span:
            span.set_baggage("customer", "Ada")
            print(await office.entity(Till, "front").sell("bread"))


asyncio.run(main())
