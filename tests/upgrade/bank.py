"""A node of the upgrade test: bank.py JOURNAL SETTINGS. Both releases run it, so it uses only what both have.

It makes deposits until it gets a line of input, and writes each receipt to the journal. Any error ends the process. If
that line is "audit", it then writes the state of each account, until the input ends.
"""

import asyncio
import dataclasses
import json
import os
import sys
import uuid

import motet

KEYS = [f"account-{number}" for number in range(12)]
PATIENCE = 120  # seconds


@motet.message("bank.Deposit")
class Deposit:
    key: str


@motet.message("bank.Receipt")
class Receipt:
    number: int
    ticks: int
    host: int


@motet.message("bank.Entry")
class Entry:
    number: int


@motet.message("bank.Booked")
class Booked:
    in_order: bool


@motet.message("bank.Due")
class Due:
    number: int


@motet.message("bank.Tick")
class Tick:
    pass


@motet.message("bank.Audit")
class Audit:
    pass


@motet.message("bank.Account")
class Account:
    deposits: int = 0
    booked: int = 0
    out_of_order: int = 0
    reminded: int = 0  # the sum of the numbers, so that a repeated reminder cannot hide a lost one
    ticks: int = 0


def account(context, message):
    state = context.state or Account()

    def add(**amounts):
        context.save(
            dataclasses.replace(state, **{name: getattr(state, name) + more for name, more in amounts.items()})
        )

    match message:
        case Deposit(key):
            number = state.deposits + 1
            add(deposits=1)
            context.post(context.system.entity("ledgers", f"of-{key}"), Entry(number))
            context.remind(f"due-{number}", Due(number), after=3)
            if number == 1:
                context.remind("tick", Tick(), every=1)
            context.reply(Receipt(number, state.ticks, os.getpid()))
        case Booked(in_order):
            add(booked=1, out_of_order=int(not in_order))
        case Due(number):
            add(reminded=number)
        case Tick():
            add(ticks=1)
        case Audit():
            context.reply(state)


def ledger(context, entry):
    context.reply(Booked(entry.number == (context.state or Entry(0)).number + 1))
    context.save(entry)


async def main(path, settings):
    with open(path) as earlier:
        posts = [line for line in map(json.loads, earlier.read().split("\n")[:-1]) if line.get("id")]
    if is_client := settings["cluster.client.enabled"]:
        posts = []  # a client may repeat only its own
    journal = os.open(path, os.O_WRONLY | os.O_APPEND)
    commands = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    command = asyncio.create_task(commands.readline())

    def write(key, reply, **more):
        line = {"key": key, "caller": os.getpid(), **dataclasses.asdict(reply), **more}
        os.write(journal, f"{json.dumps(line)}\n".encode())

    async def keep_depositing(key):
        entity = system.entity("accounts", key)
        for post in [post for post in posts if post["key"] == key][-3:]:  # the other release may have stored them
            again = await entity.post_for_reply(Deposit(key), post["id"], PATIENCE)
            assert again.number == post["number"], f"the repetition of {post} got {again}"
        while not command.done():
            write(key, await entity.ask(Deposit(key), PATIENCE))
            id = str(uuid.uuid4())
            write(key, await entity.post_for_reply(Deposit(key), id, PATIENCE), id=id)
            await asyncio.wait([command], timeout=0.3)

    async with motet.System(settings) as system:
        if not is_client:
            system.host("ledgers", motet.durable(ledger), partitions=3)
            # The previous commit has a switch in place of the list.
            opened = ["bank.Deposit", "bank.Audit"] if hasattr(motet.Code, "REFUSAL") else True
            system.host("accounts", motet.durable(account), partitions=3, open_to_clients=opened)
        await asyncio.gather(*map(keep_depositing, KEYS))
        while command.result() == b"audit\n" and not commands.at_eof():
            for key in KEYS:
                write(key, await system.entity("accounts", key).ask(Audit(), PATIENCE))
            await asyncio.sleep(0.2)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], json.loads(sys.argv[2])))
