import asyncio

import motet


@motet.message("shop.Visits")
class Visits:
    count: int


def customer(context, visit):
    context.save(Visits(context.state.count + 1 if context.state else 1))
    context.reply(context.state)  # leaves after the commit to the file motet.db


with motet.System({"remote.port": 2551}) as system:
    customers = motet.partitions(motet.durable(customer), 10, key="customer", entities=True)
    system.spawn(customers, "customers")
    system.cluster.join(system.address)
    asyncio.run(system.run_until_terminated())
