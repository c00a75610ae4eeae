import asyncio

import motet


@motet.message("bank.Deposit")
class Deposit:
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
    for _ in range(2):
        async with motet.System(settings) as system:
            system.host("accounts", motet.durable(account))
            balance = await system.entity("accounts", "Ada").ask(Deposit(10))
            print("Ada has", balance.amount)


asyncio.run(main())
