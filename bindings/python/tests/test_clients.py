"""What a client gets into a real store. tests/unit/remote/peer has the whole table of its rules and limits."""

import asyncio

import pytest
from conftest import PATIENCE

import motet
from motet import Code


@motet.message("clients.Deposit")
class Deposit:
    amount: int
    note: str = ""


@motet.message("clients.Refund")
class Refund:
    amount: int


@motet.message("clients.Balance")
class Balance:
    amount: int


def test_client_stores_only_what_it_may_send_and_only_within_its_quota(tmp_path):
    common = {"cluster.enabled": False, "log.level": "off"}
    rules = {
        "store.url": f"sqlite:{tmp_path}/db",
        "remote.untrusted-mode": True,
        "remote.trusted-selection-paths": "/user/account",
        "remote.possibly-harmful-types": "clients.Refund",
        "remote.clients.post-bytes-per-hour": "2KiB",
    }

    async def main():
        handled = asyncio.Queue()

        def account(context, message):
            context.save(Balance(message.amount))
            handled.put_nowait(message.amount)

        async with motet.System({**common, **rules}) as shop, motet.System(common) as client:
            own = shop.spawn(motet.durable(account), "account")
            there = client.ref(f"{shop.address}/user/account")
            await there.post(Deposit(1, "x" * 1400), timeout=PATIENCE)
            for message, code, text in (
                (Refund(2), Code.UNTRUSTED, "the type of the message inside is not open to clients"),
                (Deposit(3, "x" * 1400), Code.QUEUE_FULL, "remote.clients.post-bytes-per-hour"),
                (Deposit(4, "x" * 2048), Code.TOO_LARGE, "remote.clients.post-bytes-per-hour"),
            ):
                with pytest.raises(motet.Error, match=text) as refusal:
                    await there.post(message, timeout=PATIENCE)
                assert refusal.value.code == code
            await own.post(Refund(5), timeout=PATIENCE)
            assert [await handled.get(), await handled.get()] == [1, 5]

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))
