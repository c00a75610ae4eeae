"""Queries with a real driver. They run on PostgreSQL below tests/durable/postgres.py, and otherwise on SQLite."""

import contextlib
import dataclasses
import os
import sqlite3

import pytest
from conftest import PATIENCE

import motet

POSTGRES = os.environ.get("POSTGRES_URL")


@dataclasses.dataclass
class Order:
    itemName: str


class Customer(motet.Entity, name="customers"):
    email: str = ""
    orders: motet.RowList[Order]

    async def order(self, email: str, item: str) -> int:
        self.email = email
        return self.orders.append(Order(item))


def connect(file, **login):
    """Connects as the owner of the tables, or with a login that may only read them."""
    if not POSTGRES:
        return sqlite3.connect(f"file:{file}?mode={'ro' if login else 'rw'}", PATIENCE, uri=True)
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
        system.host(motet.durable(Customer, publish_state=True), partitions=2)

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


async def test_the_log_says_when_a_dropped_or_renamed_collection_begins_empty(tmp_path, caplog):
    file = tmp_path / "store.db"
    settings = {"store.url": POSTGRES or f"sqlite:{file}", "log.level": "warning"}

    async def warnings_of_release(*lists):
        class Cart(motet.Entity, name="carts"):
            __annotations__ = dict.fromkeys(lists, motet.RowList[Order])

            async def look(self) -> None: ...

        caplog.clear()
        async with motet.System(settings) as system:
            system.host(motet.durable(Cart, publish_state=True), partitions=2)
            await system.entity(Cart, "ada").look()
        return [text for text in caplog.messages if "begins with an empty table" in text]

    assert await warnings_of_release("items") == []
    assert await warnings_of_release("items", "gifts") == []
    assert await warnings_of_release("items") == []  # a rollback
    [renamed] = await warnings_of_release("goods", "gifts")
    assert "rows_carts_goods: the table rows_carts_items belongs to no field" in renamed
    with contextlib.closing(connect(file)) as owner:
        for table in "rows_carts", "rows_carts_items", "rows_carts_gifts":
            owner.execute(f"DROP TABLE {table}")
    [dropped] = await warnings_of_release("goods", "gifts", "notes")
    assert "rows_carts_gifts: it was dropped" in dropped
