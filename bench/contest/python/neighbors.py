"""What a bad neighbor costs a healthy durable actor: neighbors.py SCENARIO [URL]. It prints the lines of its figures.

The scenarios without a URL run in a test kit, so their times are simulated and the same on each machine.
"""

import asyncio
import contextlib
import pathlib
import runpy
import statistics
import subprocess
import sys
import time

import motet
from motet.testkit import TestKit

QUIET = {"log.level": "off"}
PATIENCE = 600  # seconds


@motet.message("bench.Fill")
class Fill:
    key: str


@motet.message("bench.Note")
class Note:
    key: str
    data: bytes = b""


def entities(system, handler, name, count=1):
    """Hosts them, and returns a function from a key to its entity."""
    system.host(name, motet.durable(handler), partitions=count)
    return lambda key: system.entity(name, key)


async def started(settings):
    system = motet.System(QUIET | settings)
    system.cluster.join(system.address)
    return system


async def backlog(url):
    """One key is stuck with 100,000 posts, while another key of its partition gets 20."""
    handled, released = asyncio.Queue(), asyncio.Event()
    psql = runpy.run_path(pathlib.Path(__file__).parents[3] / "tests/durable/postgres.py")["find_programs"]() / "psql"

    async def entity(context, message):
        if isinstance(message, Fill):
            for _ in range(10_000):
                context.post(notes("stuck"), Note("stuck"))
            context.reply(message)
        elif message.key == "stuck":
            await released.wait()
        else:
            handled.put_nowait(message)

    async def rows_read():
        await asyncio.sleep(2.5)  # the server reports its counts each second
        sql = "SELECT sum(coalesce(idx_tup_fetch, 0) + seq_tup_read) FROM pg_stat_user_tables"
        return int(await asyncio.to_thread(subprocess.check_output, [psql, "-XAtc", sql, url]))

    async def posts():
        before, times = await rows_read(), []
        for _ in range(20):
            begun = time.monotonic()
            await notes("other").post(Note("other"), timeout=PATIENCE)
            await handled.get()
            times.append(time.monotonic() - begun)
        return await rows_read() - before, statistics.median(times)

    async with await started({"store.url": url}) as system:
        notes = entities(system, entity, "notes")
        _, alone = await posts()
        for _ in range(10):
            await notes("sender").ask(Fill("sender"), PATIENCE)
        rows, beside = await posts()
        released.set()
    print(f"figure durable.beside.backlog.rows {rows} rows")
    print(f"figure durable.beside.backlog {beside * 1e6:.0f} us ratio {beside / alone:.2f} of no-backlog")


async def remembered(url):
    """100,000 remembered entities start after a restart, while other keys are asked."""
    count, begun = 100_000, set()

    def entity(context, message):
        if isinstance(message, Fill):
            context.remind("start", Note(message.key), on_start=True)
        elif not context.sender:
            begun.add(message.key)
        context.reply(message)

    async with await started({"store.url": url}) as system:
        all_keys = entities(system, entity, "remembered", 100)
        for first in range(0, count, 1000):
            await asyncio.gather(*(all_keys(key).ask(Fill(str(key)), PATIENCE) for key in range(first, first + 1000)))
    async with await started({"store.url": url}) as system:
        all_keys = entities(system, entity, "remembered", 100)
        await system.cluster.wait_up(PATIENCE)
        start, waits = time.monotonic(), []
        while len(begun) < count:
            asked = time.monotonic()
            await all_keys(f"other-{len(waits)}").ask(Note(f"other-{len(waits)}"), PATIENCE)
            waits.append(time.monotonic() - asked)
            await asyncio.sleep(0.05)
        whole = time.monotonic() - start
    print(f"figure durable.beside.remembered {max(waits):.2f} s ratio {max(waits) / whole:.2f} of the-whole-start")


async def slow(kit):
    """80 entities each have 20 posts of 60 KB, and need 30 s for one. Another actor has a reminder."""
    reminded = asyncio.Event()

    async def reader(context, message):
        if isinstance(message, Fill):
            for _ in range(20):
                context.post(context.self, Note(message.key, bytes(60_000)))
            context.reply(message)
        else:
            await asyncio.sleep(30)

    def seat(context, message):
        if isinstance(message, Fill):
            context.remind("hold", Note(""), after=10)
            context.reply(message)
        else:
            reminded.set()

    async with await started({}) as system:
        readers = entities(system, reader, "readers", 10)
        await asyncio.gather(*(readers(key).ask(Fill(str(key)), PATIENCE) for key in range(80)))
        await system.spawn(motet.durable(seat), "seat").ask(Fill(""), PATIENCE)
        due = kit.now + 10
        await reminded.wait()
        print(f"figure durable.beside.slow {max(kit.now - due, 0):.2f} s")
        kit.crash(1)


class Worker(motet.Tasks, name="workers"):
    def __init__(self, work):
        self._work = work

    async def work(self, key: str) -> None:
        await self._work(key)


class Job(motet.Entity, name="jobs"):
    async def submit(self) -> None:
        self.context.start("work", motet.task(Worker).work(self.context.key))


async def submit(system, keys):
    await asyncio.gather(*(motet.call(system.entity(Job, key).submit(), timeout=PATIENCE) for key in keys))


async def failing(kit):
    """A good task comes behind 1,200 that fail on each of four workers."""
    done = asyncio.Event()

    async def work(key):
        if key != "good":
            raise ConnectionRefusedError
        done.set()

    async with await started({}) as system:
        system.host(Job, partitions=1)
        system.serve(motet.Props(Worker, work), limit=4)
        await submit(system, range(1200))
        await submit(system, ["good"])
        submitted = kit.now
        await done.wait()
        print(f"figure durable.beside.failing {kit.now - submitted:.2f} s")


async def broken(kit):
    """One of four nodes fails each task at once. The others need 30 s for one of the 120."""
    done = set()

    async def healthy(key):
        await asyncio.sleep(30)
        done.add(key)

    async def full_disk(key):
        raise OSError("no space left on device")

    async with contextlib.AsyncExitStack() as nodes:
        for work in healthy, healthy, healthy, full_disk:
            system = await nodes.enter_async_context(motet.System(QUIET | {"cluster.url": "sqlite:kit.db"}))
            system.serve(motet.Props(Worker, work), limit=1)
            await system.cluster.wait_up(PATIENCE)
        system.host(Job, partitions=1)
        await submit(system, range(120))
        await asyncio.sleep(120 * 30 / 3 + 200)
        print(f"figure durable.beside.broken {120 - len(done)} parked")


if __name__ == "__main__":
    scenario = globals()[sys.argv[1]]
    if sys.argv[2:]:
        asyncio.run(scenario(sys.argv[2]))
    else:
        kit = TestKit(1)
        kit.run(scenario(kit), within=7200)
