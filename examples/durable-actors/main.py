import asyncio

import motet


@motet.message("bank.Deposit")
class Deposit:
    customer: str
    amount: int


@motet.message("bank.Balance")
class Balance:
    amount: int


def account(context, deposit):
    before = context.state or Balance(0)
    balance = Balance(before.amount + deposit.amount)
    context.save(balance)
    context.reply(balance)  # leaves when the balance is stored


async def main():
    settings = {"log.level": "error"}
    props = motet.partitions(motet.durable(account), 10, key="customer", entities=True)
    for _ in range(2):
        async with motet.System(settings) as system:
            system.cluster.join(system.address)
            accounts = system.spawn(props, "accounts")
            print("Ada has", (await accounts.ask(Deposit("Ada", 10), timeout=60)).amount)


asyncio.run(main())
