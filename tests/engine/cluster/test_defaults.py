"""What a program gets without any setting: the cluster of its store, and the variables of its environment."""

import asyncio
import logging
import os

import pytest

import motet
from motet.testkit import TestKit

QUIET = {"log.level": "off"}


@motet.message("defaults.Count")
class Count:
    value: int


class Account(motet.Entity, name="accounts", partitions=8):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance


class Room(motet.Actor):
    visits = 0

    def receive(self, context, message):
        self.visits += 1
        context.reply(Count(self.visits))


def bank(**settings):
    system = motet.System({**QUIET, **settings})
    system.host(Account)
    return system


async def deposit(system):
    return await motet.call(system.entity(Account, "ada").deposit(10), timeout=60)


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_hosts_and_callers_in_one_folder_share_one_balance(folder):
    async def main():
        async with motet.System(QUIET) as teller:
            first = asyncio.ensure_future(deposit(teller))
            await asyncio.sleep(0)
            assert not os.listdir(folder)  # a caller alone makes no file
            async with bank() as one, bank() as other:
                assert [await first, await deposit(one), await deposit(other)] == [10, 20, 30]

    asyncio.run(main())


@pytest.mark.parametrize("settings", [{}, {"cluster.url": "sqlite:bank.db"}])
def test_a_script_that_tells_and_ends_at_once_loses_nothing(folder, settings):
    async def story():
        async with bank(**settings) as system:
            motet.tell(system.entity(Account, "ada").deposit(1))
        async with bank(**settings) as system:
            assert await deposit(system) == 11

    asyncio.run(story())


def test_a_private_store_needs_no_file_and_is_not_shared(folder):
    async def main():
        async with bank(**{"cluster.url": "memory"}) as one, bank(**{"cluster.url": "memory"}) as other:
            await one.cluster.wait_up()
            assert [await deposit(one), await deposit(other), await deposit(one)] == [10, 10, 20]

    asyncio.run(main())
    assert not os.listdir(folder)


def test_entities_in_memory_keep_their_state_when_the_first_durable_ones_follow():
    async def story():
        first, second = motet.System(QUIET), motet.System(QUIET)
        for system in first, second:
            system.host("rooms", motet.entities(Room, partitions=1))
            assert await system.entity("rooms", "a").ask(Count(0), 30) == Count(1)
        first.host(Account)
        assert await first.entity("rooms", "a").ask(Count(0), 30) == Count(2)

        second.host(Account)  # now there is only one room
        await second.cluster.wait_up()
        await asyncio.sleep(3)
        visits = [(await system.entity("rooms", "a").ask(Count(0), 30)).value for system in (first, second)]
        assert visits[1] == visits[0] + 1
        assert [await deposit(first), await deposit(second)] == [10, 20]

    TestKit(1).run(story())


def test_a_program_that_joins_gets_no_default():
    async def story():
        stranger, seed, caller = bank(), motet.System(QUIET), motet.System(QUIET)
        await deposit(stranger)
        seed.cluster.join(seed.address)
        seed.host("rooms", Room)
        reply = asyncio.ensure_future(caller.entity("rooms", "a").ask(Count(0), 60))
        await asyncio.sleep(3)  # meanwhile it looks for them in the cluster of the store
        caller.cluster.join(seed.address)
        assert await reply == Count(1)
        await asyncio.sleep(10)
        assert [len(system.cluster.state().members) for system in (stranger, seed, caller)] == [1, 2, 2]

    TestKit(1).run(story())


def test_variables_count_unless_the_program_or_a_test_kit_decides(monkeypatch, caplog):
    async def name(**settings):
        async with motet.System({"cluster.enabled": "off", **settings}) as system:
            return system.address.split("://")[1].split("@")[0]

    monkeypatch.setenv("MOTET_SYSTEM__NAME", "variable")
    monkeypatch.setenv("MOTET_PORT", "tcp://10.0.0.1:80")
    with caplog.at_level(logging.WARNING):
        assert asyncio.run(name()) == "variable"
    assert "MOTET_PORT" in caplog.text
    assert asyncio.run(name(**{"system.name": "program"})) == "program"
    assert TestKit(1).run(name()) == "motet"

    monkeypatch.setenv("MOTET_REMOTE__PORT", "many")
    with pytest.raises(motet.Error, match="MOTET_REMOTE__PORT"):
        asyncio.run(name())
