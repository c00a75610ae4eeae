"""What operators see and do with the store of real nodes: state_test.py MOTET [CLASS...]"""

import asyncio
import base64
import contextlib
import dataclasses
import functools
import getpass
import json
import logging
import pathlib
import re
import sqlite3
import sys
import time
import unittest

from nodes import FAST, PATIENCE, Scratch, reserve_port

import motet

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "durable"))

from postgres import Postgres  # noqa: E402

USER = f"user {getpass.getuser()}"
BROKEN = asyncio.Event()  # while it is set, the counters fail


@dataclasses.dataclass
class Total:
    amount: int


class Counter(motet.Entity, name="counters"):
    amount: int = 0

    async def add(self, amount: int) -> Total:
        if BROKEN.is_set():
            raise ValueError("the counter is broken")
        self.amount += amount
        return Total(self.amount)


class Vault(motet.Entity, name="vaults", partitions=1):
    secret: bytes = b""

    async def keep(self, secret: bytes) -> None:
        self.secret = secret


class Mailer(motet.Tasks, name="mailers"):
    def __init__(self, log):
        self.log = log

    async def send(self, name: str) -> None:
        self.log.append(f"{name} begins")
        if name == "bad" and "mended" not in self.log:
            raise OSError("no mail server")
        try:
            await asyncio.sleep(3600 if name == "slow" else 0)
        finally:
            self.log.append(f"{name} ends")


class Customer(motet.Entity, name="customers", partitions=1):
    failures: list[str] = []

    async def mail(self, names: list[str], group: str | None = None, delay: float = 0) -> None:
        for name in names:
            task, failed = motet.task(Mailer).send(name), None if name == "bad" else self.gave_up(motet.OUTCOME)
            self.context.start_task(name, task, failed=failed, attempts=1, group=group, delay=delay)

    async def gave_up(self, outcome: motet.Failure) -> None:
        self.failures.append(outcome.code.name)

    async def count_cancels(self) -> list[int]:
        return [self.failures.count("CANCELED")]


def counters_of(system, name="counters", hosts=True, **options):
    """Returns a function from a key to its counter, which has a class with this name and these options."""

    class Named(Counter, name=name, partitions=4, **options): ...

    if hosts:
        system.host(Named)
    return functools.partial(system.entity, Named)


def add(counter, amount=1, timeout=PATIENCE):
    return motet.call(counter.add(amount), timeout=timeout)


def post(counter, amount=1):
    return motet.post(counter.add(amount), timeout=PATIENCE)


class WithNodes(Scratch, unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        super().setUp()
        self.url = f"sqlite:{self.folder}/a.db"
        self.login = USER
        self.log = []
        handler = logging.Handler()
        handler.emit = lambda record: self.log.append(f"{getattr(record, 'category', '')}: {record.getMessage()}")
        logging.getLogger("motet").addHandler(handler)
        self.addCleanup(logging.getLogger("motet").removeHandler, handler)
        self.addCleanup(BROKEN.clear)

    async def start(self, name="a", seed=None, url=None, **settings):
        """The name is that of its control socket."""
        asyncio.get_running_loop().set_debug(False)
        own = {
            "system.name": "shop",
            "control.socket": str(self.folder / name),
            "store.url": url or self.url,
            "cluster.failure-detector.acceptable-pause": "30s",
        }
        system = await self.enterAsyncContext(motet.System({**FAST, **own, **settings}))
        if settings.get("cluster.enabled", True):
            system.cluster.join((seed or system).address)
            await system.cluster.wait_up(PATIENCE)
        return system

    async def output(self, *command, at=("--socket", "a"), code=0):
        done = await asyncio.to_thread(self.run_motet, *command, *at)
        if code is not None:
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    async def rows(self, *command, **options):
        return [json.loads(line) for line in (await self.output("state", *command, **options)).splitlines()]

    async def changes(self, *selection, **options):
        """Returns the operator, the command and the key of each entry, the oldest first."""
        rows = await self.rows("changes", *selection, "--json", **options)
        return [(row["who"], row["what"].partition(" at motet")[0], row["key"]) for row in reversed(rows)]

    async def expect(self, text, get):
        """Repeats a function until its result or its error has a text, and returns that."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                found = get()
                found = str(await found if hasattr(found, "__await__") else found)
            except motet.Error as error:
                found = f"{error.code.name}: {error}"
            if text in found or time.monotonic() > deadline:
                self.assertIn(text, found)
                return found
            await asyncio.sleep(0.05)


class OfEachStore:
    async def test_tasks_are_listed_paused_retried_and_canceled(self):
        system, log = await self.start(), []
        system.host(Customer)
        ada, bob = system.entity(Customer, "ada"), system.entity(Customer, "bob")
        tasks = functools.partial(self.output, "tasks", at=("--store", self.url))
        await ada.mail(["bad", "slow"])
        await bob.mail([str(number) for number in range(1001)], "acme", 3600)  # more than a page
        self.assertIn("mailers\tunserved\t2\t1001\t0\t0\t0\t", await tasks())
        self.assertIn("shows the kinds", await tasks("pause", "mailer", code=1))
        self.assertIn("no such task", await tasks("cancel", "mailer", code=1))
        self.assertIn("failing", await tasks("cancel", "mailers", "--status", "bad", code=1))
        await tasks("cancel", code=2)
        await tasks("pause", "mailers")
        system.serve(motet.Props(Mailer, log), limit=2)
        self.assertRegex(await self.expect("paused", lambda: self.output("top", "--once")), "mailers +paused +2 ")
        self.assertEqual(log, [])
        await self.output("tasks", "resume", "mailers")
        parked = json.loads(await self.expect("no mail server", lambda: tasks("list", "--status", "parked", "--json")))
        self.assertEqual([parked[name] for name in ("key", "name", "attempts")], ["ada", "bad", 1])
        self.assertIn("`discard all` also apply to the parked tasks (1)", await self.output("state", "parked"))
        log.append("mended")
        self.assertEqual(await tasks("retry", "mailers"), "1\n")
        await self.expect("bad ends", lambda: log)
        self.assertEqual(await tasks("cancel", "mailers", "--entity", "customers/ada", "--name", "slow"), "1\n")
        await self.expect("slow ends", lambda: log)
        self.assertEqual(
            await self.output("tasks", "cancel", "mailers", "--group", "acme", "--json"), '{"tasks":1001}\n'
        )
        await self.expect("[1]", ada.count_cancels)
        await self.expect("[1001]", bob.count_cancels)
        self.assertEqual(await tasks("list"), "")
        changes = await self.changes()
        self.assertEqual(
            changes[:4],
            [
                (self.login, "tasks pause mailers", ""),
                (USER, "tasks resume mailers", ""),
                (self.login, "tasks retry mailers.send", "ada"),
                (self.login, "tasks cancel mailers.send", "ada"),
            ],
        )
        self.assertEqual(await self.changes("customers/bob"), changes[4:])
        self.assertEqual(sum(int(what.partition("(")[2].split(" ")[0] or 1) for _, what, _ in changes[4:]), 1001)

    async def test_the_record_has_each_edit_and_call_of_a_key_but_no_value(self):
        system, begin, direct = await self.start(), time.time() - 1, {"at": ("--store", self.url)}
        await add(counters_of(system)("a"))
        await self.output("ask", "counters/a", "add", "amount=987654321", "--key", "once")
        await self.output("put", "counters/a", '{"amount": 987654321}')
        await self.output("put", "counters/missing", "{}", code=1)
        await self.output("log-level", "error")
        await self.output("log-level", "loud", code=1)
        await self.output("erase", "counters/a", **direct)
        of_key = [(USER, "ask counters.add", "a"), (USER, "put", "a"), (self.login, "erase", "a")]
        await self.expect("log-level", self.changes)
        self.assertEqual(await self.changes(), [*of_key[:2], (USER, "log-level error", ""), of_key[2]])
        for at in {}, direct:
            shown = json.loads(await self.output("show", "counters/a", "--json", **at))["changes"]
            self.assertEqual([(each["who"], each["what"], "a") for each in reversed(shown)], of_key)
            self.assertTrue(all(begin < each["time_ms"] / 1000 < time.time() + 1 for each in shown), shown)
        self.assertRegex(await self.output("show", "counters/a"), rf"COMMAND\n20\S+Z +{self.login} +erase\n")

    async def test_states_are_listed(self):
        system = await self.start()
        counters = counters_of(system)
        odd = "a b%41=\tü"
        await add(counters(odd), 5)
        await add(counters("c"), 7)
        system.host(Vault)
        await motet.call(system.entity(Vault, b"\xff\x00").keep(b"\xfe"), timeout=PATIENCE)
        self.assertIn("/user/counters\ta%20b%2541%3D%09%C3%BC\tcounters\t0\t9\n", await self.output("state", "list"))
        self.assertEqual(await self.output("state", "list", "/user/other"), "")
        blob = (await self.rows("export"))[-1]
        self.assertEqual((blob["key_hex"], base64.b64decode(blob["base64"])), ("ff00", b"\x81\xa6secret\xc4\x01\xfe"))

    async def test_a_key_that_one_command_prints_is_the_same_key_for_all_others(self):
        counters = counters_of(await self.start())
        for key in "docs%20old", "docs old ", "Müller/a":
            await add(counters(key), 5)
            listed = (await self.output("state", "list", "counters")).split("\t")[1]
            shown = await self.output("show", f"counters/{listed}")
            self.assertRegex(shown, rf'(?s)^counters/{listed}\n.*"amount": 5')
            partition = re.search(r"partition (\d+)", shown)[1]
            await self.expect(listed, lambda listed=listed: self.output("top", listed))
            self.assertRegex(await self.output("top", listed), rf"\n{listed} +/user/counters +{partition} ")
            await self.output("erase", f"counters/{listed}")
            self.assertEqual(await self.output("state", "list", "counters"), "")
            self.assertIn(f"\t{listed}\n", await self.output("state", "changes", "/user/counters", listed))

    async def test_ignore_says_what_it_has_recorded(self):
        await add(counters_of(await self.start())("a"))
        refused = await self.output("state", "ignore", "counters", "amount", "amuont", code=1)
        self.assertIn("no release of counters has had amuont;", refused)
        said = await self.output("state", "ignore", "counters", "frozen", "owner.banned", "--unchecked")
        self.assertEqual(said, "the hosts of /user/counters may now ignore frozen, owner.banned\n")
        [data] = await self.rows("ignore", "counters", "amount", "--json")
        self.assertEqual(data, {"ok": True, "path": "/user/counters", "fields": ["amount"]})

    async def test_an_export_has_all_pages_also_without_a_node(self):
        system = await self.start()
        counters = counters_of(system)
        keys = [f"key %{number:04}" for number in range(1100)]
        await add(counters(keys[0]), 0)
        await asyncio.gather(*(add(counters(key)) for key in keys))
        exported = await self.rows("export")
        self.assertEqual([(row["key"], row["value"]) for row in exported], [(key, {"amount": 1}) for key in keys])
        await system.close()
        self.assertEqual(await self.rows("export", "/user/counters", at=("--store", self.url)), exported)

    async def test_parked_messages_are_reported_retried_and_discarded(self):
        class Impatient(Counter, attempts=1): ...

        system = await self.start(**{"cluster.enabled": False})
        self.assertIn("\nmotet_store_messages_parked 0\n", system.metrics())
        self.assertIn("runs no durable class", await self.output("state", "parked", code=1))
        counter = system.spawn(Impatient, "counter")
        BROKEN.set()
        for amount in 1, 10, 100:
            await post(counter, amount)
        await self.expect("\nmotet_store_messages_parked 3\n", system.metrics)
        await self.expect("has 3 parked calls", lambda: self.output("stuck", code=None))
        self.assertRegex(await self.output("top"), r"STORE .* PARKED +FOLLOWERS +BACKLOG .*\n.* open .* 3 +0 +0 *\n")
        await self.output("ready")
        parked = await self.rows("parked", "--values")
        self.assertEqual([row["value"]["amount"] for row in parked], [1, 10, 100])
        self.assertIn("the counter is broken", parked[0]["error"])
        BROKEN.clear()
        self.assertIn("the id of a message", await self.output("state", "discard", "1x", code=1))
        self.assertEqual(await self.output("state", "discard", parked[1]["id"]), "1\n")
        self.assertIn("no parked call that may run again", await self.output("state", "retry", parked[1]["id"], code=1))
        self.assertEqual(await self.rows("retry", "all", "--json"), [{"messages": 2}])
        await self.expect("amount=101", lambda: add(counter, 0))
        self.assertEqual(
            await self.changes("/user/counter"),
            [(USER, "state discard counters.add", ""), (USER, "state retry counters.add (2 times)", "")],
        )
        await self.expect("\nmotet_store_messages_parked 0\n", system.metrics)

    async def test_a_backlog_is_shown_limited_and_discarded(self):
        system = await self.start()
        counters = counters_of(system, max_backlog="4KiB")
        BROKEN.set()
        await self.expect("have reached the max_backlog", lambda: post(counters("a")))
        rows = await self.rows("messages", "--json")
        await self.expect(f"\nmotet_store_messages_waiting {len(rows)}\n", system.metrics)
        self.assertRegex(await self.output("top"), rf"OLDEST\n.* open .* {len(rows)}\s")
        self.assertEqual(await self.output("state", "discard", rows[0]["id"]), "1\n")
        self.assertIn("no stored call has the id", await self.output("state", "discard", rows[0]["id"], code=1))
        self.assertEqual(await self.output("state", "purge", "/user/counters"), f"{len(rows) - 1}\n")
        self.assertEqual((await self.changes())[-1], (USER, f"state purge counters.add ({len(rows) - 1} times)", "a"))
        BROKEN.clear()
        await self.expect("None", lambda: post(counters("a"), 5))
        await self.expect("amount=5", lambda: add(counters("a"), 0))

    async def test_the_path_of_a_class_that_has_lost_its_name_is_unhosted_until_its_keys_are_erased(self):
        system = await self.start()
        await add(counters_of(system)("a"))
        await system.close()
        self.assertEqual(await self.output("state", "paths", at=("--store", self.url)), "/user/counters\tunhosted\n")
        await add(counters_of(await self.start(), "totals")("a"))
        await self.expect("/user/counters\tunhosted\n/user/totals\tmotet.tcp:", lambda: self.output("state", "paths"))
        await self.output("erase", "counters/a")
        self.assertNotIn("counters", await self.output("state", "paths"))

    async def test_only_migrate_makes_a_store_which_belongs_to_the_first_system(self):
        at = ("--store", self.url)
        await self.output("state", "list", at=at, code=1)
        await self.output("migrate", at=at)
        self.assertEqual(await self.output("state", "list", at=at), "")
        await add((await self.start()).spawn(Counter, "counter"))
        await self.output("migrate", at=at)
        self.assertEqual(await self.changes(), [(self.login, "migrate", "")] * 2)
        other = await self.start("b", **{"system.name": "other"})
        other.spawn(Counter, "counter")
        with self.assertRaisesRegex(motet.Error, 'belongs to the system "shop"'):
            await other.wait_closed(PATIENCE)


class Sqlite(OfEachStore, WithNodes):
    async def test_a_running_node_writes_a_backup(self):
        counter = (await self.start(**{"cluster.enabled": False})).spawn(Counter, "counter")
        await add(counter)
        self.assertIn("cannot be a member", await self.output("members", code=1))
        self.assertIn("/user/counter", await self.output("state", "list", at=("--store", self.url)))
        await self.output("state", "backup", "beside.db", at=("--store", self.url))
        await self.output("state", "backup", "my copy.db")
        for file in "my copy.db", "a.db", "missing/copy.db":
            await self.output("state", "backup", file, code=1)
        self.assertEqual(await add(counter), Total(2))
        for url in "sqlite:my copy.db", "sqlite:beside.db":
            self.assertEqual((await self.rows("export", at=("--store", url)))[0]["value"], {"amount": 1})

    async def test_a_long_record_is_listed_in_pages_and_cut_in_the_view_of_a_key(self):
        await add(counters_of(await self.start())("a"))
        with contextlib.closing(sqlite3.connect(self.folder / "a.db", timeout=PATIENCE)) as file, file:
            insert = "INSERT INTO changes VALUES (NULL, ?, 'user ada', ?, '/user/counters', x'61')"
            file.executemany(insert, ((number // 7, str(number)) for number in range(2100)))
        for selection in (), ["counters/a"]:
            self.assertEqual([int(what) for _, what, _ in await self.changes(*selection)], list(range(2100)))
        view = json.loads(await self.output("show", "counters/a", "--json"))
        self.assertEqual((len(view["changes"]), view["changes"][0]["what"], view["more"]), (20, "2099", ["changes"]))

    async def test_members_share_one_file(self):
        first = await self.start()
        second = await self.start("b", first)
        refs = [counters_of(system) for system in (first, second)]
        await self.expect('motet_partitions{group="/user/counters"} 2', second.metrics)
        keys = "abcdefgh"
        await asyncio.gather(*(post(counters(key)) for counters in refs for key in keys))
        await first.close()
        for key in keys:
            await self.expect("amount=2", functools.partial(add, refs[1](key), 0))

    async def test_the_outcome_of_a_task_is_listed_with_its_name(self):
        class Mailer(motet.Tasks, name="mailers"):
            async def send(self) -> None: ...

        class Signup(motet.Entity, name="signups", partitions=1):
            async def register(self) -> None:
                self.context.start_task("welcome", motet.task(Mailer).send(), failed=self.gave_up(), timeout=0.01)

            async def gave_up(self) -> None:
                has_outcome.set()
                raise OSError("down")

        system, has_outcome = await self.start(), asyncio.Event()
        system.host(Signup)
        await motet.call(system.entity(Signup, "ada").register(), timeout=PATIENCE)
        await asyncio.wait_for(has_outcome.wait(), PATIENCE)
        self.assertRegex(await self.output("state", "messages"), r"\tada\t.*\ttask welcome\t\d+\t")
        [row] = await self.rows("messages", "--json")
        self.assertEqual((row["task"], row["reminder"]), ("welcome", ""))

    async def test_a_late_reminder_counts_as_lag(self):
        class Clock(motet.Entity, name="clocks"):
            async def wind(self) -> None:
                self.context.remind("next", self.ring(), after=3600)

            async def ring(self) -> None: ...

        system = await self.start(**{"cluster.enabled": False})
        await motet.call(system.spawn(Clock, "clock").wind(), timeout=PATIENCE)
        self.assertRegex(
            await self.output("state", "messages"),
            r"^\d+-[0-9a-f]{16}\t/user/clock\t\tclocks.ring\t20.*Z\tnext\t0\t\n$",
        )
        await system.close()
        with contextlib.closing(sqlite3.connect(self.folder / "a.db")) as file, file:
            file.execute("UPDATE messages SET due = due - 3600000 - 123001000")
        system = await self.start(**{"cluster.enabled": False})
        system.spawn(Clock, "clock")
        await self.expect("\nmotet_store_lag_seconds 123", system.metrics)

    async def test_the_port_for_operators_has_no_payloads_or_files(self):
        self.run_motet("keygen", "--authorized-keys", "peers", "node=*")
        self.run_motet("keygen", "--authorized-keys", "operators", "admin=*", "--client", "viewer")
        port = reserve_port(self)
        files = {
            "remote.curve.key-file": "node.key",
            "remote.curve.authorized-keys-file": "peers",
            "control.operators-file": "operators",
        }
        system = await self.start(
            **{key: str(self.folder / name) for key, name in files.items()}, **{"control.port": port}
        )
        await add(system.spawn(Counter, "counter"))
        admin, viewer = (
            ("--node", f"127.0.0.1:{port}", "--node-key", "node.key.pub", "--key", key)
            for key in ("admin.key", "viewer.key")
        )
        for command in (
            "export --json",
            "parked --values",
            "discard all",
            "purge /user/counter",
            "backup copy.db",
        ):
            self.assertIn("use --socket or --store", await self.output("state", *command.split(), at=admin, code=1))
        for command in ("erase", "/user/counter"), ("put", "/user/counter", "{}", "--unchecked"):
            self.assertIn("use --socket or --store", await self.output(*command, at=admin, code=1))
        self.assertEqual(
            [set(row) for row in await self.rows("list", "--json", at=admin)],
            [{"path", "key", "type", "version", "size"}],
        )
        await self.output("state", "retry", "all", at=admin)
        await self.output("log-level", "error", at=admin)
        await self.expect("\tkey ", lambda: self.output("state", "changes", at=admin))
        self.assertIn("as a client", await self.output("state", "list", at=viewer, code=1))

    async def test_a_store_that_does_not_open_is_named_everywhere(self):
        url = f"sqlite:{self.folder}/later/a.db"
        system = await self.start(url=url)
        sender = await self.start("sender", system)
        counter, counters = system.spawn(Counter, "counter"), counters_of(system)
        far = counters_of(sender, hosts=False)
        await self.expect(f"waits for the store {url} to load its state: ", lambda: add(counter, 0, 0.1))
        await self.expect(f"{system.address} cannot open its store", lambda: add(far("a"), 0, 0.1))
        for get in lambda: add(counters("a"), 0, 0.1), system.check_ready, lambda: self.output("stuck", code=None):
            await self.expect(f"the store {url} fails: ", get)
        await self.expect("store: shop: durable entities wait", lambda: self.log)
        self.assertNotIn("\nmotet_store_wait_seconds 0\n", system.metrics())
        (self.folder / "later").mkdir()
        self.assertEqual(await add(far("a")), Total(1))
        await self.expect("None", system.check_ready)

    async def test_a_password_is_shown_nowhere(self):
        url = f"postgresql://shop:sesame@127.0.0.1:{reserve_port(self)}/shop?password=sesame"
        system = await self.start(url=url)
        counter = system.spawn(Counter, "counter")
        texts = [
            await self.expect("fails", system.check_ready),
            await self.expect("waits for the store", lambda: add(counter, 1, 0.1)),
            await self.output("top", "--json"),
            await self.output("state", "list", code=1),
            system.metrics(),
        ]
        for wrong in (
            url,
            url.replace("postgresql", "pg"),
            "host=db password=sesame",
            url.replace("shop:", "shop:a/%b ?"),
        ):
            texts.append(await self.output("state", "list", at=("--store", wrong), code=1))
        for key in "store.url", 'store."url"':
            texts.append(
                await self.output(
                    "node", "--set", f"store.url={url}", "--set", f"cluster.compatibility.keys={key}", at=(), code=1
                )
            )
            self.assertIn("is a secret", texts[-1])
        texts.append(await self.output("node", "--set", f"store.timeout={url}", at=(), code=1))
        texts.append(await self.output("node", "--set", "store.url", url, at=(), code=2))
        self.assertNotIn("sesame", str(texts + self.log))

    async def test_a_member_with_another_file_never_runs_the_actors(self):
        first = await self.start()
        second = await self.start("b", first, f"sqlite:{self.folder}/b.db")

        async def expect_answers(system, text):
            counters = counters_of(system, hosts=False)
            for key in "abcd":
                for counter in counters(key), singleton(system):
                    await self.expect(text, functools.partial(add, counter))

        def singleton(system):
            return motet.typed(Counter, system.ref("/user/counter"))

        def spawn(system):
            counters_of(system)
            system.spawn(motet.singleton(Counter), "counter")
            return system

        spawn(first), spawn(second)
        await expect_answers(first, "Total")
        await expect_answers(second, "INCOMPATIBLE")
        for get in second.check_ready, lambda: self.log:
            await self.expect("the same database in store.url", get)
        await first.close()
        await self.expect("true", lambda: self.output("is-singleton", at=("--socket", "b")))
        third = spawn(await self.start("c", second, f"sqlite:{self.folder}/c.db"))
        for system in second, third:
            await expect_answers(system, "but another store")
        again = spawn(await self.start("a", second))
        self.assertEqual(await add(singleton(again)), Total(5))
        for system, file in (third, "c.db"), (second, "b.db"):
            await system.close()
            with contextlib.closing(sqlite3.connect(self.folder / file)) as store:
                self.assertEqual(store.execute("SELECT * FROM claims").fetchall(), [])

    async def test_members_must_agree_whether_actors_are_durable(self):
        first = await self.start()
        second = await self.start("b", first, f"sqlite:{self.folder}/b.db")
        await add(counters_of(first, "stored")("a"))
        await add(counters_of(first, "plain", durable=False)("a"))
        await add(counters_of(second, "late")("a"))
        for counters, text in (
            (counters_of(second, "stored", durable=False), "/user/stored is not durable here"),
            (counters_of(second, "plain"), "/user/plain is durable here"),
            (counters_of(first, "late"), "but another store"),
        ):
            await self.expect(text, functools.partial(add, counters("a")))

    async def test_a_post_that_no_member_would_read_fails(self):
        class Poster(motet.Entity, name="posters"):
            async def send(self) -> None:
                self.context.post(receiver.add(1))

        backend = await self.start()
        sender = await self.start("b", backend, f"sqlite:{self.folder}/b.db")
        poster = sender.spawn(Poster, "poster")
        for name, durable, text in ("stored", True, "it has another store"), ("plain", False, "it is not durable"):
            counters_of(backend, name, durable=durable)
            await add(receiver := counters_of(sender, name, hosts=False)("a"))
            with self.assertRaisesRegex(motet.Error, text):
                await motet.call(poster.send(), timeout=PATIENCE)
        self.assertEqual(await self.output("state", "messages", at=("--socket", "b")), "")

    async def test_members_that_only_send_need_no_store(self):
        sender = await self.start("b", url=f"sqlite:{self.folder}/b.db")
        backend = await self.start("a", sender, **{"cluster.roles": "backend"})
        for name, options in {"a": {"hosts": False}, "c": {"durable": False}, "d": {}}.items():
            counters = counters_of(sender, name, role="backend", **options)
            counters_of(backend, name, role="backend")
            self.assertEqual(await add(counters("a")), Total(1))
        await self.expect("None", sender.check_ready)
        self.assertFalse((self.folder / "b.db").exists())


class Postgresql(OfEachStore, WithNodes):
    def setUp(self):
        super().setUp()
        self.server = self.enterContext(Postgres())
        self.url, self.login = self.server.url, "login motet"

    async def test_a_command_for_a_node_works_while_the_database_is_down_and_is_recorded_later(self):
        await add((await self.start()).spawn(Counter, "counter"))
        self.server.stop()
        await self.output("log-level", "warning")
        await self.expect("has not recorded the change of an operator yet", lambda: self.log)
        self.server.start()
        await self.expect("\tlog-level warning at ", lambda: self.output("state", "changes", code=None))

    async def test_members_share_one_database(self):
        first = await self.start()
        second = await self.start("b", first, self.url.replace("postgresql:", "postgres:"))
        for total, system in enumerate((first, second), 1):
            self.assertEqual(await add(counters_of(system)("a")), Total(total))
        await self.expect('motet_partitions{group="/user/counters"} 2', second.metrics)
        self.assertIn("pg_dump", await self.output("state", "backup", "copy.db", code=1))

    async def test_a_slow_store_is_not_a_stuck_handler(self):
        system = await self.start(
            **{
                "cluster.enabled": False,
                "actor.slow-handler-after": "2s",
                "health.stalled-after": "3s",
                "store.timeout": "10m",
            }
        )
        other = system.spawn(lambda context, message: context.reply(message))

        class Asking(Counter):
            async def add(self, amount: int) -> Total:
                await other.ask(motet.Message("shop.Question", 1), 10 * PATIENCE)
                return await super().add(amount)

        counter = system.spawn(Asking, "counter")
        await add(counter)
        self.server.pause()
        for _ in range(3):
            motet.tell(counter.add(1))
        await self.expect("can still be stored", lambda: add(counter, 0, 0.5))
        await self.expect("has not answered", system.check_ready)
        self.assertIn("has not run", await self.output("erase", "/user/counter", "--timeout", "60", code=1))
        self.assertNotIn(
            "stuck:", await self.expect("store: durable entities wait", lambda: self.output("stuck", code=None))
        )
        system.check_alive()
        self.server.resume()
        self.assertEqual(await add(counter), Total(5))


if __name__ == "__main__":
    sys.motet = str(pathlib.Path(sys.argv.pop(1)).resolve())
    unittest.main()
