"""The scenarios of everyday work, on a member of a cluster."""

import asyncio
import dataclasses
import functools
import itertools
import sys
import time

from rounds import BATCH, Ball, answer, together

import motet

ASKS_IN_FLIGHT = 64
CUSTOMERS = 10_000
FIRST_BALL = Ball(1)
TIMEOUT = 60


@dataclasses.dataclass(frozen=True)
class Item:
    sku: str
    count: int
    price: float


@motet.message("bench.Order")
class Order:
    customer: str
    number: int
    items: list[Item]


@motet.message("bench.Total")
class Total:
    value: int


@motet.message("bench.Tagged")
class Tagged:
    number: int
    tags: dict[str, str] | None = None


@motet.message("bench.Parcel")
class Parcel:
    text: str


ITEMS = [Item(f"sku-{i}", i + 1, 9.5) for i in range(5)]


def echo(context, message):
    context.reply(message)


def account(context, order):
    context.reply(Total(order.number + order.items[4].count))


class Player(motet.Actor):
    def __init__(self, counter, partner, ball):
        self.counter = counter
        self.partner = partner
        self.ball = ball

    def receive(self, context, message):
        if self.counter.count(2):
            self.partner.tell(message)
            return
        if message == self.ball:
            self.counter.finish()
        else:
            self.counter.rate.set_exception(ValueError(f"expected {self.ball}, but got {message}"))
        context.stop()


class Parent(motet.Actor):
    def __init__(self, counter):
        self.counter = counter
        self.child = motet.Props(echo)
        self.alive = 0

    def pre_start(self, context):
        self.alive = BATCH
        for child in [context.watch(context.spawn(self.child)) for _ in range(BATCH)]:
            child.stop()

    def receive(self, context, terminated):
        self.alive -= 1
        if self.alive > 0:
            return
        if self.counter.count(BATCH):
            self.pre_start(context)
        else:
            self.counter.finish()
            context.stop()


def orders(target, customers):
    """The scenario in which tasks each have one ask in flight. target returns the actor of a customer."""
    numbers = itertools.count()

    async def keep_asking(end):
        asks = 0
        while time.perf_counter() < end:
            number = next(numbers)
            customer = f"c{number % customers}"
            total = await target(customer).ask(Order(customer, number, ITEMS), TIMEOUT)
            if total.value != number + 5:
                raise ValueError(f"expected {number + 5}, but got {total.value}")
            asks += 1
        return asks

    async def measure(seconds):
        began = time.perf_counter()
        return sum(await asyncio.gather(*(keep_asking(began + seconds) for _ in range(ASKS_IN_FLIGHT)))) / (
            time.perf_counter() - began
        )

    return measure


async def main(server=None):
    settings = {"log.level": "error", "remote.unix-socket": False, "cluster.min-members": 2 if server else 1}
    async with motet.System(settings, environment=True) as system:
        system.cluster.join(system.address if server in (None, "serve") else server)
        system.host("accounts", account, partitions=100)
        system.host("echoes", echo, partitions=1)
        accounts, plain = functools.partial(system.entity, "accounts"), system.spawn(account)
        if server == "serve":
            print(system.address, flush=True)
        await accounts("first").ask(Order("first", 0, ITEMS), TIMEOUT)

        def ping_pong(props, name=None, ball=FIRST_BALL):
            return play(system.spawn(props, name), ball)

        def play(partner, ball=FIRST_BALL):
            return together(1, lambda counter: system.spawn(motet.Props(Player, counter, partner, ball)).tell(ball))

        direct = ping_pong(echo)

        async def in_span(seconds):
            with system.span("round"):
                return await direct(seconds)

        await answer(
            {
                "local.ask": orders(lambda customer: plain, 1),
                "entities": orders(accounts, CUSTOMERS),
                "entities.remote": orders(accounts, CUSTOMERS),
                "entities.new": orders(accounts, sys.maxsize),
                "spawn": together(1, lambda counter: system.spawn(motet.Props(Parent, counter))),
                "path.direct": direct,
                "path.span": in_span,
                "path.map": ping_pong(echo, ball=Tagged(1)),
                "path.routee": ping_pong(motet.pool(echo, motet.routing.RoundRobin(), 2)),
                "path.singleton": ping_pong(motet.singleton(echo), "echo"),
                "path.entity": play(system.entity("echoes", 1)),
                "path.large": ping_pong(echo, ball=Parcel("x" * 2048)),
            }
        )


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
