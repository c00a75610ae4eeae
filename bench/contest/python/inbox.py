"""Posts from SQL, to entities in Python: inbox.py URL KEYS. It prints its results as JSON.

Each part has a new node, so that it finds none of the keys in memory. Live calls go to 1,000 other keys of the same
class. They arrive at random, and each counts from the time at which it was due.
"""

import asyncio
import contextlib
import json
import random
import sqlite3
import statistics
import sys
import time

import motet

URL, KEYS = sys.argv[1], int(sys.argv[2])
CALLS_PER_SECOND, LIVE_KEYS, POSTERS, SINGLE_ROWS = 200, 1000, 200, 100
migrated = asyncio.Queue()


class Account(motet.Entity, name="accounts", publish_state=True, open_to_sql=["migrate"]):
    balance: int = 0
    migrations: int = 0

    async def deposit(self) -> None:
        self.balance += 1

    async def migrate(self) -> None:
        self.migrations += 1
        migrated.put_nowait(None)

    async def count(self) -> int:
        return self.migrations


def connect():
    if URL.startswith("sqlite:"):
        file = URL.removeprefix("sqlite:")
        return contextlib.closing(sqlite3.connect(file, timeout=60, isolation_level=None, check_same_thread=False))
    import psycopg

    return psycopg.connect(URL, autocommit=True, options="-c search_path=motet")


async def call_live(system, times):
    async def call(due):
        await system.entity(Account, f"live-{random.randrange(LIVE_KEYS)}").deposit()
        times.append(time.monotonic() - due)

    calls, due = set(), time.monotonic()
    try:
        while True:
            due += random.expovariate(CALLS_PER_SECOND)
            await asyncio.sleep(due - time.monotonic())
            calls.add(task := asyncio.create_task(call(due)))
            task.add_done_callback(lambda done: done.exception() or calls.discard(done))
    finally:
        await asyncio.gather(*calls)


async def beside_live_calls(work):
    """Returns the result of work(system, database), and the 99th percentile of the calls meanwhile."""
    async with motet.System({"store.url": URL, "log.level": "error"}) as system:
        system.host(Account)
        await asyncio.gather(*(system.entity(Account, f"live-{key}").deposit() for key in range(LIVE_KEYS)))
        times = []
        with connect() as database:
            live = asyncio.create_task(call_live(system, times))
            result = await work(system, database)
            live.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await live
    return result, 1000 * statistics.quantiles(times, n=100, method="inclusive")[98]


def rate_of(begin_work):
    async def work(system, database):
        begin = time.monotonic()
        await begin_work(system, database)
        for _ in range(KEYS):
            await migrated.get()
        while database.execute("SELECT id FROM messages LIMIT 1").fetchall():
            await asyncio.sleep(0.01)
        return KEYS / (time.monotonic() - begin)

    return work


def insert(keys):
    statement = (
        f"INSERT INTO inbox (entity, key, method, background) SELECT 'accounts', key, 'migrate', true FROM {keys}"
    )
    return lambda _, database: asyncio.to_thread(database.execute, statement)


async def post_all(system, _):
    keys = iter(range(KEYS))

    async def post():
        for key in keys:
            await motet.post(system.entity(Account, key).migrate())

    await asyncio.gather(*(post() for _ in range(POSTERS)))


async def delays(system, database):
    """The call at the end of each returns only when the step before it is committed."""
    row, found = "INSERT INTO inbox (entity, key, method) VALUES ('accounts', '0', 'migrate')", ([], [])
    for turn in range(2 * SINGLE_ROWS):
        await asyncio.sleep(random.random() / 10)
        begin, account = time.monotonic(), system.entity(Account, 0)
        await (motet.post(account.migrate()) if turn % 2 else asyncio.to_thread(database.execute, row))
        await migrated.get()
        await account.count()
        found[turn % 2].append(1000 * (time.monotonic() - begin))
    return [statistics.median(each) for each in found], max(found[0])


async def main():
    numbers = f"WITH RECURSIVE n(key) AS (SELECT 0 UNION ALL SELECT key + 1 FROM n WHERE key < {KEYS - 1})"
    await beside_live_calls(rate_of(insert(f"({numbers} SELECT CAST(key AS text) AS key FROM n) keys")))
    _, before = await beside_live_calls(lambda *_: asyncio.sleep(10))
    rate, during = await beside_live_calls(rate_of(insert("rows_accounts WHERE CAST(value->>'balance' AS bigint) = 0")))
    of_posts, during_posts = await beside_live_calls(rate_of(post_all))
    ((delay, of_post), longest), _ = await beside_live_calls(delays)
    with connect() as database:
        wrong = "SELECT count(*) FROM rows_accounts WHERE CAST(value->>'migrations' AS bigint) NOT IN (0, 3)"
        assert database.execute(wrong).fetchone()[0] == 1  # the key of the single rows
    results = {"rate": [rate, of_posts], "p99": [during, before], "p99.posts": [during, during_posts]}
    print(json.dumps(results | {"delay": [delay, of_post], "delay.longest": [longest, of_post]}))


asyncio.run(main())
