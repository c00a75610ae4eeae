import asyncio

import motet


@motet.message("bank.Payment")
class Payment:
    amount: int


@motet.message("bank.Balance")
class Balance:
    amount: int


class Account(motet.Actor):
    def __init__(self):
        self.balance = 0

    def receive(self, context, payment):
        self.balance += payment.amount
        context.reply(Balance(self.balance))


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as first:
        first.host("accounts", Account)
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            for customer, amount in ("Ada", 10), ("Bob", 25):
                once = await first.entity("accounts", customer).ask(Payment(amount), timeout=60)
                twice = await second.entity("accounts", customer).ask(Payment(amount), timeout=60)
                print(customer, once.amount, twice.amount)


asyncio.run(main())
