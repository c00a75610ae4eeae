"""Counts the pages that PostgreSQL visits for the routine requests of a node, in a new store and in an old one.

The old one has purged 500,000 expired ids, and has had 60,000 steps and 3,000 renewals beside an open snapshot. No
vacuum runs. As a program, this prints both counts for each request, and so serves scripts/bench with any build.
"""

import asyncio
import json
import subprocess
import uuid

from postgres import PATIENCE, Postgres

import motet

IDS, STEPS, RENEWALS, KEYS, CALLERS = 500_000, 60_000, 3000, 4000, 250
PARTITIONS = {'actor.deployment."/counters"."entities.partitions"': 32}  # as a setting, which each build takes
COUNTED = "FROM pg_stat_statements WHERE query !~ 'pg_stat_statements' AND"
#: The statements of each request. Those of the fence and the purge are inside of a commit, and count for each commit.
STATEMENTS = {
    "fence": "NOT toplevel AND query ~ "
    "'^UPDATE motet.(claims SET version|commits)|FROM motet.fences|is_suspended AND node'",
    "purge": "NOT toplevel AND query ~ 'DELETE FROM motet.receipts'",
    "renewal": "toplevel AND query ~ 'member_round'",
    "read": "toplevel AND query ~ 'motet.read'",  # of one partition
    "poll": "toplevel AND query ~ 'motet.poll'",  # of all partitions
    "news": "toplevel AND query ~ 'motet.news'",
    "survey": "toplevel AND query ~ 'motet.survey'",
    "heartbeat": "toplevel AND query ~ 'motet.heartbeat'",
}


class Counter(motet.Entity, name="counters"):
    value: int = 0

    async def count(self, reminds: bool) -> None:
        self.value += 1
        if reminds:
            self.context.remind("soon", self.count(False), after=0.1)


class Store:
    def __init__(self, server, system):
        self.server, self.system = server, system

    async def sql(self, statement):
        return await asyncio.to_thread(self.server.sql, statement)

    async def until(self, query):
        async with asyncio.timeout(PATIENCE):
            while await self.sql(query) != "t":
                await asyncio.sleep(0.1)

    async def post(self, count, callers=CALLERS):
        async def call(first):
            for number in range(first, count, callers):
                counter = self.system.entity(Counter, number % KEYS)
                await motet.post(counter.count(True), idempotency_key=uuid.uuid4().hex, timeout=PATIENCE)

        await asyncio.gather(*map(call, range(callers)))
        await self.until("SELECT NOT EXISTS (SELECT FROM motet.messages)")

    async def mean(self, name, calls):
        await self.until(f"SELECT max(calls) >= {calls} {COUNTED} {STATEMENTS[name]}")
        pages = "sum(shared_blks_hit + shared_blks_read)"
        if name == "fence":
            per = f"(SELECT calls {COUNTED} toplevel AND query ~ 'CALL motet.commit')"
        else:
            per = "sum(calls)"
        return float(await self.sql(f"SELECT {pages} / {per} {COUNTED} {STATEMENTS[name]}"))

    async def pages(self):
        await self.post(8, callers=1)  # it passes over what has happened since the last such request
        await self.sql("SELECT pg_stat_statements_reset()")
        for _ in range(8):
            await self.post(1)
        async with asyncio.timeout(PATIENCE):
            while await self.sql(f"SELECT count(*) {COUNTED} {STATEMENTS['purge']}") == "0":
                await self.post(1)
        pages = {name: await self.mean(name, 1) for name in ("fence", "purge")}
        # These run in the pool, where a session reads the catalog at its first use. The cost of age is in each sample.
        samples = [await self.routine_pages() for _ in range(3)]
        return pages | {name: min(sample[name] for sample in samples) for name in samples[0]}

    async def routine_pages(self):
        await self.sql("SELECT pg_stat_statements_reset()")
        await self.sql("SELECT nextval('motet.claim_changes')")  # so that the node looks at all its partitions
        await self.post(1)
        return {name: await self.mean(name, 1) for name in ("survey", "renewal", "read", "news", "poll", "heartbeat")}

    async def grow_old(self):
        await self.sql(
            "INSERT INTO motet.receipts SELECT '/user/counters', '', int8send(number), "
            f"extract(epoch FROM now()) * 1000 + 2000 + number / 1000 FROM generate_series(1, {IDS}) number"
        )
        await self.sql(
            "DO $$ DECLARE own motet.members; e text; s bool; f bigint; v bigint; r motet.member_row[]; BEGIN "
            f"SELECT * INTO own FROM motet.members; FOR round IN 1..{RENEWALS} LOOP "
            "CALL motet.member_round(own.cluster, '9000', 'renew', own.uid, '', 0, '', '', false, '{}', '{}', 0, '', "
            "e, s, f, v, r); END LOOP; END $$"
        )
        await self.post(STEPS // 2)  # each has a reminder too
        while await self.sql("SELECT count(*) > 0 FROM motet.receipts WHERE digest IS NULL") == "t":
            await self.post(10 * CALLERS)


async def measure():
    """Returns the pages of each request in the new store and in the old one."""
    settings = {"shared_preload_libraries": "pg_stat_statements", "pg_stat_statements.track": "all"}
    with Postgres(autovacuum="off", fsync="off", **settings) as server:
        server.sql("CREATE EXTENSION pg_stat_statements")
        async with motet.System({"log.level": "off", "cluster.url": server.url, **PARTITIONS}) as system:
            system.host(Counter)
            store = Store(server, system)
            await store.post(KEYS)
            new = await store.pages()
            psql = [server.programs / "psql", "-XqAt", server.url]
            with subprocess.Popen(psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as dump:
                print("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1;", file=dump.stdin, flush=True)
                dump.stdout.readline()
                await store.grow_old()
                old = await store.pages()
    return {name: (new[name], old[name]) for name in new}


if __name__ == "__main__":
    print(json.dumps(asyncio.run(measure())))
