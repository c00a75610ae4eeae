"""Prints the processor time for each item of some large work, and its ratio to that among a tenth as many."""

import asyncio
import statistics
import tempfile
import time
import types
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

import motet
from motet import router, routing

type Work = Callable[[motet.System, int], Awaitable[None]]


@dataclass
class Reading:
    meter: str
    value: float


@motet.message("meters.Batch+json")
class Batch:
    readings: list[Reading]


class Queue(motet.Entity, name="queues"):
    jobs: motet.RowList[int]

    async def fill(self, count: int) -> None:
        for number in range(count):
            self.jobs.append(number)

    async def drain(self) -> None:
        while first := await self.jobs.range(limit=1):
            self.jobs.delete(first[0].id)


class Counter(motet.Entity, name="counters"):
    count: int = 0

    async def add(self) -> None:
        self.count += 1


def echo(context: motet.Context, message: Batch) -> None:
    context.reply(message)


async def codec(system: motet.System, count: int) -> None:
    await system.spawn(echo).ask(Batch([Reading(f"m{each}", each / 7) for each in range(count)]), timeout=600)


async def rows(system: motet.System, count: int) -> None:
    system.host(Queue)
    await system.entity(Queue, "a").fill(count)
    await motet.call(system.entity(Queue, "a").drain(), timeout=600)


async def routees(system: motet.System, count: int) -> None:
    group = system.spawn(motet.group(routing.ConsistentHashing(), [system.spawn(echo).path]))
    for _ in range(count):
        group.tell(router.AddRoutee(system.spawn(echo)))
    await group.ask(router.GetRoutees(), timeout=600)


async def classes(system: motet.System, count: int) -> None:
    made = [types.new_class("Counter", (Counter,), {"name": f"counters{each}"}) for each in range(count)]
    for each in made:
        system.host(each)
    await asyncio.gather(*(motet.call(system.entity(each, "a").add(), timeout=600) for each in made))
    await system.close(timeout=600)


async def cost(work: Work, count: int) -> float:
    with tempfile.TemporaryDirectory() as folder:
        async with motet.System({"cluster.url": f"sqlite:{folder}/bench.db", "log.level": "off"}) as system:
            await system.cluster.wait_up(60)
            began = time.process_time()
            await work(system, count)
            return (time.process_time() - began) / count * 1e6


for work, few in (codec, 10_000), (rows, 2000), (routees, 2000), (classes, 50):
    small = statistics.median(asyncio.run(cost(work, few)) for _ in range(3))
    large = asyncio.run(cost(work, 10 * few))
    print(f"figure growth.{work.__name__} {large:.1f} us ratio {large / small:.2f} of {few}", flush=True)
