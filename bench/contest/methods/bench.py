"""Prints the calls per second of a durable method, or of a plain handler that does the same.

bench.py method|handler BYTES SECONDS
"""

import asyncio
import sys

import motet

CALLERS = 64
KIND, BYTES, SECONDS = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])


def first_texts():
    return ["x" * 19] * (BYTES // 20)


class Counter(motet.Entity, name="counters"):
    count: int = 0
    texts: list[str] = []

    async def add(self, amount: int) -> int:
        self.texts = self.texts or first_texts()
        self.count += amount
        return self.count


@motet.message("bench.Add")
class Add:
    amount: int


@motet.message("bench.Count")
class Count:
    count: int


@motet.message("bench.State")
class State:
    count: int
    texts: list[str]


def counter(context, add):
    before = context.state or State(0, first_texts())
    after = State(before.count + add.amount, before.texts)
    context.save(after)
    context.reply(Count(after.count))


async def main():
    calls, is_running = 0, True

    async def keep_calling(key):
        nonlocal calls
        typed, untyped = system.entity(Counter, key), system.entity("counters", key)
        await (motet.call(typed.add(1), timeout=60) if KIND == "method" else untyped.ask(Add(1), 60))
        while is_running:
            await (typed.add(1) if KIND == "method" else untyped.ask(Add(1)))
            calls += 1

    async with motet.System() as system, asyncio.TaskGroup() as callers:
        if KIND == "method":
            system.host(Counter)
        else:
            system.host("counters", motet.durable(counter))
        for key in range(CALLERS):
            callers.create_task(keep_calling(key))
        while calls == 0:  # a new cluster on PostgreSQL waits for some seconds
            await asyncio.sleep(0.01)
        await asyncio.sleep(SECONDS / 2)
        now = asyncio.get_running_loop().time
        calls, start = 0, now()
        await asyncio.sleep(SECONDS)
        print(round(calls / (now() - start)))
        is_running = False


asyncio.run(main())
