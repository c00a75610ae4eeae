"""Asks to a balancing pool of two worker processes whose handler takes 5 ms. Each result is in replies per second.

capacity: eight callers ask again after each reply, and no ask times out.
overload: asks with a timeout of 100 ms begin at twice that rate, whatever happens to earlier ones.
"""

import asyncio
import contextlib
import sys
import time

import rounds

import motet

HANDLER, TIMEOUT = 0.005, 0.1
SETTLING = 3 * TIMEOUT  # the first asks find an empty queue, so they do not count


def work(context, ball):
    time.sleep(HANDLER)
    context.reply(ball)


class Load:
    def __init__(self, pool):
        self.pool = pool
        self.replies = 0
        self.capacity = None

    async def ask(self, timeout):
        with contextlib.suppress(TimeoutError):
            await self.pool.ask(rounds.Ball(0), timeout)
            self.replies += 1

    async def rate(self, seconds):
        await asyncio.sleep(SETTLING)
        before, began = self.replies, time.perf_counter()
        await asyncio.sleep(seconds)
        return (self.replies - before) / (time.perf_counter() - began)

    async def measure_capacity(self, seconds):
        async def call():
            while not rate.done():
                await self.ask(60)

        rate = asyncio.create_task(self.rate(seconds))
        await asyncio.gather(*(call() for _ in range(8)))
        return rate.result()

    async def measure_overload(self, seconds):
        self.capacity = self.capacity or await self.measure_capacity(1)
        rate, asks, began = asyncio.create_task(self.rate(seconds)), [], time.perf_counter()
        while not rate.done():
            asks.append(asyncio.create_task(self.ask(TIMEOUT)))
            await asyncio.sleep(began + len(asks) / (2 * self.capacity) - time.perf_counter())
        await asyncio.gather(*asks)
        return rate.result()


async def main():
    async with motet.System({"log.level": "error"}) as system:
        if sys.argv[1:]:
            system.register_actor("bench.Model", work)
            return await system.run_until_terminated()
        worker = motet.worker_process(motet.Props.of_type("bench.Model"), [sys.executable, "-B", __file__, "work"])
        load = Load(system.spawn(motet.pool(worker, motet.routing.Balancing(), 2)))
        await load.measure_capacity(2)  # until both processes run
        await rounds.answer({"capacity": load.measure_capacity, "overload": load.measure_overload})


asyncio.run(main())
