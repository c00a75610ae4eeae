"""Prints the processor time of an idle hour that a test kit does not skip: idle_hour.py [PARTITIONS]"""

import asyncio
import sys
import time

import motet
from motet.testkit import TestKit


@motet.message("bench.Order")
class Order:
    is_due: bool


async def story(partitions):
    expired = asyncio.Event()

    def order(context, message):
        if message.is_due:
            return expired.set()
        context.remind("expire", Order(True), after=3600)
        context.reply(message)

    async with motet.System({"log.level": "off"}) as system:
        system.host("orders", motet.durable(order), partitions=partitions)
        await system.entity("orders", "first").ask(Order(False), 60)
        began = time.process_time()
        while not expired.is_set():
            await asyncio.sleep(10)  # the kit skips no part of so short a wait
        return time.process_time() - began


print(TestKit(1).run(story(int(sys.argv[1]) if sys.argv[1:] else None), within=7200))
