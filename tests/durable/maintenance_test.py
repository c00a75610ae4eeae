"""Runs the commands of docs/maintenance.md against a cluster with data: maintenance_test.py BUILD_FOLDER [TEST]

Each machine of the page is a folder and a loopback address. Only paths, hosts and the time of the restore are replaced.
"""

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import gc
import getpass
import os
import pathlib
import pwd
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(1, str(BUILD / "python"))

from postgres import PATIENCE, TOOLS, find_programs, free_port, hand_over  # noqa: E402

import motet  # noqa: E402
from motet.testkit import await_until  # noqa: E402

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/maintenance.md"
BLOCKS = re.findall(r"^```sh\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
HOSTS = {"db1": "127.0.0.1", "db2": "127.0.0.2"}
USERS = "ada", "bob", "cy", "dee"
PHOTO = os.urandom(150_000)  # so large that the state goes ahead of its commit, and PostgreSQL keeps it apart
INDEX = "CREATE UNIQUE INDEX one_address ON {}rows_users ((value->>'email'))"


@dataclasses.dataclass
class Payment:
    amount: int


class Provider(motet.Tasks, name="providers"):
    def __init__(self, calls):
        self._calls = calls

    async def send(self, what: str) -> None:
        if self._calls is None:
            await asyncio.Event().wait()
        self._calls.append((what, motet.attempt().task_id))


class Ledger(motet.Entity, name="ledgers", partitions=4):
    events: list[str] = dataclasses.field(default_factory=list)

    async def subscribe(self) -> None:
        self.context.remind("bill", self.bill(), on_start=True)

    async def bill(self) -> None:
        self.context.cancel_reminder("bill")
        await self.charge("reminder")

    async def charge(self, cause: str) -> None:
        send = motet.task(Provider).send(f"{cause} {self.context.key}")
        self.context.start_task(cause, send, done=self.note(cause))

    async def note(self, event: str) -> None:
        self.events.append(event)

    async def get_events(self) -> list[str]:
        return sorted(self.events)


class User(motet.Entity, name="users", publish_state=True, followed=["payments"], partitions=4):
    email: str = ""
    photo: bytes = b""
    balance: int = 0
    payments: motet.RowList[Payment]

    async def register(self, email: str) -> str:
        self.email, self.photo = email, PHOTO if self.context.key == "bob" else b""
        self.context.post(self.context.entity(Ledger, self.context.key).charge("post"))
        self.context.start_task("welcome", motet.task(Provider).send(f"task {self.context.key}"), done=self.welcomed())
        return email

    async def welcomed(self) -> None:
        self.context.post(self.context.entity(Ledger, self.context.key).note("task"))

    async def pay(self) -> int:
        self.balance += 1
        return self.payments.append(Payment(1))

    async def describe(self) -> tuple[str, bytes, int, int]:
        return self.email, self.photo, self.balance, len(await self.payments.range(limit=10_000))


class Order(motet.Entity, name="orders", partitions=4):
    items: motet.RowMap[Payment]

    async def add(self, name: str) -> int:
        count = len(await self.items.range())
        self.items.put(name, Payment(1))
        return count + 1


class Maintenance(unittest.IsolatedAsyncioTestCase):
    """open_shop() leaves posts, reminders and tasks waiting, and two tasks running. check() lets them finish."""

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-maintenance-")))
        self.account, self.programs = hand_over(self.folder, find_programs())
        if "major_upgrade" in self.id():
            # pg_upgrade 18.6 fails on the catalog of 15.20, which is younger. So the old server is pinned too.
            self.programs = self.unpack_version(15)
        self.admin = pwd.getpwuid(self.account["user"]).pw_name if self.account else getpass.getuser()
        port = free_port("0.0.0.0")
        os.environ |= {"PGPORT": str(port), "PGPASSFILE": f"{self.folder}/passwords"}
        self.names = {
            "db1,db2": ",".join(f"{host}:{port}" for host in HOSTS.values()),  # such a URL ignores PGPORT
            **HOSTS,
            "/backups": f"{self.folder}/backups",
            "/var/lib/shop": f"{self.folder}/shop",
            "/usr/lib/postgresql/15/bin": str(self.programs),
            "/usr/lib/postgresql/18/bin": f"{self.folder}/18/bin",
        }
        self.nodes, self.calls, self.paid, self.url = [], [], dict.fromkeys(USERS, 0), ""
        self.addCleanup(self.kill_servers)
        self.addAsyncCleanup(self.stop)
        await self.shell("mkdir ../backups ../shop; umask 77; echo '*:*:*:*:PASSWORD' > $PGPASSFILE")

    def local(self, text):
        return re.sub("|".join(map(re.escape, self.names)), lambda name: self.names[name[0]], text)

    async def shell(self, script, folder="db1"):
        """Runs as the account of the server, except for `motet`, to which that may have no access."""
        home = self.folder / folder
        if not home.exists():
            home.mkdir()
            shutil.chown(home, self.admin)
        variables = {name: os.environ[name] for name in ("PGPORT", "PGPASSFILE")} | {
            "PATH": f"{self.programs}:{BUILD}/cli:{os.environ['PATH']}",
            "LC_ALL": "C.UTF-8",
            "PGDATA": f"{home}/data",
            "PGHOST": str(home),
            "PGUSER": self.admin,
            "MOTET_CLUSTER__URL": self.url,
        }
        with tempfile.TemporaryFile("a+") as output:  # a server would keep a pipe open
            done = await asyncio.to_thread(
                subprocess.run,
                ["bash", "-euo", "pipefail", "-c", script],
                cwd=home,
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=PATIENCE,
                **({} if re.search(r"\bmotet (state|erase)", script) else self.account),
            )
            output.seek(0)
            text = output.read()
        self.assertEqual(done.returncode, 0, f"{script}\n{text}")
        return text.strip()

    async def page(self, words, on="db1"):
        """Runs the one block of the page that has these words."""
        (block,) = (block for block in BLOCKS if words in block)
        return await self.shell(self.local(block), on)

    async def sql(self, statement, url="shop", on="db1"):
        return await self.shell(f'psql -XAtq -v ON_ERROR_STOP=1 "{url}" <<"END"\n{statement}\nEND', on)

    async def add_machine(self, name):
        await self.shell(
            f"""printf '%s\n' "listen_addresses = '{HOSTS[name]}'" "unix_socket_directories = '$PWD'" \
                'wal_level = logical' 'wal_retrieve_retry_interval = 200ms' 'wal_writer_delay = 10ms' > machine.conf""",
            name,
        )

    async def create_server(self, name="db1", programs=None):
        await self.add_machine(name)
        programs = programs or self.programs
        await self.shell(
            f"""{programs}/initdb --no-sync --auth-local=trust --auth-host=scram-sha-256
            echo "include '../machine.conf'" >> data/postgresql.conf
            {programs}/pg_ctl start""",
            name,
        )
        logins = "".join(f"CREATE ROLE {login} LOGIN PASSWORD 'PASSWORD';" for login in ("shop", "staging", "reports"))
        await self.sql(f"ALTER ROLE CURRENT_USER PASSWORD 'PASSWORD'; {logins}", "postgres", name)

    def unpack_version(self, major):
        """The account of the server may have no access to the repository."""
        copy = self.folder / str(major)
        shutil.copytree(TOOLS / f"postgresql{major}", copy, True, shutil.ignore_patterns("include", "*.a"))
        return copy / "bin"

    def kill_servers(self):
        for file in self.folder.glob("db?/*/postmaster.pid"):
            command = [self.programs / "pg_ctl", "stop", "--silent", "--mode=immediate", "-D", file.parent]
            subprocess.run(command, cwd=self.folder, check=False, **self.account)

    async def start_node(self, *, finishes=False):
        node = motet.System({"log.level": "off", "cluster.url": self.url, "actor.grace-period": "100ms"})
        self.nodes.append(await node.__aenter__())
        node.host(User)
        node.serve(motet.Props(Provider, self.calls if finishes else None), limit=8 if finishes else 1)
        if finishes:
            node.host(Ledger)
        await node.cluster.wait_up(PATIENCE)

    async def start(self, url=None, **options):
        self.url = self.local(url) if url else self.url
        for _ in range(2):
            await self.start_node(**options)

    async def stop(self):
        while self.nodes:
            await self.nodes.pop().close()
        gc.collect()  # a closed node keeps its connection to the table of members until it is freed

    async def roll(self, url):
        self.url = self.local(url)
        for _ in range(2):
            await self.start_node()
            await self.nodes.pop(0).close()

    async def call(self, entity, key, method, *arguments, once=None):
        call = getattr(self.nodes[-1].entity(entity, key), method)(*arguments)
        return await motet.call(call, idempotency_key=once, timeout=PATIENCE)

    async def pay(self):
        for user in USERS:
            number = self.paid[user] + 1
            self.assertEqual(await self.call(User, user, "pay", once=f"payment {number}"), number)
            self.paid[user] = number

    async def open_shop(self, url="postgresql://shop@db1/shop"):
        self.url = self.local(url)
        if url.startswith("postgresql"):
            await self.create_server()
            await self.shell("createdb --owner=shop shop")
        await self.start_node(finishes=True)
        for user in USERS:
            await self.call(Ledger, user, "subscribe")
        await self.stop()
        await self.start()
        for user in USERS:
            await self.call(User, user, "register", f"{user}@example.com", once="registration")
        await self.pay()
        if url.startswith("postgresql"):
            await self.add_index_and_rights()
        else:
            with contextlib.closing(sqlite3.connect(self.url.partition(":")[2], timeout=PATIENCE)) as file:
                file.execute(INDEX.format(""))

    async def add_index_and_rights(self):
        rights = "GRANT USAGE ON SCHEMA motet TO reports; GRANT SELECT ON motet.rows_users TO reports"
        await self.sql(f"{INDEX.format('motet.')}; {rights}", self.url)

    @contextlib.asynccontextmanager
    async def load(self):
        """Pays all the time. No call may fail."""
        is_over = False

        async def pay():
            while not is_over:
                await self.pay()
                await asyncio.sleep(0.05)

        async with asyncio.TaskGroup() as group:
            group.create_task(pay())
            yield
            is_over = True

    async def check_data(self, users=USERS):
        for user in users:
            email, paid = f"{user}@example.com", self.paid[user]
            self.assertEqual(await self.call(User, user, "register", email, once="registration"), email)
            self.assertEqual(await self.call(User, user, "pay", once=f"payment {paid}"), paid)
            expected = email, PHOTO if user == "bob" else b"", paid, paid
            self.assertEqual(tuple(await self.call(User, user, "describe")), expected)
        with self.assertRaisesRegex(motet.Refusal, "one_address"):
            await self.call(User, "eve", "register", "bob@example.com")
        query = "SELECT key || ' ' || (value->>'balance') FROM {}rows_users ORDER BY key"
        if self.url.startswith("postgresql"):
            found = (await self.sql(query.format("motet."), re.sub("//.*@", "//reports@", self.url))).splitlines()
        else:
            with contextlib.closing(sqlite3.connect(self.url.partition(":")[2])) as file:
                found = [line for (line,) in file.execute(query.format(""))]
        self.assertEqual(found, [f"{user} {self.paid[user]}" for user in users])

    async def await_events(self, user, expected):
        async def has_them():
            self.assertEqual(await self.call(Ledger, user, "get_events"), expected)
            return True

        await await_until(has_them, PATIENCE)

    async def check(self, url=None):
        """Starts a cluster in which all stored work can finish, and checks that it does so once."""
        await self.stop()
        self.calls.clear()
        await self.start(url, finishes=True)
        await self.check_data()
        await self.pay()
        for user in USERS:
            await self.await_events(user, ["post", "reminder", "task"])
        self.assertEqual(len(set(self.calls)), 3 * len(USERS))
        self.assertEqual(len({id for _, id in self.calls}), 3 * len(USERS))

    async def test_a_restore_to_a_point_in_time_repeats_work_with_its_ids(self):
        await self.open_shop()
        async with self.load():
            await self.page("pg_basebackup --checkpoint")
        await self.pay()
        self.names["2027-03-01 14:05:00+00"], paid = await self.sql("SELECT now()"), dict(self.paid)
        await self.check()
        calls = set(self.calls)
        await self.stop()
        await self.page("recovery_target_time")
        self.paid = paid
        await self.check()
        self.assertEqual(set(self.calls), calls)

    async def test_a_dump_is_restored(self):
        await self.open_shop()
        await self.page("--file=/backups/shop.dump")
        paid = dict(self.paid)
        await self.pay()
        await self.stop()
        await self.page("RENAME TO")
        self.paid = paid
        await self.check()

    async def test_a_backup_of_sqlite_is_restored(self):
        await self.open_shop("sqlite:/var/lib/shop/motet.db")
        await self.page("motet state backup")
        paid = dict(self.paid)
        await self.pay()
        await self.stop()
        self.account = {}  # the files belong to the nodes
        await self.page("cp /backups/shop.db")
        self.paid = paid
        await self.check()

    async def test_staging_runs_only_its_own_work(self):
        await self.open_shop()
        await self.page("--file=/backups/shop.dump")
        await self.stop()
        await self.page("motet state fork")
        await self.start("postgresql://staging@db1/staging", finishes=True)
        await self.check_data()
        for user in USERS:  # this work is younger than that of the original, and so would come after it
            await motet.post(self.nodes[0].entity(Ledger, user).charge("own"))
            await self.await_events(user, ["own"])
        self.assertEqual([what for what, _ in self.calls], [f"own {user}" for user in USERS])
        self.assertEqual(await self.shell(f"motet state discard all --store {self.url}"), str(3 * len(USERS)))
        self.assertEqual(await self.shell(f"motet state retry all --store {self.url}"), "0")

    async def test_a_cluster_under_load_moves_to_a_standby(self):
        await self.open_shop()
        await self.add_machine("db2")
        await self.page("--write-recovery-conf", on="db2")
        await self.roll("postgresql://shop@db1,db2/shop")
        async with self.load():
            await self.page("pg_stat_replication")
            await self.page("pg_ctl promote", on="db2")
        await self.check()

    async def test_a_store_with_a_late_table_moves_to_the_next_version_by_logical_replication(self):
        await self.open_shop()
        await self.create_server("db2", self.unpack_version(18))
        async with self.load():
            await self.page("CREATE SUBSCRIPTION")
            for node in self.nodes:
                node.host(Order)
            self.assertEqual(await self.call(Order, "1", "add", "tea"), 1)
            await self.page("--table=motet.rows_orders_items")
        await self.pay()
        await self.stop()
        await self.page("DROP SUBSCRIPTION")
        await self.check("postgresql://shop@db2/shop")
        self.nodes[-1].host(Order)
        self.assertEqual(await self.call(Order, "1", "add", "milk"), 2)

    async def test_a_store_moves_from_sqlite_to_postgresql(self):
        await self.open_shop("sqlite:/var/lib/shop/motet.db")
        await self.create_server()
        await self.shell("createdb --owner=shop shop")
        await self.stop()
        await self.page("motet state copy")
        self.url = self.local("postgresql://shop@db1/shop")
        await self.add_index_and_rights()
        await self.check()

    async def test_a_cluster_under_load_and_its_follower_outlast_a_major_upgrade(self):
        await self.open_shop()
        self.unpack_version(18)
        rows = aiter(motet.follow(self.nodes[0].entity(User, "ada").payments, after=0))
        self.assertEqual((await anext(rows)).id, 1)
        async with self.load():
            await self.page("pg_upgrade")
        await self.pay()
        for number in range(2, self.paid["ada"] + 1):
            self.assertEqual((await asyncio.wait_for(anext(rows), PATIENCE)).id, number)
        await rows.aclose()
        self.assertRegex(await self.sql("SHOW server_version"), r"^18\.")
        await self.check()

    async def test_the_login_changes_in_a_rolling_restart(self):
        await self.open_shop()
        await self.page("CREATE ROLE shop_2")
        await self.roll("postgresql://shop_2@db1/shop")
        async with self.load():
            await self.page("PASSWORD NULL")
        with self.assertRaisesRegex(AssertionError, "authentication failed"):
            await self.sql("SELECT", self.local("postgresql://shop@db1/shop"))
        await self.check()
        self.nodes[-1].host(Order)
        await self.call(Order, "1", "add", "tea")
        self.assertEqual(await self.sql("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'motet'"), "shop")

    async def test_an_erased_user_stays_erased_after_a_restore(self):
        async def check_erased():
            dump = await self.shell("pg_dump shop")
            for user in USERS:
                email = f"{user}@example.com"
                self.assertEqual((email in dump, email.encode().hex() in dump), (user != "ada",) * 2)

        await self.open_shop()
        await self.page("--file=/backups/shop.dump")
        await self.page(">> /backups/erased")
        await check_erased()
        await self.stop()
        await self.page("RENAME TO")
        await self.page("< /backups/erased")
        await self.start(finishes=True)
        with contextlib.suppress(motet.Error):
            await self.call(User, "ada", "register", "ada@example.com", once="registration")
        await self.check_data(USERS[1:])
        for user in USERS:
            await self.await_events(user, ["post", "reminder"] + ["task"] * (user != "ada"))
        self.assertNotIn("task ada", dict(self.calls))
        await check_erased()


def run_alone(test):
    command = [sys.executable, __file__, BUILD, f"Maintenance.{test}"]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(test, done.stdout, flush=True)
    return done.returncode == 0


def run_all():
    """The tests mostly wait, so they run side by side. Each needs a process, because libpq reads the environment."""
    used = re.findall(r'self\.page\("(.*?)"', pathlib.Path(__file__).read_text())
    unused = [block for block in BLOCKS if not any(words in block for words in used)]
    assert not unused, f"no test runs these commands of the page: {unused}"
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        return all(list(pool.map(run_alone, unittest.defaultTestLoader.getTestCaseNames(Maintenance))))


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
    unittest.main() if sys.argv[1:] else sys.exit(not run_all())
