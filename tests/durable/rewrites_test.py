"""An administrator rewrites each table in PostgreSQL under load: rewrites_test.py BUILD_FOLDER [TEST]"""

import asyncio
import collections
import pathlib
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(1, str(pathlib.Path(sys.argv.pop(1)).resolve() / "python"))

from postgres import PATIENCE, Postgres  # noqa: E402

import motet  # noqa: E402
from motet.testkit import await_until  # noqa: E402

TABLES = "SELECT oid::regclass FROM pg_class WHERE relnamespace = 'motet'::regnamespace AND relkind = 'r'"
HAS_KEY = " AND oid IN (SELECT indrelid FROM pg_index WHERE indisprimary)"
#: The pause stands for the time that a large table would take.
REWRITE = """BEGIN; ALTER TABLE {0} ADD COLUMN more float DEFAULT random(); ALTER TABLE {0} DROP COLUMN more;
    SELECT pg_sleep(0.3); COMMIT"""


class Porter(motet.Tasks, name="porters"):
    async def carry(self) -> None: ...


class Shelf(motet.Entity, name="shelves", publish_state=True, partitions=4):
    """It counts each delivery in every way in which Motet can remember something."""

    in_field: int = 0
    by_post: int = 0
    by_task: int = 0
    stock: motet.RowMap[int]
    notes: motet.RowList[str]

    async def deliver(self) -> list[int]:
        self.in_field += 1
        self.stock.put("tea", in_row := (await self.stock.get("tea") or 0) + 1)
        self.context.post(self.note_post())
        self.context.start_task(str(self.in_field), motet.task(Porter).carry(), done=self.note_task())
        return [self.in_field, in_row, self.notes.append("tea")]

    async def note_post(self) -> None:
        self.by_post += 1

    async def note_task(self) -> None:
        self.by_task += 1

    async def later_counts(self) -> list[int]:
        return [self.by_post, self.by_task]


class Rewrites(unittest.IsolatedAsyncioTestCase):
    """To a snapshot from before such a command, the table is empty."""

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.server = self.enterContext(Postgres(fsync="off"))

    async def test_no_read_takes_a_table_for_empty(self):
        settings = {"log.level": "warning", "cluster.url": self.server.url, "store.cache-size": "1KiB"}
        system = await self.enterAsyncContext(motet.System(settings))
        system.host(Shelf, passivate_after=0.01)
        system.serve(Porter, limit=10)
        deliveries = collections.Counter()

        async def deliver(key, number):
            call = system.entity(Shelf, key).deliver()
            counts = await motet.call(call, idempotency_key=str(number), timeout=PATIENCE)
            self.assertEqual(counts, [number] * 3)

        async def keep_delivering(keys, until):
            while not until.done():
                for key in keys:
                    deliveries[key] += 1
                    await deliver(key, deliveries[key])
                    await deliver(key, 1)  # a repetition

        def rewrite():
            for table in self.server.sql(TABLES).split():
                self.server.sql(REWRITE.format(table))
            if int(self.server.sql("SHOW server_version_num")) >= 190000:
                for table in 5 * self.server.sql(TABLES + HAS_KEY).split():
                    self.server.sql(f"REPACK (CONCURRENTLY) {table}")

        await deliver("first", 1)
        with self.assertLogs("motet", "WARNING") as log:
            rewriting = asyncio.ensure_future(asyncio.to_thread(rewrite))
            callers = ([f"{caller}.{key}" for key in range(10)] for caller in range(8))
            await asyncio.gather(rewriting, *(keep_delivering(keys, rewriting) for keys in callers))

            async def has_counted_all():
                for key, count in deliveries.items():
                    self.assertEqual(await system.entity(Shelf, key).later_counts(), [count] * 2)
                return True

            await await_until(has_counted_all, PATIENCE)
        self.assertIn("was rewritten during a read", "".join(log.output))
        self.assertNotRegex("\n".join(log.output), "gone back|outdated copy|must load its states")


if __name__ == "__main__":
    unittest.main()
