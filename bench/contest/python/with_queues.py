"""The scenarios of with_motet.py with asyncio alone: an actor is a queue and a task that reads it.

The messages are of the same classes. They have no sender, so each sender has a queue that the receiver knows
beforehand.
"""

import asyncio
from collections import deque

from rounds import BATCH, BATCHES_IN_FLIGHT, Ball, Credit, answer, idle_bytes, together

TASKS = set()  # The event loop holds its tasks only weakly.


def start(coroutine):
    task = asyncio.create_task(coroutine)
    TASKS.add(task)
    return task


async def play(counter):
    async def echo():
        while True:
            returned.put_nowait(await served.get())

    served, returned = asyncio.Queue(), asyncio.Queue()
    partner = start(echo())
    served.put_nowait(Ball(0))
    while (ball := await returned.get()) and counter.count(2):
        served.put_nowait(Ball(ball.number + 1))
    counter.finish()
    partner.cancel()


async def receive(balls, senders):
    while True:
        if (await balls.get()).number == 0:
            senders.popleft().put_nowait(Credit())


async def send(counter, balls, senders):
    def send_batch():
        senders.append(credits)
        for left in reversed(range(BATCH)):
            balls.put_nowait(Ball(left))

    credits, in_flight = asyncio.Queue(), BATCHES_IN_FLIGHT
    for _ in range(in_flight):
        send_batch()
    while in_flight:
        await credits.get()
        if counter.count(BATCH):
            send_batch()
        else:
            in_flight -= 1
    counter.finish()


async def main():
    async def idle(queue):
        while await queue.get():
            handled.release()

    def spawn_idle():
        queue = asyncio.Queue()
        start(idle(queue))
        queue.put_nowait(Ball(0))

    handled = asyncio.Semaphore(0)
    balls, senders = asyncio.Queue(), deque()
    start(receive(balls, senders))
    await answer(
        {
            "pingpong": together(1, lambda counter: start(play(counter))),
            "tell": together(1, lambda counter: start(send(counter, balls, senders))),
            "tell.4to1": together(4, lambda counter: start(send(counter, balls, senders))),
            "memory": idle_bytes(handled, spawn_idle),
        }
    )


if __name__ == "__main__":
    asyncio.run(main())
