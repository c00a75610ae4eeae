"""The indexes that a class declares, in the test kit and on SQLite. tests/durable/indexes_test.py has PostgreSQL."""

import asyncio
import contextlib
import dataclasses
import re
import sqlite3
from typing import Annotated

import pytest
from conftest import PATIENCE, until, with_options

import motet
from motet.testkit import TestKit, await_until

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}


@dataclasses.dataclass
class Login:
    deviceName: str
    place: Annotated[str, motet.field(was="city")] = ""


class User(motet.Entity, name="users", partitions=4):
    email: str | None = None
    age: int = 0
    score: float = 0
    last: Login | None = None
    logins: motet.RowList[Login]

    async def register(self, email: str | None) -> str:
        self.email = email
        self.age += 1
        return str(self.context.system.address)

    async def log_in(self, device: str) -> None:
        self.logins.append(Login(device))


@contextlib.asynccontextmanager
async def host(*indexes, settings=MEMBER, **options):
    async with motet.System(settings) as system:
        system.host(with_options(User, indexes=indexes, **options))
        yield system


def query(file, sql):
    with contextlib.closing(sqlite3.connect(file)) as connection:
        return {value for (value,) in connection.execute(sql)}


async def hosts_seen_by(system):
    return {await system.entity(User, key).register(None) for key in range(12)}


def test_new_tables_have_their_unique_indexes_before_the_first_call():
    async def story():
        async with motet.System(MEMBER) as system:
            system.host(
                with_options(with_options(User, indexes="unique lower(email)"), indexes="logins: unique device_name")
            )
            ada, bob = system.entity(User, "ada"), system.entity(User, "bob")
            await ada.register("Ada@example.org")
            with pytest.raises(motet.ConstraintViolation, match=r'declared as "unique lower\(email\)"'):
                await bob.register("ada@example.org")
            await ada.log_in("phone")
            with pytest.raises(motet.ConstraintViolation, match="logins: unique device_name"):
                await bob.log_in("phone")

    TestKit(1).run(story())


@pytest.mark.parametrize("version", [0, 1])
def test_duplicates_hold_back_only_the_new_host_until_they_are_removed(version):
    async def story():
        async with host("email") as old:
            for key in "ada", "bob":
                await old.entity(User, key).register("same")
            await asyncio.sleep(2)
            async with host("unique email", version=version) as new:
                with pytest.raises(motet.Error, match='"unique email" of rows_users cannot be built: UNIQUE.*GROUP BY'):
                    await new.cluster.wait_up()
                await asyncio.sleep(10)
                with pytest.raises(motet.Error, match="cannot be built"):
                    new.check_ready()
                old.check_ready()
                assert await hosts_seen_by(new) == {str(old.address)}

                async def has_keys():
                    await asyncio.sleep(1)
                    return str(new.address) in await hosts_seen_by(old)

                await old.entity(User, "bob").register("other")
                await await_until(has_keys, 100)
                new.check_ready()
                with pytest.raises(motet.ConstraintViolation):
                    await new.entity(User, "bob").register("same")

    TestKit(1).run(story())


def test_a_unique_index_waits_for_a_release_that_publishes_the_states():
    async def story():
        async with host() as first:
            await first.entity(User, "ada").register("same")
        async with host("unique email") as early:
            with pytest.raises(motet.Error, match='without "unique"'):
                await early.cluster.wait_up()
            with pytest.raises(TimeoutError, match='without "unique"'):
                await early.entity(User, "bob").register("same")
            async with host("email"):
                await asyncio.sleep(30)
            with pytest.raises(motet.ConstraintViolation):
                await early.entity(User, "bob").register("same")

    TestKit(1).run(story())


def test_a_unique_index_waits_for_a_running_release_that_has_no_states_yet():
    async def story():
        async with host() as old:
            await old.cluster.wait_up()
            await asyncio.sleep(10)
            async with host("unique email") as new:
                with pytest.raises(motet.Error, match='without "unique"'):
                    await new.cluster.wait_up()
        await asyncio.sleep(30)
        async with host("unique email") as alone:
            await alone.cluster.wait_up()

    TestKit(1).run(story())


def test_a_release_that_would_pass_by_a_unique_index_takes_no_keys_until_that_is_dropped(tmp_path):
    async def story():
        async with host("unique email") as new:
            await new.entity(User, "ada").register("same")
            async with host() as old:
                with pytest.raises(motet.Error, match="unique index rows_users_email_motet_.*does not publish"):
                    await old.cluster.wait_up()
                await asyncio.sleep(10)
                assert await hosts_seen_by(old) == {str(new.address)}
                (name,) = query(file, "SELECT name FROM sqlite_master WHERE name LIKE 'rows_users_email%'")
                query(file, f"DROP INDEX {name}")

                async def has_keys():
                    return str(old.address) in await hosts_seen_by(old)

                await await_until(has_keys, 10)

    file = tmp_path / "store.db"
    TestKit(1, file=file).run(story())


def test_a_new_field_with_a_constant_default_is_unique_only_when_it_is_published():
    class Older(motet.Entity, name="players", indexes="level", partitions=1):
        level: int = 0

        async def play(self) -> None:
            self.level += 1

    class Newer(motet.Entity, name="players", indexes="unique nick", partitions=1):
        level: int = 0
        nick: str = ""

    async def story():
        async with motet.System(MEMBER) as old, motet.System(MEMBER) as new:
            old.host(Older)
            for key in "ada", "bob":
                await old.entity(Older, key).play()
            await asyncio.sleep(10)
            new.host(Newer)
            with pytest.raises(motet.Error, match='without "unique"'):
                await new.cluster.wait_up()

    TestKit(1).run(story())


def test_a_release_without_a_field_keeps_it_in_the_table(tmp_path):
    class Older(motet.Entity, name="users", indexes="age", partitions=4):
        age: int = 0

        async def grow(self) -> None:
            self.age += 1

    async def story():
        async with host("unique email") as new:
            for key in "saved", "filled":
                await new.entity(User, key).register(key)
        async with motet.System(MEMBER) as old:
            old.host(Older)
            await old.cluster.wait_up()
            motet._native.testkit_control(kit._kit, "state ignore path=/user/users fields=email")
            await asyncio.sleep(10)
            await old.entity(Older, "saved").grow()
            assert query(file, "SELECT value->>'email' FROM rows_users") == {"saved", "filled"}

    file = tmp_path / "store.db"
    (kit := TestKit(1, file=file)).run(story())


def test_a_duplicate_keeps_no_other_state_out_of_the_table(tmp_path):
    async def story():
        async with host() as unpublished:
            for key in range(30):
                await unpublished.entity(User, key).register(str(max(key, 1)))
        query(file, "CREATE TABLE rows_users (key TEXT NOT NULL, value TEXT, PRIMARY KEY (key))")
        query(file, "CREATE UNIQUE INDEX own ON rows_users (value->>'email')")
        async with host(publish_state=True) as last:
            await last.cluster.wait_up()
            await asyncio.sleep(10)
            assert query(file, "SELECT count(*) FROM rows_users") == {29}
            await last.entity(User, *query(file, "SELECT key FROM rows_users WHERE key < '10'")).register("other")
            await asyncio.sleep(30)
            assert query(file, "SELECT count(*) FROM rows_users") == {30}

    file = tmp_path / "store.db"
    TestKit(1, file=file).run(story())


async def test_a_renamed_field_is_unique_only_when_it_is_published_under_its_new_name(tmp_path):
    class Before(motet.Entity, name="members"):
        mail: str = ""

        async def join(self) -> None:
            self.mail = "same"

    class After(motet.Entity, name="members"):
        email: Annotated[str, motet.field(was="mail")] = ""

        async def enter(self) -> None:
            self.email = "same"

    async def release(cls, index, key):
        """Returns when the table has the states in the form of this release."""
        async with motet.System({"store.url": f"sqlite:{tmp_path}/store.db", "log.level": "off"}) as system:
            system.host(with_options(cls, indexes=index, partitions=1))
            await system.cluster.wait_up(PATIENCE)
            member = system.entity(cls, key)
            await motet.call(member.join() if cls is Before else member.enter(), timeout=PATIENCE)
            with contextlib.closing(sqlite3.connect(tmp_path / "store.db", timeout=PATIENCE)) as file:
                forms.update(await until(lambda: set(file.execute("SELECT form FROM row_marks")) - forms, "the fill"))

    forms = set()
    await release(Before, "mail", "ada")
    with pytest.raises(motet.Error, match='without "unique"'):
        await release(After, "unique email", "bob")
    await release(After, "email", "ada")
    with pytest.raises(motet.ConstraintViolation):
        await release(After, "unique email", "bob")


async def test_queries_with_the_documented_spelling_use_the_indexes(tmp_path):
    queries = {
        "lower(email)": "rows_users WHERE lower(value->>'email') = 'a'",
        "age, email": "rows_users WHERE CAST(value->>'age' AS bigint) = 3",
        "last.deviceName": "rows_users WHERE value->'last'->>'device_name' = 'a'",
        "logins: place": "rows_users_logins WHERE value->>'place' = 'a'",
    }
    async with host(*queries, settings={"store.url": f"sqlite:{tmp_path}/store.db", "log.level": "off"}) as system:
        await system.cluster.wait_up(PATIENCE)
        with contextlib.closing(sqlite3.connect(tmp_path / "store.db", timeout=PATIENCE)) as file:
            for query in queries.values():
                assert "_motet_" in str(file.execute(f"EXPLAIN QUERY PLAN SELECT key FROM {query}").fetchall()), query


def test_a_wrong_declaration_says_what_is_accepted():
    async def story():
        async with motet.System(MEMBER) as system:
            for index, why in {
                "mail": 'no field "mail"; the fields are email, age',
                "score": "f64, but an index takes texts",
                "lower(age)": "lower() takes a text",
                "upper(email)": "is not a name",
                "email,": "is not a name",
                "email')) --": "is not a name",
                "unique logins: place": '"logins: unique device"',
                "age.years": 'has no field "years"',
                "visits: place": 'no list or map of rows with the name "visits"',
                "logins: unique place": "former name",
            }.items():
                with pytest.raises(motet.Error, match=f"{re.escape(index)}.*{re.escape(why)}"):
                    system.host(with_options(User, indexes=index))
            with pytest.raises(motet.Error, match="only entities"):
                system.spawn(with_options(User, indexes="email"), "one")

            class Guest(motet.Entity, name="guests", indexes="unique name", durable=False):
                name: str = ""

            with pytest.raises(motet.Error, match="durable.indexes"):
                system.host(Guest)

    TestKit(1).run(story())
