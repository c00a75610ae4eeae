import asyncio

import motet


class Seat(motet.Entity, name="seats"):
    status: str = "free"

    async def reserve(self) -> str:
        self.status = "reserved"
        self.context.remind("expiry", self.release(), after=1)
        return self.status

    async def release(self) -> None:
        self.status = "free"

    async def get_status(self) -> str:
        return self.status


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Seat)
        print("The seat is", await system.entity(Seat, "12A").reserve())

    async with motet.System({"log.level": "error"}) as restarted:
        restarted.host(Seat)
        seat = restarted.entity(Seat, "12A")
        while await seat.get_status() == "reserved":
            await asyncio.sleep(0.1)
        print("The seat is", await seat.get_status())


asyncio.run(main())
