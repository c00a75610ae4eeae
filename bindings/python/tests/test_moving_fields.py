"""What only this binding does to pass on the fields of a class in memory. tests/sim has the rules of a move."""

import asyncio
import contextlib

import pytest

import motet
from motet.testkit import TestKit

MEMBER = {"log.level": "off", "cluster.url": "sqlite:moves.db", "actor.grace-period": "5s"}


class Device(motet.Entity, name="devices", durable=False, partitions=1):
    readings: list[int] = []
    owner: motet.ActorRef | None = None
    last_hook: str = ""

    async def add(self, reading: int, seconds: float = 0) -> list[int]:
        self.readings.append(reading)
        await asyncio.sleep(seconds)
        return self.readings

    async def prepare(self, last_hook: str, owner: motet.ActorRef | None = None) -> None:
        self.last_hook, self.owner = last_hook, owner

    async def get_owner(self) -> motet.ActorRef | None:
        return self.owner

    async def fail(self) -> None:
        self.readings.append(-1)
        raise KeyError("a bug")

    async def post_stop(self):
        await asyncio.sleep(0.1)
        if self.last_hook == "delete":
            self.context.delete_state()
        elif self.last_hook:
            self.readings.append(0)
            assert self.last_hook == "append"


def across_a_move(before, after, close=motet.System.close):
    """Runs one function with the entity on its first host, and then another one on the next."""

    async def story():
        async with motet.System(MEMBER) as new:
            async with motet.System(MEMBER) as old:
                old.host(Device)
                await new.entity(Device, "a").add(1)
                await before(new.entity(Device, "a"), new)
                new.host(Device)
                await asyncio.sleep(1)
                await close(old)
            return await after(new.entity(Device, "a"))

    return TestKit(1).run(story())


@pytest.mark.parametrize(("hook", "expected"), [("append", [1, 0, 2]), ("fail", [1, 2]), ("delete", [2])])
def test_the_changes_of_the_last_hook_move_unless_it_fails(hook, expected):
    assert across_a_move(lambda device, _: device.prepare(hook), lambda device: device.add(2)) == expected


def test_the_changes_of_a_method_that_the_move_cancels_stay_behind():
    async def hang(device, system):
        motet.tell(device.add(7, 3600))

    async def close(system):
        with pytest.raises(motet.TimeoutError, match="lost 1 message to devices/a"):
            await system.close()

    assert across_a_move(hang, lambda device: device.add(2), close) == [1, 2]


def test_a_reference_in_a_field_keeps_its_target():
    async def own(device, system):
        await device.prepare("", system.spawn(lambda context, message: None, "owner"))

    assert across_a_move(own, lambda device: device.get_owner()).name == "owner"


def test_a_class_that_is_spawned_keeps_its_fields_through_a_bug_too():
    async def story():
        async with motet.System({"log.level": "off"}) as system:
            device = system.spawn(Device)
            await device.add(1)
            with contextlib.suppress(motet.Error):
                await device.fail()
            return await device.add(2)

    assert TestKit(1).run(story()) == [1, 2]
