"""What an idle node costs PostgreSQL, and what keys cost that are not in its memory: costs.py idle|cold

As a program, this prints the results as JSON, and so serves scripts/bench with any build.
"""

import asyncio
import contextlib
import json
import pathlib
import random
import re
import subprocess
import sys
import time

from postgres import PATIENCE, Postgres

import motet

CLASSES, KEYS, CALLERS, CALLS = 20, 200_000, 500, 3000
COUNTED = "FROM pg_stat_statements WHERE query !~ 'pg_stat_statements'"


class Account(motet.Entity, name="accounts"):
    visits: int = 0
    note: str = "x" * 100

    async def visit(self) -> int:
        self.visits += 1
        if self.context.key == "first":
            self.context.remind("renewal", self.visit(), after=86400)
        return self.visits


async def idle(seconds=60):
    """Returns the pages a second that all requests of an idle node visit, and those of the largest one."""
    with Postgres(shared_preload_libraries="pg_stat_statements", fsync="off") as server:
        server.sql("CREATE EXTENSION pg_stat_statements")
        async with motet.System({"log.level": "off", "cluster.url": server.url}) as system:
            for number in range(CLASSES):

                class Numbered(Account, name=f"class{number}"): ...

                system.host(Numbered)
                await motet.call(system.entity(Numbered, "first").visit(), timeout=PATIENCE)
            async with asyncio.timeout(PATIENCE):
                while int(await asyncio.to_thread(server.sql, "SELECT count(*) FROM motet.claims")) < CLASSES * 256:
                    await asyncio.sleep(0.1)
                for count in 8, seconds:  # a node sends a heartbeat each second. It first reads what it has claimed
                    await asyncio.to_thread(server.sql, "SELECT pg_stat_statements_reset()")
                    began, beats = time.monotonic(), f"SELECT coalesce(sum(calls), 0) {COUNTED} AND query ~ 'heartbeat'"
                    while int(await asyncio.to_thread(server.sql, beats)) < count:
                        await asyncio.sleep(0.5)
            pages = "(shared_blks_hit + shared_blks_read)"
            total, largest = server.sql(f"SELECT sum{pages}, max({pages} / calls) {COUNTED}").split("|")
            return int(total) / (time.monotonic() - began), int(largest)


@contextlib.asynccontextmanager
async def cold_store():
    """Yields a server and a node. Each read of the server takes 1 ms, and its cache holds a twentieth of the states."""
    with Postgres(shared_buffers="8MB", autovacuum="off", fsync="off") as server:
        library = server.folder / "slow_disk.so"
        subprocess.run(
            ["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("slow_disk.c")], check=True
        )
        library.chmod(0o755)
        server.environment["LD_PRELOAD"] = str(library)
        server.restart()
        async with motet.System({"log.level": "off", "cluster.url": server.url, "store.pool-size": 7}) as system:
            system.host(Account)
            await motet.call(system.entity(Account, "first").visit(), timeout=PATIENCE)
            server.sql(
                "INSERT INTO motet.states (path, key, type, version, data) "
                "SELECT path, convert_to(number::text, 'UTF8'), type, version, data "
                f"FROM motet.states, generate_series(1, {KEYS}) number"
            )
            server.sql("VACUUM ANALYZE motet.states")
            (server.folder / "slow").touch()
            yield server, system


async def visit(system, keys):
    """Calls each key once, and returns the calls a second."""
    left, began = iter(keys), time.monotonic()

    async def call():
        for key in left:
            assert await motet.call(system.entity(Account, key).visit(), timeout=PATIENCE) == 2

    await asyncio.gather(*(call() for _ in range(CALLERS)))
    return len(keys) / (time.monotonic() - began)


async def cold(turns=3):
    """Returns the calls a second for each turn: those of a node, and of an update in plain SQL on 16 connections."""
    async with cold_store() as (server, system):
        script = server.folder / "plain.sql"
        script.write_text(
            f"\\set number random(1, {KEYS})\nUPDATE motet.states SET saved = now() "
            "WHERE (path, key) = ('/user/accounts', convert_to(:number::text, 'UTF8'))"
        )
        plain = [server.programs / "pgbench", "-n", "-c", "16", "-t", str(CALLS // 16), "-f", script, server.url]
        keys, results = random.sample(range(1, KEYS), turns * CALLS), []
        for turn in range(turns):
            ours = await visit(system, keys[turn::turns])
            report = await asyncio.to_thread(subprocess.check_output, plain, text=True)
            results.append((ours, float(re.search(r"tps = ([\d.]+)", report)[1])))
        return results


if __name__ == "__main__":
    print(json.dumps(asyncio.run({"idle": idle, "cold": cold}[sys.argv[1]]())))
