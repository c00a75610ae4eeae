"""What a node does with a SQLite store, or with stored work, that it cannot read."""

import asyncio
import contextlib
import pathlib
import sqlite3
import tempfile
import time
import unittest

import motet

PATIENCE = 120  # seconds
PARKED = 2**63 - 1


class Mailer(motet.Tasks, name="mailers"):
    async def send(self) -> None:
        runs.append("send")


class Wallet(motet.Entity, name="wallets", partitions=1):
    async def withdraw(self) -> None:
        runs.append("withdraw")


class Order(motet.Entity, name="orders", partitions=1):
    async def pay(self) -> None:
        self.context.post(
            self.context.entity(Wallet, "ada").withdraw(), done=self.end("done"), failed=self.end("failed")
        )

    async def mail(self) -> None:
        self.context.start_task("mail", motet.task(Mailer).send(), done=self.end("done"), failed=self.end("failed"))

    async def watch(self) -> None:
        self.context.remind("watch", self.end("reminded"), every=3600)

    async def end(self, how: str) -> None:
        runs.append(how)


runs = []


class WithStore(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "motet.db"
        runs.clear()

    def start(self, **settings):
        return motet.System({"cluster.url": f"sqlite:{self.file}", "log.level": "off", **settings})

    def sql(self, statement, *parameters, suffix=""):
        with contextlib.closing(sqlite3.connect(f"{self.file}{suffix}", timeout=PATIENCE, autocommit=True)) as database:
            return database.execute(statement, parameters).fetchall()

    async def store(self, method):
        async with self.start() as system:
            system.host(Order)
            await motet.call(method(system.entity(Order, "first")), timeout=PATIENCE)


class UnreadableWork(WithStore):
    async def run_until(self, query):
        """Returns the rows of the query, as soon as it has any."""
        async with self.start() as system:
            system.host(Order)
            system.host(Wallet)
            system.serve(Mailer, limit=1)
            deadline = time.monotonic() + PATIENCE
            while not (rows := self.sql(query)):
                self.assertLess(time.monotonic(), deadline, f"these have run: {runs}")
                await asyncio.sleep(0.02)
            return rows

    async def check_parked(self, table, condition, column):
        [(error,)] = await self.run_until(f"SELECT error FROM {table} WHERE {condition}")
        self.assertIn(f"column {column} cannot be decoded", error)
        self.assertEqual(runs, [])
        self.assertEqual(self.sql("SELECT (SELECT count(*) FROM messages) + (SELECT count(*) FROM tasks)"), [(1,)])

    async def test_post_is_parked_until_its_origin_is_repaired(self):
        await self.store(lambda order: order.pay())
        [(origin,)] = self.sql("SELECT origin FROM messages")
        cut, unknown_kind, without_calls = origin[:-3], origin[:1] + b"\x63" + origin[2:], b"\x98" + origin[1:]
        for damaged in cut, unknown_kind, without_calls:
            self.sql("UPDATE messages SET origin = ?, due = 0", damaged)
            await self.check_parked("messages", f"due = {PARKED}", "origin")
        self.sql("UPDATE messages SET origin = ?, due = 0", origin)
        await self.run_until("SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM messages)")
        self.assertEqual(runs, ["withdraw", "done"])

    async def test_repeating_reminder_is_parked_once(self):
        await self.store(lambda order: order.watch())
        self.sql("UPDATE messages SET origin = x'c1', due = 1000")
        await self.check_parked("messages", f"due = {PARKED}", "origin")

    async def test_task_with_unreadable_terms_is_parked(self):
        await self.store(lambda order: order.mail())
        self.sql("UPDATE tasks SET terms = substr(terms, 1, length(terms) - 3)")
        await self.check_parked("tasks", "state = 'parked'", "terms")

    async def test_task_with_an_unreadable_failed_is_parked(self):
        await self.store(lambda order: order.mail())
        self.sql("UPDATE tasks SET on_failure = substr(on_failure, 1, length(on_failure) - 3)")
        await self.check_parked("tasks", "state = 'parked'", "on_failure")


class UnusableStore(WithStore):
    async def check_start_fails(self, reason, **settings):
        async with self.start(**settings) as system:
            with self.assertRaisesRegex(motet.Error, reason):
                with contextlib.suppress(motet.ClosedError):  # the table of members can have ended it already
                    system.host(Order)
                await system.cluster.wait_up(PATIENCE)
            with self.assertRaisesRegex(motet.Error, reason) as ended:
                await system.wait_closed(PATIENCE)
            self.assertEqual(ended.exception.code, motet.Code.INCOMPATIBLE)

    async def test_store_of_a_later_release(self):
        await self.store(lambda order: order.pay())
        self.sql("INSERT INTO formats VALUES (999, 999, '9.9.0')")
        await self.check_start_fails("the store has format 999 from Motet 9.9.0, and this is Motet")

    async def test_table_of_members_of_a_later_release(self):
        await self.store(lambda order: order.pay())
        self.sql("INSERT INTO formats VALUES (999, 999, '9.9.0')", suffix="-members")
        await self.check_start_fails("cannot be used: .* the table of members has format 999 from Motet 9.9.0")

    async def test_store_of_another_system(self):
        await self.store(lambda order: order.pay())
        await self.check_start_fails("belongs to the system", **{"system.name": "other"})

    async def test_file_that_is_not_a_database(self):
        self.file.write_text("no database " * 100)
        await self.check_start_fails("file is not a database")

    async def test_node_without_a_cluster_ends_too(self):
        await self.store(lambda order: order.pay())
        self.sql("INSERT INTO formats VALUES (999, 999, '9.9.0')")
        async with motet.System({"store.url": f"sqlite:{self.file}", "log.level": "off"}) as system:
            system.spawn(Wallet, "wallet")
            with self.assertRaisesRegex(motet.Error, "has format 999"):
                await system.wait_closed(PATIENCE)


if __name__ == "__main__":
    unittest.main()
