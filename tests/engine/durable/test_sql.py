"""Queries with a real driver. They run on PostgreSQL below tests/durable/postgres.py, and otherwise on SQLite."""

import asyncio
import contextlib
import dataclasses
import os
import re
import sqlite3
from typing import Annotated

import pytest
from conftest import PATIENCE, until

import motet

POSTGRES = os.environ.get("POSTGRES_URL")


@dataclasses.dataclass
class Order:
    itemName: str


class Customer(motet.Entity, name="customers", partitions=2, publish_state=True):
    email: str = ""
    orders: motet.RowList[Order]

    async def order(self, email: str, item: str) -> int:
        self.email = email
        return self.orders.append(Order(item))


def connect(file, **login):
    """Connects as the owner of the tables, or with a login that may only read them."""
    if not POSTGRES:
        return sqlite3.connect(f"file:{file}?mode={'ro' if login else 'rw'}", timeout=PATIENCE, uri=True)
    import psycopg

    return psycopg.connect(POSTGRES, autocommit=True, options="-c search_path=motet", **login)


@contextlib.contextmanager
def connections(file):
    """Yields that of the owner of the tables, and one that may only read them."""
    with contextlib.closing(connect(file)) as owner:
        if POSTGRES:
            owner.execute("CREATE ROLE reports LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA motet TO reports")
            owner.execute("GRANT SELECT ON rows_customers, rows_customers_orders TO reports")
        with contextlib.closing(connect(file, user="reports", password="secret")) as reader:
            yield owner, reader


async def test_a_query_sees_each_answered_step_and_an_index_refuses_one(tmp_path):
    file = tmp_path / "store.db"
    async with motet.System({"store.url": POSTGRES or f"sqlite:{file}", "log.level": "off"}) as system:
        system.host(Customer)

        def order(key, email, item):
            return motet.call(system.entity(Customer, key).order(email, item), timeout=PATIENCE)

        await system.cluster.wait_up(PATIENCE)
        with connections(file) as (owner, reader):
            owner.execute("CREATE UNIQUE INDEX one_email ON rows_customers ((value->>'email'))")
            await order("ada", "ada@example.org", "tea")
            query = """SELECT key, c.value->>'email', id, o.value->>'item_name'
                       FROM rows_customers c JOIN rows_customers_orders o USING (key) ORDER BY key, id"""
            expected = [("ada", "ada@example.org", 1, "tea")]
            assert reader.execute(query).fetchall() == expected
            with pytest.raises(motet.ConstraintViolation, match="one_email"):
                await order("bob", "ada@example.org", "jam")
            for item in "milk", "rice":
                expected.append(("bob", "bob@example.org", await order("bob", "bob@example.org", item), item))
                assert reader.execute(query).fetchall() == expected
            assert [number for _, _, number, _ in expected] == [1, 1, 2]


async def test_a_renamed_collection_keeps_its_table_and_never_begins_empty_unnoticed(tmp_path, caplog):
    file = tmp_path / "store.db"
    settings = {"store.url": POSTGRES or f"sqlite:{file}", "log.level": "warning"}

    @contextlib.asynccontextmanager
    async def release(*lists, first=motet.RowList[Order], **options):
        """Yields a function that appends to the first list, and returns the numbers of its rows."""

        class Cart(motet.Entity, name="carts", partitions=2, publish_state=True, **options):
            __annotations__ = dict.fromkeys(lists, motet.RowList[Order]) | {lists[0]: first}

            async def add(self) -> list[int]:
                rows = getattr(self, lists[0])
                rows.append(Order("tea"))
                return [row.id for row in await rows.last(10)]

        caplog.clear()
        async with motet.System(settings) as system:
            system.host(Cart)
            yield lambda: motet.call(system.entity(Cart, "ada").add(), timeout=PATIENCE)

    def sql(statement):
        with contextlib.closing(connect(file)) as owner:
            owner.execute(statement)

    for number, lists in enumerate([["items"], ["items", "gifts"], ["items"]], 1):  # the last one is a rollback
        async with release(*lists) as add:
            assert (await add())[-1] == number
        assert "empty" not in caplog.text
    hint = Annotated[motet.RowList[Order], motet.field(name="items")]
    for number, first in enumerate([hint, 'Annotated[motet.RowList[Order], motet.field(name="items")]'], 4):
        async with release("goods", "gifts", first=first) as add:
            assert (await add())[-1] == number
    with pytest.raises(TypeError, match=r"Cart.goods cannot have former names.*motet.field\(name="):
        await release("goods", first=Annotated[motet.RowList[Order], motet.field(was="items")]).__aenter__()
    async with release("goods", "gifts") as add:
        waiting = asyncio.ensure_future(add())
        await until(lambda: "rows_carts_goods would begin empty, while rows_carts_items" in caplog.text, "the error")
        assert not waiting.done()
        sql("ALTER TABLE rows_carts_items RENAME TO rows_carts_goods")
        assert await waiting == [1, 2, 3, 4, 5, 6]
    async with release("notes", "gifts", retired=["goods"]) as add:
        assert await add() == [1]
    for table in "rows_carts", "rows_carts_goods", "rows_carts_gifts":
        sql(f"DROP TABLE {table}")
    async with release("notes", "gifts", "tips") as add:  # a table that is gone is not taken for a renamed one
        assert await add() == [1, 2]
    [dropped] = [text for text in caplog.messages if "begins with an empty table" in text]
    assert "an empty table rows_carts_gifts: it was dropped" in dropped


@pytest.mark.skipif(not POSTGRES, reason="SQLite has no locks for single tables")
@pytest.mark.parametrize("mode", ["SHARE", "ACCESS EXCLUSIVE"])  # those of CREATE INDEX, and of ALTER TABLE
async def test_a_locked_table_holds_up_only_the_steps_that_need_it(mode):
    class Desk(motet.Entity, name="desks", partitions=1, followed=["orders"]):
        visits: int = 0
        orders: motet.RowList[Order]
        notes: motet.RowList[Order]

        async def order(self) -> int:
            return self.orders.append(Order("tea"))

        async def note(self) -> int:
            self.visits += 1
            return self.notes.append(Order("tea"))

        async def count(self) -> int:
            return len(await self.orders.last(1000))

    async with motet.System({"store.url": POSTGRES, "log.level": "off"}) as system:
        system.host(Desk)

        def desk(key):
            return system.entity(Desk, f"{mode} {key}")

        def begin(call):
            return asyncio.ensure_future(motet.call(call, timeout=PATIENCE))

        async def first_row():
            async for row in motet.follow(desk("reader").orders):
                return row.id

        await begin(desk("reader").order())
        with contextlib.closing(connect(None)) as owner, owner.transaction():
            owner.execute(f"LOCK rows_desks_orders IN {mode} MODE")
            writes = [begin(call) for call in (desk("writer").order(), desk("writer").note(), desk("writer").order())]
            reads = [begin(desk("reader").count()), asyncio.ensure_future(first_row())]
            if mode == "SHARE":
                await asyncio.gather(*reads)
            for number in range(1, 200):
                assert await begin(desk("neighbor").note()) == number
            assert not any(each.done() for each in writes + (reads if mode != "SHARE" else []))
        assert await asyncio.gather(*writes, *reads) == [1, 1, 2, 1, 1]
        assert "motet_store_errors_total 0" in re.sub(r"{.*}", "", system.metrics())


@pytest.mark.skipif(not POSTGRES, reason="SQLite has no locks for single tables")
async def test_steps_that_wait_for_two_locked_tables_keep_their_order():
    class Shelf(motet.Entity, name="shelves", partitions=1, publish_state=True):
        last: str = ""
        upper: motet.RowList[int]
        lower: motet.RowList[int]

        async def put(self, place: str) -> None:
            self.last = place
            if place != "floor":
                getattr(self, place).append(1)

    async with motet.System({"store.url": POSTGRES, "log.level": "off"}) as system:
        system.host(Shelf)

        def put(key, place):
            return asyncio.ensure_future(motet.call(system.entity(Shelf, key).put(place), timeout=PATIENCE))

        await asyncio.gather(*(put(key, "floor") for key in "ab"))
        with contextlib.closing(connect(None)) as owner:
            with owner.transaction():
                owner.execute("LOCK rows_shelves_upper, rows_shelves_lower IN SHARE MODE")
                steps = [put("a", "upper"), put("a", "lower"), put("b", "lower"), put("b", "upper")]
                for key in range(20):  # these commit only after both locks have been met
                    await put(f"c{key}", "floor")
            await asyncio.gather(*steps)
            query = "SELECT value->>'last' FROM rows_shelves WHERE key < 'c' ORDER BY key"
            assert owner.execute(query).fetchall() == [("lower",), ("upper",)]


@pytest.mark.skipif(not POSTGRES, reason="SQLite has no locks for single tables")
async def test_keys_that_wait_for_a_locked_table_do_not_hold_up_the_others_of_a_moving_partition():
    class Booth(motet.Entity, name="booths", partitions=1):
        visits: int = 0
        orders: motet.RowList[Order]

        async def order(self) -> int:
            return self.orders.append(Order("tea"))

        async def visit(self) -> int:
            self.visits += 1
            return self.visits

    settings = {"cluster.url": POSTGRES, "log.level": "off", "actor.grace-period": f"{int(2 * PATIENCE)}s"}
    async with motet.System(settings) as staying, motet.System(settings) as leaving:
        leaving.host(Booth)
        writer, neighbor = staying.entity(Booth, "writer"), staying.entity(Booth, "neighbor")
        await motet.call(writer.order(), timeout=PATIENCE)
        with contextlib.closing(connect(None)) as owner, owner.transaction():
            owner.execute("LOCK rows_booths_orders IN SHARE MODE")
            order = asyncio.ensure_future(motet.call(writer.order(), timeout=PATIENCE))
            await motet.call(neighbor.visit(), timeout=PATIENCE)
            staying.host(Booth)
            closing = asyncio.ensure_future(leaving.close())
            for number in range(2, 1000):
                assert await motet.call(neighbor.visit(), timeout=PATIENCE) == number
            assert not order.done() and not closing.done()
        assert await order == 2
        await closing
