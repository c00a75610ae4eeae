"""Posts from SQL. The fixture `store` is PostgreSQL below tests/durable/postgres.py, and otherwise SQLite."""

import asyncio
import contextlib
import datetime
import decimal
import enum
import json
import math
import os
import pathlib
import sqlite3
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from typing import Any, TypedDict

import pytest
from conftest import PATIENCE, with_options

import motet
from motet import _native
from motet.testkit import TestKit, await_until

POSTGRES = os.environ.get("POSTGRES_URL")
only_on_postgres = pytest.mark.skipif(not POSTGRES, reason="SQLite has no logins, and one writer at a time")
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


class Plan(enum.Enum):
    FREE_TRIAL = 1
    PRO = 2


class Log(motet.Entity, name="logs", partitions=4, publish_state=True, open_to_sql=["add_line", "keep", "trace"]):
    lines: list[int] = []
    text: str = ""

    async def add_line(self, number: int) -> None:
        self.lines.append(number)

    async def keep(
        self,
        count: int,
        price: decimal.Decimal,
        is_paid: bool,
        at: datetime.datetime,
        plan: Plan,
        data: bytes,
        ratio: float,
    ) -> None:
        self.text = f"{count} {price} {is_paid} {at.timestamp()} {plan.name} {data.hex()} {math.isnan(ratio)}"

    async def trace(self) -> None:
        self.text = motet.current_traceparent()

    async def clear(self) -> None:
        self.lines = []

    async def paid(self, outcome: int) -> None:
        self.lines.append(outcome)

    async def watch(self) -> AsyncIterator[int]:
        yield 1


class Store:
    def __init__(self, file, url=None):
        self.file, self.url = file, url
        self.settings = {"store.url": url or f"sqlite:{file}", "log.level": "off"}

    def connect(self, **login):
        """Returns a connection that commits each statement, unless that is BEGIN."""
        if not self.url:
            return contextlib.closing(sqlite3.connect(self.file, timeout=PATIENCE, isolation_level=None))
        import psycopg

        return psycopg.connect(self.url, autocommit=True, options="-c search_path=motet", **login)

    def run(self, statement):
        with self.connect() as database:
            cursor = database.execute(statement)
            return cursor.fetchall() if cursor.description else []

    def field(self, key, name):
        rows = self.run(f"SELECT CAST(value AS text) FROM rows_logs WHERE key = '{key}'")
        return json.loads(rows[0][0])[name] if rows else None

    def parked(self):
        rows = self.run(f"SELECT error FROM messages WHERE due = {2**63 - 1} ORDER BY id")
        return [error if isinstance(error, str) else error.decode() for (error,) in rows]


def insert(key, method, arguments, *, entity="logs", background=False):
    text = arguments if isinstance(arguments, str) else json.dumps(arguments)
    return (
        "INSERT INTO inbox (entity, key, method, arguments, background) "
        f"VALUES ('{entity}', '{key}', '{method}', '{text}', {background})"
    )


def line(key, number, **options):
    return insert(key, "add_line", {"number": number}, **options)


@pytest.fixture
def store(tmp_path):
    made = Store(tmp_path / "store.db", POSTGRES)
    if POSTGRES:
        made.run("DROP SCHEMA IF EXISTS motet, motet_private CASCADE")
    return made


@contextlib.asynccontextmanager
async def hosting(store, cls=Log, **settings):
    async with motet.System(store.settings | settings) as system:
        system.host(cls)
        await motet.call(system.entity(cls, "first").clear(), timeout=PATIENCE)
        yield system


async def expect(condition):
    await await_until(condition, PATIENCE)


async def test_committed_rows_run_in_their_order_and_others_never(store):
    async with hosting(store):
        with store.connect() as database:
            for end, numbers in ("ROLLBACK", [-1]), ("COMMIT", range(450)), ("COMMIT", [450]):
                database.execute("BEGIN")
                for number in numbers:
                    database.execute(line("ada", number))
                database.execute(end)
        await expect(lambda: 450 in (store.field("ada", "lines") or []))
        assert store.field("ada", "lines") == list(range(451))
        assert store.run("SELECT * FROM inbox") == []


async def test_arguments_are_read_as_the_databases_write_them(store):
    arguments = (
        '{"count": 9007199254740993.0000, "price": 12345678901234567890.10, "is_paid": 1, "plan": "free_trial", '
        '"at": "2030-01-01T02:00:00.5+02:00", "data": "AP8\\n=", "ratio": "NaN"}'
    )
    async with hosting(store):
        store.run(insert("\ufffd00ff", "keep", arguments))  # the form of a key that is not text
        parent = f"00-{TRACE}-00f067aa0ba902b7-01"
        store.run(f"INSERT INTO inbox (entity, key, method, traceparent) VALUES ('logs', 7, 'trace', '{parent}')")
        await expect(lambda: store.field(7, "text") or store.parked())
        await expect(lambda: store.field("\ufffd00ff", "text") or store.parked())
        assert store.parked() == []
        assert (
            store.field("\ufffd00ff", "text")
            == "9007199254740993 12345678901234567890.10 True 1893456000.5 FREE_TRIAL 00ff True"
        )
        assert TRACE in store.field(7, "text")


async def test_a_row_that_does_not_fit_is_parked_with_its_reason_and_later_ones_run(store):
    closed = "that is open to SQL; its option open_to_sql has add_line, keep, trace"
    unfit = [
        ("clear", {}, f'logs has no method "clear" {closed}'),
        ("paid", {"outcome": 1}, f'logs has no method "paid" {closed}'),
        ("add_line.reply", {"value": 1}, closed),
        ("add_line", {"number": "one"}, "number: an integer is expected, not the given text"),
        ("add_line", {"number": 1.5}, "number: an integer is expected, not a float"),
        ("add_line", {}, "number: the field is missing"),
        ("add_line", {"number": 1, "nmuber": 2}, "does not know addline(nmuber)"),
        ("add_line", '{"number": ' + "[" * 500 + "]" * 500 + "}", "nested deeper than 64"),
    ]
    async with hosting(store):
        store.run(line("ada", 1))
        for method, arguments, _ in unfit:
            store.run(insert("ada", method, arguments))
        store.run(line("ada", 2))
        await expect(lambda: store.field("ada", "lines") == [1, 2])
        for error, (_, _, reason) in zip(store.parked(), unfit, strict=True):
            assert error.startswith("the row of the inbox does not fit: ") and reason in error


async def test_only_the_type_of_a_parameter_makes_a_reference_or_a_time(store):
    class Forms(Log, open_to_sql=["define"]):
        async def define(self, schema: Any, names: dict[str, str], owner: motet.ActorRef | int) -> None:
            self.text = json.dumps([schema, names], sort_keys=True)

    schema, names = [{"$ref": "#/$defs/address"}, {"$date": "2026-01-02T03:04:05Z"}], {"$date": "today", "to": "ada"}
    async with hosting(store, Forms):
        for owner in {"$ref": "/system/store"}, 7:
            store.run(insert("ada", "define", {"schema": schema, "names": names, "owner": owner}))
        await expect(lambda: store.field("ada", "text") or len(store.parked()) > 1)
        (error,) = store.parked()
        assert "owner: only the reference of an entity" in error
        assert json.loads(store.field("ada", "text")) == [schema, names]


async def test_a_large_integer_is_indexed_exactly_or_refused(store):
    class Files(Log, indexes=["unique digest", "size", "parts: size"]):
        digest: motet.UInt64 | None = None
        size: int = 0
        parts: motet.RowList[TypedDict("Part", {"size": int})]

        async def describe(self, digest: motet.UInt64 | None, size: int = 0, part: int = 0) -> None:
            self.digest, self.size = digest, size
            self.parts.append({"size": part})

    async with hosting(store, Files) as system:
        for key, digest in enumerate([None, None, 1, 2**63, 2**63 + 1, 2**64 - 1]):
            await system.entity(Files, key).describe(digest, 2**63 - 1, -(2**63))
        with pytest.raises(motet.ConstraintViolation):
            await system.entity(Files, "copy").describe(2**63 + 1)
        assert store.run(f"SELECT key FROM rows_logs WHERE NULLIF(value->'digest', 'null') = '{2**63 + 1}'") == [("4",)]
        for sizes in (2**63, 0), (0, 2**63):
            with pytest.raises(motet.Error, match=r"size is 2\^63 or more, which the index"):
                await system.entity(Files, "large").describe(None, *sizes)
        assert store.field("large", "size") is None


async def test_a_row_that_only_the_types_of_the_program_refuse_is_parked_too(store):
    class Tagged(Log, open_to_sql=["add_line", "tag"]):
        async def tag(self, tags: set[str]) -> None: ...

    async with hosting(store, Tagged):
        store.run(insert("ada", "tag", {"tags": ["a", "a"]}))
        store.run(line("ada", 1))
        await expect(lambda: store.field("ada", "lines") == [1])
        (error,) = store.parked()
        assert "tags[1]: the item is there twice" in error


async def test_the_table_refuses_what_no_host_could_take(store):
    async with hosting(store):
        for column, statement in [
            ("key", line("", 1)),
            ("key", line("k" * 513, 1)),
            ("method", insert("ada", "", {})),
            ("entity", line("ada", 1, entity="")),
            ("arguments", insert("ada", "add_line", [1])),
            ("arguments", insert("ada", "add_line", {"text": "x" * 262144})),
            ("key", "INSERT INTO inbox (entity, method) VALUES ('logs', 'trace')"),
        ]:
            with pytest.raises(Exception, match=f'(inbox: |constraint "|column "){column}'):
                store.run(statement if POSTGRES else statement.replace("INSERT", "INSERT OR IGNORE"))
        store.run(line("ada", 1, entity="lgos"))
        with pytest.raises(Exception, match='(inbox: |constraint ")key'):
            store.run("UPDATE inbox SET entity = 'logs', key = ''")


async def test_a_host_refuses_to_open_what_sql_must_not_reach():
    async with motet.System({"store.url": "memory", "log.level": "off"}) as system:
        for method, reason in ("paid", "takes an outcome"), ("watch", "returns a stream"), ("cleer", "has no method"):
            with pytest.raises(motet.Error, match=f"open_to_sql: .*{reason}"):
                system.host(with_options(Log, open_to_sql=[method]))


async def test_one_statement_calls_each_key_that_it_selects(store):
    async with hosting(store) as system:
        await asyncio.gather(*(system.entity(Log, key).add_line(key % 2) for key in range(900)))
        store.run("""INSERT INTO inbox (entity, key, method, arguments, background)
                     SELECT 'logs', key, 'add_line', '{"number": 2}', true FROM rows_logs
                     WHERE CAST(value->'lines'->>0 AS bigint) = 1""")
        await expect(lambda: not store.run("SELECT id FROM inbox UNION ALL SELECT id FROM messages"))
        counts = store.run(
            "SELECT CAST(value->'lines' AS text), count(*) FROM rows_logs WHERE key <> 'first' GROUP BY 1"
        )
        assert sorted((json.loads(lines), count) for lines, count in counts) == [([0], 450), ([1, 2], 450)]


@only_on_postgres
async def test_an_open_transaction_delays_only_its_own_rows(store):
    async with hosting(store):
        with store.connect() as slow, slow.transaction():
            slow.execute(line("ada", 1))
            store.run(line("ada", 2))
            await expect(lambda: store.field("ada", "lines") == [2])
        await expect(lambda: store.field("ada", "lines") == [2, 1])


@only_on_postgres
async def test_background_rows_pass_a_key_whose_row_is_locked(store):
    async with hosting(store) as system:
        await system.entity(Log, "0").add_line(1)
        with store.connect() as other:
            other.execute("BEGIN; SELECT FROM rows_logs WHERE key = '0' FOR UPDATE")
            store.run(
                "INSERT INTO inbox (entity, key, method, arguments, background) "
                """SELECT 'logs', key, 'add_line', '{"number": 2}', true FROM generate_series(0, 500) key"""
            )
            await expect(lambda: store.field(500, "lines") == [2])
        await expect(lambda: store.field(0, "lines") == [1, 2])


@only_on_postgres
@pytest.mark.parametrize("mode", ["SHARE", "ACCESS EXCLUSIVE"])
async def test_a_locked_inbox_is_a_problem_and_holds_up_no_call(store, mode):
    async with hosting(store):
        pass
    store.run(line("ada", 1))
    with store.connect() as owner:
        owner.execute(f"BEGIN; LOCK inbox IN {mode} MODE")
        async with hosting(store) as system:
            await expect(lambda: 'motet_problems{kind="store"} 1' in system.metrics())
            await system.entity(Log, "ada").add_line(2)
            owner.execute("COMMIT")
            await expect(lambda: store.field("ada", "lines") == [2, 1])


@only_on_postgres
async def test_the_grants_of_the_docs_let_a_login_insert_and_nothing_else(store):
    page = pathlib.Path(__file__).parents[3] / "docs/inbox.md"
    grants = [each for each in page.read_text().splitlines() if each.startswith("GRANT")]
    async with hosting(store):
        store.run("CREATE ROLE web LOGIN PASSWORD 'secret';" + "".join(grants))
        with store.connect(user="web", password="secret") as web:
            web.execute(line("ada", 1))
            for statement in [
                "SELECT * FROM inbox",
                "DELETE FROM inbox",
                "DO $$ BEGIN LOCK inbox; END $$",
                "INSERT INTO inbox (id, entity, key, method) OVERRIDING SYSTEM VALUE VALUES (1, 'logs', 'a', 'trace')",
                "CALL move_inbox('logs', false, '/user/logs', 4, '{}', '', '', 0, 0, NULL, NULL, NULL)",
                "SELECT * FROM list_inbox('{\"(logs,f,f)\"}', 1)",
            ]:
                with pytest.raises(Exception, match="permission denied"):
                    web.execute(statement)
        await expect(lambda: store.field("ada", "lines") == [1])


def command(*arguments):
    program = pathlib.Path(motet.__file__).absolute().parents[2] / "cli/motet"
    return subprocess.check_output([program, *arguments], text=True)


async def test_erasing_a_key_deletes_its_rows_so_that_they_do_not_bring_it_back(store):
    async with hosting(store):
        pass
    store.run(line("ada", 1))
    store.run(line("ada", 2, background=True))
    store.run(line("ada", 3, entity="others"))
    store.run(line("bob", 4))
    assert command("erase", "logs/ada", "--store", store.settings["store.url"]) == "erased logs/ada\n"
    assert store.run("SELECT entity, key FROM inbox ORDER BY id") == [("others", "ada"), ("logs", "bob")]


async def test_a_key_that_is_erased_during_a_backfill_stays_erased(store):
    async with hosting(store):
        store.run("""WITH RECURSIVE numbers(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n < 4999)
                     INSERT INTO inbox (entity, key, method, arguments, background)
                     SELECT 'logs', CAST(n % 50 AS text), 'add_line', '{"number": 1}', true FROM numbers""")
        await expect(lambda: store.field(7, "lines"))
        await asyncio.to_thread(command, "erase", "logs/7", "--store", store.settings["store.url"])
        await expect(lambda: not store.run("SELECT id FROM inbox UNION ALL SELECT id FROM messages"))
        assert [store.field(key, "lines") for key in range(50)] == [[1] * 100] * 7 + [None] + [[1] * 100] * 42


@only_on_postgres
async def test_a_copy_takes_the_rows_along_and_a_fork_deletes_them(store):
    source = Store(store.file)
    async with hosting(source):
        pass
    for number in range(300):
        source.run(line("ada", number))
    command("state", "copy", POSTGRES, "--store", source.settings["store.url"])
    async with hosting(store):
        await expect(lambda: store.field("ada", "lines") == list(range(300)))
    store.run(line("ada", -1))
    for each, count in (source, 300), (store, 1):
        assert (
            command("state", "fork", "--store", each.settings["store.url"])
            == f"0\nrows deleted from the inbox: {count}\n"
        )
        assert each.run("SELECT id FROM inbox") == []


HOST = """
import asyncio, sys, motet, test_inbox
async def main():
    async with motet.System({"cluster.url": sys.argv[1], "log.level": "off"}) as system:
        system.host(test_inbox.Log)
        await motet.call(system.entity(test_inbox.Log, "first").clear(), timeout=120)
        print(flush=True)
        await asyncio.Event().wait()
asyncio.run(main())
"""


@pytest.mark.skipif(not POSTGRES, reason="it takes too long for the gate")
@pytest.mark.parametrize("url", [POSTGRES, None], ids=["postgres", "sqlite"])
async def test_rows_of_several_writers_take_effect_once_and_in_order_while_hosts_are_killed(store, url):
    store, hosts, is_over = Store(store.file, url), [], False

    async def start_host():
        command = [sys.executable, "-c", HOST, store.settings["store.url"]]
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        hosts.append(subprocess.Popen(command, env=environment, stdout=subprocess.PIPE))
        assert await asyncio.to_thread(hosts[-1].stdout.readline)

    def write(key):
        committed = []
        with store.connect() as database:
            while not is_over:
                number = len(committed)
                for end in "ROLLBACK", "COMMIT":
                    database.execute("BEGIN" if url else "BEGIN IMMEDIATE")
                    database.execute(line(key, number if end == "COMMIT" else -1, background=key == "c"))
                    database.execute(end)
                committed.append(number)
                while not is_over and number > len(store.field(key, "lines") or []) + 20:
                    time.sleep(0.01)
        return committed

    try:
        await start_host()
        writers = asyncio.gather(*(asyncio.to_thread(write, key) for key in "abc"))
        for _ in range(3):
            count = len(store.field("a", "lines") or []) + 100
            await expect(lambda count=count: len(store.field("a", "lines") or []) > count)
            hosts[-1].kill()
            await start_host()
        is_over = True
        written = await writers
        await expect(lambda: not store.run("SELECT id FROM inbox UNION ALL SELECT id FROM messages"))
        assert [store.field(key, "lines") for key in "abc"] == written
    finally:
        is_over = True
        for host in hosts:
            host.kill()
            host.communicate()


# In the test kit

CLUSTER = {"cluster.url": "sqlite:test.db", "log.level": "off"}


def in_kit(tmp_path, story):
    store = Store(tmp_path / "kit.db")
    kit = TestKit(file=str(store.file))
    kit.run(story(kit, store), within=1e9)


def test_the_kit_runs_a_row_before_it_skips_time(tmp_path):
    async def story(kit, store):
        async with motet.System(CLUSTER) as system:
            system.host(Log)
            for number in range(3):
                store.run(line("ada", number))
                await asyncio.sleep(365 * 86400)
                assert store.field("ada", "lines") == list(range(number + 1))
            store.run(line("bob", 1))
            await asyncio.sleep(0.25)
            assert store.field("bob", "lines") == [1]

    in_kit(tmp_path, story)


def test_rows_that_no_node_takes_are_a_problem_until_one_does(tmp_path):
    async def story(kit, store):
        async with motet.System(CLUSTER) as system:
            system.host(with_options(Log, open_to_sql=[]))
            await asyncio.sleep(60)
            assert 'motet_problems{kind="unhosted"} 0' in system.metrics()
            store.run(line("ada", 1))
            store.run(line("ada", 2, entity="lgos", background=True))
            await asyncio.sleep(60)
            assert 'motet_problems{kind="unhosted"} 2' in system.metrics()
            store.run("UPDATE inbox SET entity = 'logs'")
        async with motet.System(CLUSTER) as system:
            system.host(Log)
            await asyncio.sleep(60)
            assert sorted(store.field("ada", "lines")) == [1, 2]
            assert 'motet_problems{kind="unhosted"} 0' in system.metrics()

    in_kit(tmp_path, story)


def test_a_row_for_another_release_waits_for_it(tmp_path):
    class Newer(motet.Entity, name="logs", partitions=4, publish_state=True, open_to_sql=["add_line", "clear"]):
        lines: list[int] = []
        text: str = ""

        async def add_line(self, number: int, data: bytes = b"") -> None:
            self.lines += [number, *data]

        async def clear(self) -> None:
            self.lines = []

    async def story(kit, store):
        for cls in Newer, Log, Newer:
            async with motet.System(CLUSTER) as system:
                system.host(cls)
                if cls is Log:
                    store.run(insert("ada", "add_line", {"number": 1, "data": "Ag=="}))
                    store.run(line("ada", 3))
                    store.run(line("bob", 1))
                    store.run(insert("bob", "clear", {}))
                await asyncio.sleep(30)
                if cls is Log:
                    assert [store.field("ada", "lines"), store.field("bob", "lines"), store.parked()] == [None, [1], []]
        assert [store.field("ada", "lines"), store.field("bob", "lines")] == [[1, 2, 3], []]

    in_kit(tmp_path, story)


@pytest.mark.parametrize("opener", ["old", "new"])
def test_rows_reach_the_keys_of_the_only_release_that_opens_their_class(tmp_path, opener):
    async def story(kit, store):
        def count_done():
            return sum(store.field(key, "lines") == [1] for key in range(40))

        async with motet.System(CLUSTER) as old, motet.System(CLUSTER) as new:
            for name, system in ("old", old), ("new", new):
                system.host(with_options(Log, open_to_sql=["add_line"] if name == opener else []))
                await asyncio.sleep(30)  # simulated; the release gets its number and its share of the keys
            for key in range(40):
                store.run(line(key, 1))
            await await_until(count_done, 5)
            await asyncio.sleep(5)  # the other release must not run its rows
            assert count_done() < 40
            await (new if opener == "old" else old).close()
            await await_until(lambda: count_done() == 40, 30)
            assert store.parked() == []

    in_kit(tmp_path, story)


def test_background_rows_move_in_portions_and_pass_a_key_that_hangs(tmp_path):
    class Slow(Log, open_to_sql=["add_line"]):
        async def add_line(self, number: int) -> None:
            await asyncio.sleep(500 if self.context.key == "stuck" else 0)
            self.lines.append(number)

    async def story(kit, store):
        _native.testkit_control(kit._kit, "limit inbox-rows 5")
        _native.testkit_control(kit._kit, "commit-delay 20")
        async with motet.System(CLUSTER) as system:
            system.host(Slow)
            await system.entity(Slow, "first").clear()
            for key in "stuck", *range(200):
                store.run(line(key, 1, background=True))
            store.run(line("ada", 1))
            await asyncio.sleep(0.3)
            assert store.field("ada", "lines") == [1] and store.field(199, "lines") is None
            for _ in range(1000):
                assert store.run("SELECT count(*) FROM messages")[0][0] <= 7
                await asyncio.sleep(0.01)
            assert store.field(199, "lines") == [1] and store.field("stuck", "lines") is None

    in_kit(tmp_path, story)


def test_background_rows_for_one_key_keep_its_pace(tmp_path):
    class Slow(Log, open_to_sql=["add_line"]):
        async def add_line(self, number: int) -> None:
            await asyncio.sleep(0.02)
            self.lines = [number]

    async def story(kit, store):
        async with motet.System(CLUSTER) as system:
            system.host(Slow)
            await system.entity(Slow, "ada").clear()
            store.run(
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000) "
                "INSERT INTO inbox (entity, key, method, arguments, background) "
                "SELECT 'logs', 'ada', 'add_line', json_object('number', i), 1 FROM n"
            )
            while store.field("ada", "lines") != [2000]:
                assert store.run("SELECT count(*) FROM messages")[0][0] <= 251
                await asyncio.sleep(1)

    in_kit(tmp_path, story)


def test_a_class_that_is_not_open_costs_no_look_at_the_inbox(tmp_path):
    async def story(kit, store):
        async with motet.System(CLUSTER) as system:
            system.host(with_options(Log, open_to_sql=[]))
            await asyncio.sleep(20)
            before = int(_native.testkit_control(kit._kit, "requests"))
            await asyncio.sleep(20)
            assert int(_native.testkit_control(kit._kit, "requests")) - before < 60

    in_kit(tmp_path, story)
