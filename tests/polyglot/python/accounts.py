"""The Python node of tests/durable/payments_test.py, which describes it."""

import asyncio
import os
import pathlib
import signal

import motet

FOLDER = pathlib.Path(os.environ.get("ACCOUNTS_FOLDER", ""))

OPEN = ["payments.Pay", "payments.Read", "payments.Chore"]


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


@motet.message("payments.Chore")
class Chore:
    account: int
    kills: bool


@motet.message("payments.Account")
class Account:
    balance: int
    entries: list[int]
    writer: str


async def account(context, message):
    state = context.state_as(Account) or Account(0, [], "")
    match message:
        case Pay(_, to, number, amount):
            with open(FOLDER / "charges", "a") as charges:
                charges.write(f"{context.message_id} {number}\n")
            context.save(Account(state.balance - amount, [*state.entries, -number], "python"))
            context.post(context.system.entity("accounts", to), Credit(to, number, amount))
        case Credit(_, number, amount):
            context.save(Account(state.balance + amount, [*state.entries, number], "python"))
        case Read():
            context.reply(state)
        case Chore(kills=True):
            os.kill(os.getpid(), signal.SIGKILL)
        case Chore() if (FOLDER / "slow").exists():
            await asyncio.sleep(0.2)


async def main():
    async with motet.System(environment=True) as system:
        accounts = motet.durable(account, version=int(os.environ["ACCOUNTS_VERSION"]))
        system.host("accounts", accounts, partitions=12, open_to_clients=OPEN)
        system.host("imports", motet.durable(account, attempts=3), partitions=1, open_to_clients=OPEN)
        await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main())
