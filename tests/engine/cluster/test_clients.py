"""What a client gets into a real store. tests/unit/remote/peer has the whole table of its rules and limits."""

import asyncio
import contextlib
import logging
import re
from collections.abc import AsyncIterator

import pytest
from conftest import PATIENCE, script, until

import motet
from motet import Code
from motet.testkit import TestKit


class Account(motet.Entity, name="clients"):
    balance: int = 0

    def __init__(self, handled):
        self._handled = handled

    async def deposit(self, amount: int, note: str = "") -> None:
        self.balance += amount
        self._handled.put_nowait(amount)

    async def refund(self, amount: int) -> None:
        await self.deposit(amount)


def test_client_stores_only_what_it_may_send_and_only_within_its_quota(tmp_path):
    common = {"cluster.enabled": False, "log.level": "off"}
    rules = {
        "store.url": f"sqlite:{tmp_path}/db",
        "remote.untrusted-mode": True,
        "remote.trusted-selection-paths": "/user/account",
        "remote.possibly-harmful-types": "clients.refund",
        "remote.clients.post-bytes-per-hour": "2KiB",
    }

    async def main():
        handled = asyncio.Queue()

        async with motet.System({**common, **rules}) as shop, motet.System(common) as client:
            own = shop.spawn(motet.Props(Account, handled), "account")
            there = motet.typed(Account, client.ref(f"{shop.address}/user/account"))
            await motet.post(there.deposit(1, "x" * 1400), timeout=PATIENCE)
            for call, code, text in (
                (there.refund(2), Code.UNTRUSTED, "the type of the message inside is not open to clients"),
                (there.deposit(3, "x" * 1400), Code.QUEUE_FULL, "remote.clients.post-bytes-per-hour"),
                (there.deposit(4, "x" * 2048), Code.TOO_LARGE, "remote.clients.post-bytes-per-hour"),
            ):
                with pytest.raises(motet.Error, match=text) as refusal:
                    await motet.post(call, timeout=PATIENCE)
                assert refusal.value.code == code
            await motet.post(own.refund(5), timeout=PATIENCE)
            assert [await handled.get(), await handled.get()] == [1, 5]

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


class Shop(motet.Entity, name="private-shops", open_to_clients=["order", "decline", "browse"]):
    async def order(self) -> None:
        raise KeyError("no route to Sample Street")

    async def decline(self) -> None:
        raise motet.Refusal("sold out")

    async def browse(self) -> AsyncIterator[int]:
        yield 1
        raise KeyError("no route to Sample Street")


@contextlib.asynccontextmanager
async def shops(folder):
    """Yields a member, the host of the shops, a client, and the log of all."""
    log, lines = logging.Logger("engine"), []
    log.addHandler(handler := logging.Handler())
    handler.emit = lambda record: lines.append(record.getMessage())
    settings = {"cluster.url": f"sqlite:{folder}/db", "log.level": "warning"}
    async with motet.System(settings, log=log) as first:
        await first.cluster.wait_up(PATIENCE)
        async with motet.System(settings, log=log) as host:
            host.host(Shop)
            await host.cluster.wait_up(PATIENCE)
            async with motet.System({**settings, "cluster.client.enabled": True}, log=log) as client:
                yield first, host, client, lines


async def error_of(awaitable):
    with pytest.raises(motet.Error) as failure:
        await awaitable
    return failure.value


def test_client_gets_only_the_code_of_a_bug_and_an_id_that_is_in_the_log(tmp_path):
    async def read_all(stream):
        return [item async for item in stream]

    async def main():
        async with shops(tmp_path) as (first, _, client, lines):
            shop = client.entity(Shop, "a")
            for failing in (
                motet.call(shop.order(), timeout=PATIENCE),
                motet.call(shop.order(), timeout=PATIENCE, idempotency_key="order-1"),
                read_all(shop.browse()),
            ):
                error = await error_of(failing)
                assert error.code is Code.FAILED
                assert "Sample Street" not in str(error)
                found = re.search(r"error id [a-z]{12}", str(error))[0]
                await until(lambda id=found: any(id in line and "Sample Street" in line for line in lines), "the line")
            assert "sold out" in str(await error_of(shop.decline()))
            assert "Sample Street" in str(await error_of(first.entity(Shop, "a").order()))

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


def test_node_that_a_client_has_never_called_hides_a_bug_from_it():
    def fail(context, message):
        raise KeyError("no route to Sample Street")

    async def main():
        common = {"cluster.enabled": False, "log.level": "off"}
        rules = {"remote.untrusted-mode": True, "remote.trusted-selection-paths": "/user/door"}
        async with motet.System(common) as back, motet.System({**common, **rules}) as front:
            worker = front.ref(back.spawn(fail).path)
            front.spawn(lambda context, message: context.forward(worker), "door")
            async with motet.System(common) as client:
                door = client.ref(f"{front.address}/user/door")
                error = await error_of(door.ask(motet.Message("test.Order", 1), timeout=PATIENCE))
            assert f"the log of {back.address} has the cause" in str(error)
            assert "Sample Street" not in str(error)

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


@motet.message("private.Offer")
class Offer:
    coupon: str = "staff-only"


@motet.message("private.Bid")
class Bid:
    price: int = 0


def test_client_compares_schemas_without_learning_the_defaults(tmp_path):
    program = """
import logging

@motet.message("private.Offer")
class Offer:
    coupon: str = "none"

@motet.message("private.Bid")
class Bid:
    price: str = ""

logging.basicConfig(stream=sys.stdout, level="WARNING")
settings = {"cluster.url": sys.argv[1], "cluster.client.enabled": True}
with motet.System(settings, log=logging.getLogger()) as client:
    found = asyncio.Event()
    client.events.subscribe(client.spawn(lambda context, mismatch: found.set()), motet.signals.ContractMismatch)
    client.run(client.cluster.wait_up(60))
    client.run(found.wait())
"""

    async def main():
        async with shops(tmp_path) as (_, _, client, lines):
            await error_of(motet.call(client.entity(Shop, "a").decline(), timeout=PATIENCE))
            ended = await asyncio.to_thread(script, program, arguments=[f"sqlite:{tmp_path}/db"])
            assert "private.Bid.price" in ended.stdout
            assert "staff-only" not in ended.stdout
            await until(lambda: any("staff-only" in line for line in lines), "the warning of a member")
        assert not [line for line in lines if "not compared" in line]

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


def test_client_without_the_rights_of_a_member_is_told_that_it_cannot_use_a_map():
    async def story():
        guarded = {"remote.untrusted-mode": True, "remote.trusted-selection-paths": "/system/receptionist"}
        async with motet.System({"log.level": "off", **guarded}) as member:
            member.cluster.join(member.address)
            async with motet.System({"log.level": "off", "cluster.client.initial-contacts": member.address}) as client:
                await client.cluster.wait_up()
                error = await error_of(client.replicated_map("prices").put("bread", Bid(250)))
                assert error.code is Code.UNTRUSTED and "only the rights of a client" in str(error)

    TestKit(1).run(story())


def test_client_needs_a_way_to_its_members():
    with pytest.raises(motet.InvalidError, match=r"a client needs cluster\.url"):
        motet.System({"cluster.client.enabled": True, "log.level": "off"})
