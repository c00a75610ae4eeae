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


@contextlib.contextmanager
def connections(file):
    """Yields that of the owner of the tables, and one that may only read them."""
    if POSTGRES:
        import psycopg

        options = {"autocommit": True, "options": "-c search_path=motet"}
        with psycopg.connect(POSTGRES, **options) as owner:
            owner.execute("CREATE ROLE reports LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA motet TO reports")
            owner.execute("GRANT SELECT ON rows_customers, rows_customers_orders TO reports")
            with psycopg.connect(POSTGRES, user="reports", password="secret", **options) as reader:
                yield owner, reader
    else:
        with (
            contextlib.closing(sqlite3.connect(file, PATIENCE)) as owner,
            contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", PATIENCE, uri=True)) as reader,
        ):
            yield owner, reader


async def test_a_query_sees_each_answered_step_and_an_index_refuses_one(tmp_path):
    file = tmp_path / "store.db"
    async with motet.System({"store.url": POSTGRES or f"sqlite:{file}", "log.level": "off"}) as system:
        system.host(motet.durable(Customer, publish_state=True), partitions=2)

        def order(key, email, item):
            return motet.call(system.entity(Customer, key).order(email, item), timeout=PATIENCE)

        await order("ada", "ada@example.org", "tea")
        with connections(file) as (owner, reader):
            owner.execute("CREATE UNIQUE INDEX one_email ON rows_customers ((value->>'email'))")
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
