"""What `motet stuck` says about stored work that does not move, and about other users of the database.

stored_work_test.py BUILD_FOLDER Sqlite|Postgresql

Most problems take many seconds to appear, so each test stages several at once.
"""

import asyncio
import contextlib
import itertools
import re
import subprocess
import sys
import unittest
from dataclasses import dataclass

from outages_test import PATIENCE, Nodes, Postgres, motet

SQLITE_SHELL = """
import sqlite3, sys
database = sqlite3.connect(sys.argv[1], timeout=120, isolation_level=None)
for line in sys.stdin:
    print(database.execute(line).fetchall()[:1], flush=True)
"""


@dataclass
class Line:
    text: str


class Mailer(motet.Tasks, name="mailers"):
    async def send(self, seconds: float) -> None:
        if seconds < 0:
            raise ValueError("no mail server")
        await asyncio.sleep(seconds)


class Printer(motet.Tasks, name="printers"):
    async def send(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


class Fax(motet.Tasks, name="faxes"):
    async def send(self, seconds: float) -> None:
        pass


class Payment(motet.Entity, name="payments"):
    async def charge(self) -> None:
        pass


class Shop(motet.Entity, name="shops", partitions=4):
    visits: int = 0
    lines: motet.RowList[Line]
    notes: motet.RowList[Line]

    async def visit(self) -> None:
        self.visits += 1

    async def say(self, text: str) -> None:
        self.lines.append(Line(text))

    async def note(self) -> None:
        self.notes.append(Line(""))

    async def pay(self) -> None:
        self.context.post(self.context.system.entity(Payment, self.context.key).charge())

    async def later(self, seconds: float) -> None:
        self.context.remind("later", self.visit(), after=seconds)

    async def work(self, kind: str, seconds: float, delay: float = 0) -> None:
        task = motet.task({"mail": Mailer, "print": Printer, "fax": Fax}[kind])
        self.context.cancel_task(kind)
        self.context.start_task(kind, task.send(seconds), delay=delay)


class Incidents:
    """The tests for both databases."""

    async def shops(self, name="first", **options):
        class Hosted(Shop, **options): ...

        system = await self.start(name)
        system.host(Hosted)
        await motet.call(system.entity(Shop, "ada").visit(), timeout=PATIENCE)
        return system, lambda key: system.entity(Shop, str(key))

    async def find(self, kind, text, *about):
        """Waits for a problem, checks its group and key, and returns its text."""
        (found,) = [each for each in await self.named(kind, text) if text in each["text"]]
        print(found["kind"], found["text"], file=sys.stderr)
        self.assertEqual((found["group"], found["key"])[: len(about)], about, found)
        return found["text"]

    async def real_problems(self):
        """An overloaded machine really pauses a process, and slows its store."""
        return [
            each
            for each in await self.problems()
            if each["kind"] not in ("paused", "silent") and "requests take" not in each["text"]
        ]

    async def gone(self, text=""):
        async with asyncio.timeout(PATIENCE):
            while any(text in each["text"] for each in await self.real_problems()):
                await asyncio.sleep(0.3)

    async def session(self, *statements):
        """Returns another program that has run these statements, and stays connected."""
        pipe = subprocess.PIPE
        shell = await asyncio.create_subprocess_exec(*self.shell, stdin=pipe, stdout=pipe)
        self.addAsyncCleanup(self.end, shell)
        shell.stdin.write("".join(f"{each};\n" for each in (*statements, "SELECT 'done'")).encode())
        while b"done" not in (line := await shell.stdout.readline()):
            self.assertTrue(line, statements)
        return shell

    async def end(self, shell):
        shell.stdin.close()
        await shell.wait()

    async def test_posts_and_tasks_that_do_not_move(self):
        system, shop = await self.shops()
        system.serve(Mailer, limit=5)
        system.serve(Printer, limit=1, rate=0.2)
        for key in "ada", "bob":
            await shop(key).pay()
            await shop(key).work("fax", 0)
            await asyncio.sleep(0.01)  # the store counts milliseconds, and Ada's work must be the oldest
        await shop("eve").work("mail", -1)
        keys = itertools.count()
        self.repeat(lambda: motet.call(shop(next(keys)).work("print", 5)), pause=0.2)
        text = await self.find("unhosted", "2 stored calls wait for /user/payments", "/user/payments", "ada")
        self.assertIn("the oldest, for payments/ada,", text)
        await self.find("unhosted", "2 tasks of the kind faxes", "/user/shops", "ada")
        self.assertIn("no mail server", await self.find("failing", "mailers", "/user/shops", "eve"))
        system.host(Payment)
        system.serve(Fax, limit=1)
        await self.gone("payments")
        await self.gone("faxes")
        self.assertIn("this node sets rate=0.2", await self.find("backlog", "keeps growing", "/user/shops"))

    async def test_a_cluster_without_entities_sees_what_is_left_in_its_store(self):
        system, shop = await self.shops("old")
        await shop("ada").work("fax", 0)
        await shop("bob").later(3600)
        await shop("eve").later(8)
        await system.close()
        settings = {"log.level": "off", "cluster.url": self.url, "control.socket": f"{self.folder}/first"}
        await self.enterAsyncContext(motet.System(settings))
        await self.find("unhosted", "1 stored call waits for /user/shops", "/user/shops", "eve")
        await self.find("unhosted", "1 task of the kind faxes", "/user/shops", "ada")

    async def test_a_reminder_of_entities_whose_host_was_stopped(self):
        system = await self.start()
        host = system.host(Shop)
        await motet.call(system.entity(Shop, "eve").later(5), timeout=PATIENCE)
        host.stop()
        await self.find("backlog", "1 stored call waits for /user/shops", "/user/shops", "eve")

    async def test_an_unreadable_state_is_shown_until_it_is_gone(self):
        def wallet_of(system, hint):
            class Wallet(motet.Entity, name="wallets", partitions=2):
                balance: hint | None = None

                async def fill(self) -> None:
                    self.balance = hint(10)

            system.host(Wallet)
            return system.entity(Wallet, "a b/ü")

        old = await self.start("old")
        await motet.call(wallet_of(old, str).fill(), timeout=PATIENCE)
        await old.close()
        with self.assertRaisesRegex(motet.Error, "cannot be read"):
            await motet.call(wallet_of(await self.start(), int).fill(), timeout=PATIENCE)
        await self.find("mismatch", "cannot be read", "/user/wallets", "a b/ü")
        await self.session(f"DELETE FROM {self.schema}states")
        await self.gone()

    async def test_tables_that_users_have_changed(self):
        system, shop = await self.shops()
        await self.session(f"CREATE UNIQUE INDEX one ON {self.schema}rows_shops_lines ((value->>'text'))")

        async def say_in_vain(count):
            for key in range(count):
                with self.assertRaises(motet.ConstraintViolation):
                    await shop(key).say("hello")

        await shop("ada").say("hello")
        await say_in_vain(4)
        await self.session(f"DROP TABLE {self.schema}rows_shops_notes")
        for _ in range(3):
            with contextlib.suppress(motet.Error):
                await shop("bob").note()
        self.assertIn("rows_shops_notes", await self.find("failing", "shops.note has failed", "/user/shops", "bob"))
        self.assertNotIn("constraint", str(await self.problems()))
        await system.close()

        system, shop = await self.shops()
        for text in "a", "b":
            await say_in_vain(5)
            await shop("ada").say(text)
        text = await self.find("failing", "shops.say has failed in 10 of its last 12 runs", "/user/shops")
        self.assertRegex(text, "(?i)unique constraint")
        for number in range(30):
            await shop("ada").say(str(number))
        await self.gone()

    async def test_an_unsafe_addition_to_a_table_of_a_running_class(self):
        await self.shops()
        table = f"{self.schema}rows_shops_lines"
        await self.session("CREATE TABLE users (name text PRIMARY KEY)")
        await self.session(f"ALTER TABLE {table} ADD author text REFERENCES users ON DELETE CASCADE")
        await self.find("store", "no longer safe to use: rows_shops_lines: its foreign key", "/user/shops")
        await self.session(f"ALTER TABLE {table} DROP author")
        await self.gone()

    async def test_a_constraint_stops_the_filling_of_a_table(self):
        system, shop = await self.shops(publish_state=True)
        await system.close()
        system, shop = await self.shops()
        for key in "bob", "eve":
            await shop(key).visit()
        await self.session(f"CREATE UNIQUE INDEX one ON {self.schema}rows_shops ((value->>'visits'))")
        await system.close()

        class Published(Shop, publish_state=True): ...

        (await self.start()).host(Published)
        await self.find("store", "cannot be published: rows_shops", "/user/shops")

    async def test_a_session_blocks_the_commits(self):
        system, shop = await self.shops()
        blocker = await self.session(*self.blocking)
        visit = asyncio.ensure_future(motet.call(shop("ada").visit(), timeout=PATIENCE))
        self.assertRegex(await self.find("store", "has blocked the commits"), self.name_of(blocker))
        await self.end(blocker)
        await visit
        await self.gone()

    async def test_a_busy_cluster_has_no_problem_but_an_old_snapshot(self):
        system, shop = await self.shops(followed=["lines"])
        other, _ = await self.shops("second", followed=["lines"])
        other.serve(Mailer, limit=4)
        system.serve(Printer, limit=1)
        calls = [shop(key).work("print", 1) for key in range(100)]  # a queue that shrinks
        calls += [shop(key).work("mail", 1000, delay=0 if key < 8 else 3600) for key in range(100)]
        calls += [shop(key).later(3600) for key in range(100)]
        await asyncio.gather(*(motet.call(each, timeout=PATIENCE) for each in calls))
        keys = itertools.cycle(range(50))
        self.repeat(lambda: motet.call(shop(next(keys)).say("hello")), pause=0.02)

        async def follow(key):
            async for _ in motet.follow(shop(key).lines):
                pass

        for key in range(40, 60):  # half of these lists never change
            self.addCleanup(asyncio.create_task(follow(key)).cancel)
        reader = await self.session(*self.reading)
        async with asyncio.timeout(PATIENCE):
            while not (problems := await self.real_problems()):
                await asyncio.sleep(0.5)
        self.assertEqual([each["kind"] for each in problems], ["slow-store"], problems)
        self.assertRegex(await self.find("slow-store", "has kept a snapshot"), self.name_of(reader))
        await self.end(reader)
        await self.gone()
        for key in range(8):  # a close would wait for these
            await shop(key).work("mail", 0)


class Sqlite(Incidents, Nodes):
    schema = ""
    blocking = ("BEGIN IMMEDIATE",)
    reading = "BEGIN", "SELECT count(*) FROM states"

    @property
    def shell(self):
        return sys.executable, "-c", SQLITE_SHELL, f"{self.folder}/db"

    def name_of(self, shell):
        return rf"process {shell.pid} \(user \w+, application python"


class Postgresql(Incidents, Nodes):
    """The nodes have a login that sees neither the state nor the times of other sessions."""

    schema = "motet."
    blocking = "BEGIN", "LOCK motet_private.write_lock"
    reading = "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT count(*) FROM motet.states"

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.server = server = self.enterContext(Postgres(max_prepared_transactions=1, wal_level="logical"))
        server.sql(f"CREATE USER shop PASSWORD '{server.password}'; GRANT CREATE ON DATABASE postgres TO shop")
        self.url = server.url.replace("//motet:", "//shop:")
        self.shell = server.programs / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", server.url

    def name_of(self, _):
        number = self.server.sql("SELECT pid FROM pg_stat_activity WHERE state = 'idle in transaction'")
        return re.escape(f"session {number} (user motet, application psql)")

    async def test_the_report_behind_a_waiting_change_of_a_table_is_named_first(self):
        system, shop = await self.shops()
        report = await self.session("BEGIN", "SELECT * FROM motet.rows_shops_lines")
        change = asyncio.ensure_future(self.session("ALTER TABLE motet.rows_shops_lines ADD more int"))
        self.repeat(lambda: motet.call(shop("ada").say("hello"), timeout=PATIENCE))
        text = await self.find("store", "(user motet")
        self.assertRegex(text, self.name_of(report) + " holds a lock.*also in the way: session")
        await self.end(report)
        await change

    async def test_the_session_that_builds_an_index_is_named_with_its_table(self):
        system, shop = await self.shops()
        index = await self.session("BEGIN", "CREATE INDEX ON motet.rows_shops_lines (value)")
        self.repeat(lambda: motet.call(shop("ada").say("hello"), timeout=PATIENCE))
        text = await self.find("store", "(user motet")
        self.assertRegex(text, "shops/ada has waited for the table.* rows_shops_lines .*: " + self.name_of(index))
        await self.end(index)
        await self.gone("rows_shops_lines")

    async def test_a_prepared_transaction_and_a_slot(self):
        system, shop = await self.shops()
        self.server.sql("SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')")
        self.repeat(lambda: motet.call(shop("bob").visit(), timeout=PATIENCE))
        await self.find("slow-store", "the replication slot forgotten (inactive)")
        await self.session("BEGIN", "SELECT FROM motet.states FOR UPDATE", "PREPARE TRANSACTION 'lost'")
        await self.find("store", "the prepared transaction 'lost' (user motet) has blocked")
        self.server.sql("ROLLBACK PREPARED 'lost'")

    async def test_a_login_without_the_views_of_the_server_still_works(self):
        self.server.sql("REVOKE SELECT ON pg_stat_activity, pg_prepared_xacts, pg_replication_slots FROM PUBLIC")
        system, shop = await self.shops()
        await shop("ada").pay()
        await self.named("unhosted", "/user/payments", never="store")
        self.assertRegex(system.metrics(), r"(?m)^motet_store_errors_total 0")


if __name__ == "__main__":
    unittest.main()
