"""The scenarios of the contests with Motet's actors."""

import asyncio
import statistics
import sys
import time

from rounds import BATCH, BATCHES_IN_FLIGHT, Ball, Credit, answer, idle_bytes, together

import motet

ASKS_IN_FLIGHT = 64


@motet.message("bench.Question")
class Question:
    data: bytes


QUESTION = Question(bytes(100))


def echo(context, message):
    context.reply(message)


class Receiver(motet.Actor):
    @motet.handles(Ball)
    def ball(self, context, ball):
        if ball.number == 0:
            context.reply(Credit())


class Player(motet.Actor):
    def __init__(self, counter, partner):
        self.counter = counter
        self.partner = partner

    def pre_start(self, context):
        self.partner.tell(Ball(0))

    @motet.handles(Ball)
    def ball(self, context, ball):
        if self.counter.count(2):
            self.partner.tell(Ball(ball.number + 1))
        else:
            self.counter.finish()
            context.stop()


class Sender(motet.Actor):
    def __init__(self, counter, receiver):
        self.counter = counter
        self.receiver = receiver
        self.in_flight = BATCHES_IN_FLIGHT

    def pre_start(self, context):
        for _ in range(self.in_flight):
            self.send_batch()

    @motet.handles(Credit)
    def credit(self, context, _):
        if self.counter.count(BATCH):
            self.send_batch()
            return
        self.in_flight -= 1
        if self.in_flight == 0:
            self.counter.finish()
            context.stop()

    def send_batch(self):
        receiver = self.receiver
        for left in reversed(range(BATCH)):
            receiver.tell(Ball(left))


async def ask_microseconds(target, seconds):
    times = []
    end = time.perf_counter() + seconds
    while (asked := time.perf_counter()) < end or not times:
        await target.ask(QUESTION)
        times.append(time.perf_counter() - asked)
    return statistics.median(times) * 1e6


async def ask_rate(target, seconds):
    async def keep_asking():
        asks = 0
        while time.perf_counter() < began + seconds:
            await target.ask(QUESTION)
            asks += 1
        return asks

    began = time.perf_counter()
    return sum(await asyncio.gather(*(keep_asking() for _ in range(ASKS_IN_FLIGHT)))) / (time.perf_counter() - began)


async def main(server=None):
    async with motet.System(
        {"log.level": "warning", "cluster.enabled": False, "remote.enabled": bool(server)}
    ) as system:
        partner = system.spawn(echo, "echo")
        receiver = system.spawn(Receiver)
        if server == "serve":
            print(system.address, flush=True)
        elif server:
            partner = system.ref(server + "/user/echo")

        def send(counter):
            system.spawn(motet.Props(Sender, counter, receiver))

        handled = asyncio.Semaphore(0)
        idle = motet.Props(lambda context, message: handled.release())
        await answer(
            {
                "pingpong": together(1, lambda counter: system.spawn(motet.Props(Player, counter, partner))),
                "tell": together(1, send),
                "tell.4to1": together(4, send),
                "memory": idle_bytes(handled, lambda: system.spawn(idle).tell(Ball(0))),
                "ask": lambda seconds: ask_microseconds(partner, seconds),
                "ask.64": lambda seconds: ask_rate(partner, seconds),
            }
        )


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
