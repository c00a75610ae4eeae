import asyncio

import motet
from motet.testkit import TestKit

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}


class Seat(motet.Entity, name="seats"):
    held: bool = False

    async def hold(self) -> None:
        self.held = True
        self.context.remind("release", self.release(), after=300)

    async def release(self) -> None:
        self.held = False

    async def is_held(self) -> bool:
        return self.held


async def a_hold_ends_after_a_crash(kit):
    async with motet.System(SETTINGS) as first, motet.System(SETTINGS) as second:
        first.host(Seat)
        seat = second.entity(Seat, "12a")
        await seat.hold()

        kit.crash(1)
        second.host(Seat)
        await asyncio.sleep(290)
        assert await seat.is_held()
        await asyncio.sleep(20)
        assert not await seat.is_held()


for seed in range(10):
    kit = TestKit(seed)
    kit.run(a_hold_ends_after_a_crash(kit))
print("10 seeds passed")
