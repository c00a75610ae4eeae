"""Starts a span on one node, and finishes it on another.

It prints

    at least 0.2 s: True
    already finished by the courier: True
"""

import asyncio

import motet


@motet.message("shop.Parcel")
class Parcel:
    ticket: str


async def main():
    async with (
        motet.System({"log.level": "error"}) as shop,
        motet.System({"log.level": "error"}) as courier,
    ):
        tickets = courier.ref("/system/tickets")

        async def deliver(context, parcel):
            await asyncio.sleep(0.2)
            finished = await tickets.ask(
                motet.ticket.FinishSpan(parcel.ticket, attributes={"door": "front"})
            )
            print("at least 0.2 s:", finished.duration + finished.uncertainty >= 0.2)
            try:
                await tickets.ask(motet.ticket.FinishSpan(parcel.ticket))
            except motet.Error as error:
                print("already finished by the courier:", courier.address in str(error))
            done.set()

        done = asyncio.Event()
        driver = shop.ref(courier.spawn(deliver, "driver").path)
        with shop.span("ship") as span:
            driver.tell(Parcel(span.hand_off()))
        await done.wait()


asyncio.run(main())
