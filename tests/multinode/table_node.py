"""A node of table_test.py: table_node.py NUMBER JOURNAL

It has a singleton and durable entities, and asks each of them all the time. Each handler adds a line to the journal.
"""

import asyncio
import contextlib
import os
import sys

import motet

ENTITIES = 4


@motet.message("table.Visit")
class Visit:
    key: str


async def keep_asking(actor, key):
    while True:
        with contextlib.suppress(motet.Error):
            await actor.ask(Visit(key), timeout=30)
        await asyncio.sleep(0.25)


async def main():
    journal = os.open(sys.argv[2], os.O_WRONLY | os.O_APPEND)
    async with motet.System(environment=True) as system:
        lease = system.cluster.quorum_lease()

        def note(context, visit):
            if token := lease.epoch:  # the lease can end just after the handler has begun
                os.write(journal, f"{visit.key} {sys.argv[1]} {os.getpid()} {token}\n".encode())
            context.reply(visit)

        def save(context, visit):
            context.save(visit)
            note(context, visit)

        singleton = system.spawn(motet.singleton(note), "singleton")
        system.host("entities", motet.durable(save), partitions=12)
        tasks = [asyncio.create_task(keep_asking(singleton, "singleton"))]
        tasks += [asyncio.create_task(keep_asking(system.entity("entities", key), str(key))) for key in range(ENTITIES)]
        await system.run_until_terminated()
        for task in tasks:
            task.cancel()


asyncio.run(main())
