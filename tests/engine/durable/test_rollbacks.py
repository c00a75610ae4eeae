"""Old code runs only keys that it understands, and erases nothing, until an operator lets it go on."""

import asyncio
import contextlib
from dataclasses import dataclass, field

import pytest

import motet
from motet import _native
from motet.testkit import TestKit

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}


@dataclass
class OldMember:
    nick: str = ""


@dataclass
class NewMember:
    nick: str = ""
    banned: bool = False


class Old(motet.Entity, name="rooms", partitions=2):
    visits: int = 0
    owner: OldMember = field(default_factory=OldMember)
    members: motet.RowMap[OldMember]

    async def visit(self) -> int:
        self.visits += 1
        return self.visits

    async def rename(self, id: str) -> None:
        self.visits += 1
        self.members.put(id, OldMember("renamed"))

    async def look(self) -> str:
        return (await self.members.get("eve")).nick

    async def delete(self) -> None:
        self.context.delete_state()


class New(motet.Entity, name="rooms", partitions=2):
    visits: int = 0
    owner: NewMember = field(default_factory=NewMember)
    frozen: bool = False
    members: motet.RowMap[NewMember]
    rules: motet.RowList[str]

    async def visit(self) -> int:
        self.visits += 1
        return self.visits

    async def rename(self, id: str) -> None: ...

    async def use(self, name: str) -> None:
        self.frozen = name == "frozen"
        self.owner.banned = name == "owner.banned"
        self.members.put("eve", NewMember("Eve", name == "members.banned"))
        self.members.put("bob", NewMember("Bob"))
        if name == "rules":
            self.rules.append("be kind")

    async def used(self) -> list[str]:
        found = {
            "frozen": self.frozen,
            "owner.banned": self.owner.banned,
            "members.banned": (await self.members.get("eve")).banned,
            "rules": await self.rules.range(),
        }
        return [name for name, value in found.items() if value]


@contextlib.asynccontextmanager
async def room_of(release, key="lobby"):
    async with motet.System(SETTINGS) as system:
        system.host(release)
        yield system, system.entity(release, key)


async def use(name):
    async with room_of(New) as (_, room):
        await room.use(name)


async def is_refused(call, name):
    with pytest.raises(motet.Error, match=f"`motet state ignore rooms {name}`") as caught:
        await motet.call(call, timeout=3)
    return caught.value.code is motet.Code.TYPE_MISMATCH


def operate(kit, line):
    return _native.testkit_control(kit._kit, f"state {line}")


@pytest.mark.parametrize("name", ["frozen", "owner.banned", "rules"])
def test_only_the_key_with_a_new_value_waits(name):
    async def scenes():
        await use(name)
        async with room_of(New, "other") as (_, other):
            await other.use("nothing")
        async with room_of(Old) as (system, room):
            assert await is_refused(room.visit(), name)
            assert await is_refused(room.delete(), name)
            await motet.post(room.visit())
            assert await system.entity(Old, "other").visit() == 1
            await asyncio.sleep(60)
            assert f"motet state ignore rooms {name}" in system.metrics()
        async with room_of(New) as (_, room):
            await asyncio.sleep(5)
            assert (await room.used(), await room.visit()) == ([name], 2)

    TestKit(1).run(scenes())


def test_old_code_neither_reads_nor_replaces_a_row_with_a_new_value():
    async def scenes():
        await use("members.banned")
        async with room_of(Old) as (_, room):
            assert await is_refused(room.rename("eve"), "members.banned")
            assert await is_refused(room.look(), "members.banned")
            with pytest.raises(motet.Error, match="members of rooms/lobby cannot be read: it has a value in members"):
                await room.look()
            calls = (room.rename(id) for id in ("bob", "eve", "new", "bob"))
            results = await asyncio.gather(*map(motet.call, calls), return_exceptions=True)
            assert [each is None for each in results] == [True, False, True, True]
            await motet.post(room.rename("eve"))
            await asyncio.sleep(3600)
            assert await room.visit() == 4
            assert "\trelease\t" in operate(kit, "messages")
        async with room_of(New) as (_, room):
            assert await room.used() == ["members.banned"]

    kit = TestKit(1)
    kit.run(scenes())


@pytest.mark.parametrize("name", ["frozen", "owner.banned", "members.banned", "rules"])
def test_one_recorded_command_lets_old_code_go_on_until_the_new_release_returns(name):
    async def scenes():
        await use(name)
        async with room_of(Old) as (system, room):
            await motet.post(room.rename("eve"))
            await asyncio.sleep(30)
            operate(kit, f"ignore path=/user/rooms fields={name}")
            await asyncio.sleep(30)
            assert await room.visit() == 2
            assert "motet state ignore" not in system.metrics()
        assert f"state ignore {name}\t/user/rooms" in operate(kit, "changes")
        async with room_of(Old) as (_, room):
            assert await room.look() == "renamed"
        async with room_of(New) as (_, room):
            assert await room.used() == [name] * ("." not in name)
            await room.use(name)
        async with room_of(Old) as (_, room):
            assert await is_refused(room.look(), name)

    kit = TestKit(1)
    kit.run(scenes())


def test_the_command_ends_for_a_singleton_with_another_name_than_its_class():
    @contextlib.asynccontextmanager
    async def hall_of(release):
        async with motet.System(SETTINGS) as system:
            yield system.spawn(motet.singleton(release), "hall")

    async def scenes():
        async with hall_of(New) as hall:
            await hall.use("frozen")
        async with hall_of(Old) as hall:
            with pytest.raises(motet.Error, match="has had frozn;"):
                operate(kit, "ignore path=/user/hall fields=frozn")
            operate(kit, "ignore path=/user/hall fields=frozen")
            await asyncio.sleep(30)
            assert await hall.visit() == 1
        async with hall_of(New) as hall:
            assert await hall.used() == ["frozen"]
        async with hall_of(Old) as hall:
            with pytest.raises(motet.Error, match="`motet state ignore /user/hall frozen`"):
                await motet.call(hall.visit(), timeout=10)

    kit = TestKit(1)
    kit.run(scenes())


def test_the_command_names_its_mistakes():
    async def scenes():
        await use("frozen")
        with pytest.raises(motet.Error, match="no node has hosted"):
            operate(kit, "ignore path=/user/room fields=frozen")
        with pytest.raises(motet.Error, match="the names of fields"):
            operate(kit, "ignore path=/user/rooms")
        for name in "frozn", "owner.bannd", "members.bannd", "rule":
            with pytest.raises(motet.Error, match=f"no release of rooms has had {name};"):
                operate(kit, f"ignore path=/user/rooms fields=frozen,{name}")
        assert not operate(kit, "changes")

    kit = TestKit(1)
    kit.run(scenes())


def test_a_release_that_retires_a_field_or_collection_runs_its_keys():
    class Later(Old, name="rooms", partitions=2, retired=["frozen", "rules", "owner.banned", "members.banned"]): ...

    async def scenes():
        for name in "frozen", "rules", "owner.banned", "members.banned":
            await use(name)
            async with room_of(Later) as (_, room):
                await room.rename("eve")
                assert await room.look() == "renamed"

    TestKit(1).run(scenes())
