"""A cluster on PostgreSQL while that hangs or fails over: failover_test.py BUILD_FOLDER [TEST]"""

import asyncio
import contextlib
import functools
import pathlib
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(1, str(pathlib.Path(sys.argv.pop(1)).resolve() / "python"))

from postgres import PATIENCE, PgBouncer, Postgres, change_routine, url_of  # noqa: E402

import motet  # noqa: E402
from motet.testkit import await_until  # noqa: E402


@motet.message("failover.Count")
class Count:
    value: int


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self) -> int:
        self.balance += 1
        return self.balance


class Till(motet.Entity, name="tills"):
    charges: list[tuple[str, str]] = []  # noqa: RUF012

    async def charge(self, customer: str) -> None:
        self.charges.append((customer, self.context.call_id))

    async def read(self) -> list[tuple[str, str]]:
        return self.charges


class Wallet(motet.Entity, name="wallets", followed=["notes"]):
    balance: int = 100
    notes: motet.RowList[str]

    async def note(self, text: str) -> None:
        self.notes.append(text)

    async def pay(self, amount: int) -> int:
        self.balance -= amount
        if amount:
            self.context.post(self.context.entity(Shop, "books").credit(amount))
        return self.balance


class Shop(motet.Entity, name="shops"):
    sales: motet.RowList[int]

    async def credit(self, amount: int) -> None:
        has_credit_begun.set()
        await may_credit_end.wait()
        self.sales.append(amount)

    async def total(self) -> int:
        return sum(row.value for row in await self.sales.last(100))


class Room(motet.Actor):
    visits = 0

    async def receive(self, context, message):
        await asyncio.sleep(message.value)
        self.visits += 1
        context.reply(Count(self.visits))


class Failover(unittest.IsolatedAsyncioTestCase):
    async def start(self, url, **settings):
        system = await self.enterAsyncContext(motet.System({"log.level": "off", "cluster.url": url, **settings}))
        system.host(Account)
        system.host(Till)
        system.host("rooms", Room)
        self.till = system.entity(Till, "a")
        return system.entity(Account, "ada"), system.entity("rooms", "a")

    async def test_the_store_leaves_a_hanging_primary_without_waiting_for_its_timeout(self):
        primary = self.enterContext(Postgres())
        standby = self.enterContext(Postgres(standby_of=primary))
        ada, room = await self.start(url_of(primary, standby), **{"store.timeout": "1h"})
        self.assertEqual(await motet.call(ada.deposit(), timeout=PATIENCE), 1)
        await asyncio.to_thread(standby.catch_up, primary)
        busy = asyncio.ensure_future(room.ask(Count(5), PATIENCE))

        primary.pause()
        try:
            deposit = asyncio.ensure_future(motet.call(ada.deposit(), idempotency_key="second", timeout=PATIENCE))
            await asyncio.to_thread(standby.promote)
            self.assertEqual(await deposit, 2)
            self.assertEqual([await busy, await room.ask(Count(0), PATIENCE)], [Count(1), Count(2)])
        finally:
            primary.resume()

    async def test_no_node_starts_beside_two_primaries_and_those_that_run_stay(self):
        former = self.enterContext(Postgres())
        promoted = self.enterContext(Postgres(standby_of=former))
        former.stop()
        promoted.promote()
        url = url_of(former, promoted)
        ada, _ = await self.start(url)
        self.assertEqual(await motet.call(ada.deposit(), timeout=PATIENCE), 1)
        await asyncio.to_thread(former.start)

        late = await self.enterAsyncContext(motet.System({"log.level": "off", "cluster.url": url}))
        late.host(Account)

        def names_both():
            with self.assertRaises(motet.Error) as refusal:
                late.check_ready()
            return f"accept writes, 127.0.0.1:{former.port} and 127.0.0.1:{promoted.port}" in str(refusal.exception)

        await await_until(names_both, within=PATIENCE)
        with self.assertRaises(motet.Error) as refusal:
            late.check_ready()
        self.assertNotIn("cluster.enabled", str(refusal.exception))

        # The running node looks for another server while this load is silent.
        await asyncio.to_thread(change_routine, promoted, "motet.load", r"\nBEGIN\n", "\nBEGIN PERFORM pg_sleep(3);\n")
        await motet.call(self.till.read(), timeout=PATIENCE)
        self.assertEqual(await motet.call(ada.deposit(), timeout=PATIENCE), 2)
        self.assertEqual(former.sql("SELECT to_regnamespace('motet')"), "")

        await asyncio.to_thread(former.stop)
        await late.cluster.wait_up(PATIENCE)
        self.assertEqual(await motet.call(late.entity(Account, "ada").deposit(), timeout=PATIENCE), 3)

    async def test_a_node_starts_beside_other_ways_to_its_server_and_a_host_that_hangs(self):
        server = self.enterContext(Postgres())
        hanging = self.enterContext(Postgres())
        hanging.pause()
        ada, _ = await self.start(url_of(self.enterContext(PgBouncer(server)), hanging, server, server))
        self.assertEqual(await motet.call(ada.deposit(), timeout=PATIENCE), 1)

    async def charge(self, *customers):
        """Posts a charge for each customer, and returns all charges so far with their ids."""

        async def post(customer):
            try:
                await motet.post(self.till.charge(customer), idempotency_key=customer, timeout=PATIENCE)
            except motet.Error as error:
                if error.code not in (motet.Code.NOT_STORED, motet.Code.OUTCOME_UNKNOWN):  # it has met the failover
                    raise
                return False
            return True

        for customer in customers:
            await await_until(functools.partial(post, customer), within=PATIENCE)

        async def charges():
            with contextlib.suppress(motet.Error):  # the node may be loading the key again
                found = await self.till.read()
                return customers[-1] in dict(found) and found

        return await await_until(charges, within=PATIENCE)

    async def test_posts_that_a_failover_has_lost_count_once_again_and_get_new_ids(self):
        primary = self.enterContext(Postgres())
        standby = self.enterContext(Postgres(standby_of=primary))
        await self.start(url_of(primary, standby))
        await self.charge("ada")
        await asyncio.to_thread(standby.catch_up, primary)
        await asyncio.to_thread(standby.stop)
        lost = await self.charge(*(f"lost {number}" for number in range(100)))

        for step in primary.kill, standby.start, standby.promote:
            await asyncio.to_thread(step)
        customers = ["ada", *(customer for customer, _ in reversed(lost[1:])), "bob"]
        kept = await self.charge(*customers)
        self.assertEqual([customer for customer, _ in kept], customers)
        lost_ids, new_ids = ({id for _, id in charges[1:]} for charges in (lost, kept))
        self.assertFalse(lost_ids & new_ids)
        lost_numbers, new_numbers = ({id.partition("-")[0] for id in ids} for ids in (lost_ids, new_ids))
        self.assertTrue(lost_numbers & new_numbers, "the store has used no number twice, so the ids prove nothing")

    async def test_a_credit_is_lost_with_its_debit_and_a_follower_learns_of_lost_rows(self):
        global has_credit_begun, may_credit_end
        has_credit_begun, may_credit_end = asyncio.Event(), asyncio.Event()
        primary = self.enterContext(Postgres())
        standby = self.enterContext(Postgres(standby_of=primary))
        settings = {"log.level": "error", "cluster.url": url_of(primary, standby)}
        one, other = [await self.enterAsyncContext(motet.System(settings)) for _ in range(2)]
        one.host(Wallet)
        other.host(Shop)
        wallet, shop, diary = one.entity(Wallet, "ada"), one.entity(Shop, "books"), one.entity(Wallet, "bob")

        async def patiently(call):
            async def attempt():
                with contextlib.suppress(motet.Error):  # it has met the failover
                    return [await call()]

            return (await await_until(attempt, within=PATIENCE))[0]

        self.assertEqual([await patiently(lambda: wallet.pay(0)), await patiently(shop.total)], [100, 0])
        await asyncio.to_thread(standby.catch_up, primary)
        await asyncio.to_thread(standby.stop)
        await diary.note("lost")
        notes = aiter(motet.follow(diary.notes))
        lost = await anext(notes)
        await wallet.pay(30)
        await has_credit_begun.wait()
        with self.assertLogs("motet", "ERROR") as log:
            for step in primary.kill, standby.start, standby.promote:
                await asyncio.to_thread(step)
            may_credit_end.set()
            await await_until(lambda: sum("has gone back" in line for line in log.output) == 2, within=PATIENCE)
            self.assertEqual([await patiently(lambda: wallet.pay(0)), await patiently(shop.total)], [100, 0])
            for text in "new", "newer":
                await motet.call(diary.note(text), idempotency_key=text, timeout=PATIENCE)
        self.assertEqual(sum("has gone back" in line for line in log.output), 2)
        self.assertIn("It has lost the last 2 commits of this node", "".join(log.output))
        for follower in notes, aiter(motet.follow(diary.notes, after=lost.cursor)):
            with self.assertRaises(motet.Error) as failure:
                await anext(follower)
            self.assertEqual(failure.exception.code, motet.Code.NOT_FOUND)

    async def test_a_cluster_needs_no_function_of_the_write_ahead_log(self):
        server = self.enterContext(Postgres())
        server.sql(
            "DO $$ DECLARE f regprocedure; BEGIN "
            "FOR f IN SELECT oid FROM pg_proc WHERE proname ~ '^pg_.*(wal|control)' "
            "LOOP EXECUTE format('ALTER FUNCTION %s RENAME TO %I', f, 'refused_' || f::oid); END LOOP; END $$"
        )
        ada, _ = await self.start(server.url)
        self.assertEqual(await motet.call(ada.deposit(), timeout=PATIENCE), 1)


if __name__ == "__main__":
    unittest.main()
