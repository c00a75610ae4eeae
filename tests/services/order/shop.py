"""The shop of trace_test.py. It places one order, and sends its receipt. Its argument is a traceparent."""

import asyncio
import sys

import motet


class Order(motet.Entity, name="orders"):
    async def place(self, customer: str) -> None: ...

    async def steps(self) -> int: ...


class Mailer(motet.Tasks, name="mailers"):
    async def send(self, to: str) -> None:
        await asyncio.sleep(0.1)  # its work
        if motet.attempt().number == 1:
            raise ConnectionError("the mail server is busy")


async def main():
    async with motet.System() as system:
        system.serve(Mailer, limit=1)
        await motet.call(system.entity(Order, "first").steps(), timeout=60)  # the picture should not show a cold JVM
        order = system.entity(Order, 4711)
        with system.span("POST /orders", sys.argv[1], "ot=th:8"):
            await motet.call(order.place("ada"), idempotency_key="cart-17", timeout=60)
        while await motet.call(order.steps(), timeout=60) < 2:
            await asyncio.sleep(0.1)


asyncio.run(main())
