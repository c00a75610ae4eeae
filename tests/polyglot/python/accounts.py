"""The Python node of tests/durable/payments_test.py, which describes it."""

import asyncio

import motet


@motet.message("payments.Pay")
class Pay:
    account: int
    to: int
    number: int
    amount: int


@motet.message("payments.Credit")
class Credit:
    account: int
    number: int
    amount: int


@motet.message("payments.Read")
class Read:
    account: int


@motet.message("payments.Account")
class Account:
    balance: int
    entries: list[int]
    writer: str


def account(context, message):
    state = context.state_as(Account) or Account(0, [], "")
    match message:
        case Pay(_, to, number, amount):
            context.save(Account(state.balance - amount, [*state.entries, -number], "python"))
            context.post(context.system.ref("/user/accounts"), Credit(to, number, amount))
        case Credit(_, number, amount):
            context.save(Account(state.balance + amount, [*state.entries, number], "python"))
        case Read():
            context.reply(state)


async def main():
    async with motet.System(environment=True) as system:
        system.spawn(motet.partitions(motet.durable(account), 12, key="account", entities=True), "accounts")
        await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main())
