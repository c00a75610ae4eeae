"""A start, a change of a replicated map and a stop each continue the trace of their cause.

It prints

    pre-start is in the trace of its cause: True
    entry bread is in the trace of its cause: True
    post-stop is in the trace of its cause: True
"""

import asyncio

import motet


@motet.message("shop.Price")
class Price:
    cents: int


class Display(motet.Actor):
    def __init__(self, steps):
        self.steps = steps

    def pre_start(self, context):
        self.steps.put_nowait(("pre-start", motet.current_traceparent()))

    def receive(self, context, entry):
        self.steps.put_nowait((f"entry {entry.key}", motet.current_traceparent()))

    def post_stop(self, context):
        self.steps.put_nowait(("post-stop", motet.current_traceparent()))


async def main():
    steps = asyncio.Queue()

    async def show_next_step(span):
        step, traceparent = await steps.get()
        print(
            step,
            "is in the trace of its cause:",
            traceparent.split("-")[1] == span.traceparent.split("-")[1],
        )

    settings = {"log.level": "error", "cluster.url": "sqlite:shop.db"}
    async with motet.System(settings) as office:
        await office.cluster.wait_up()
        async with motet.System(settings) as shop:
            await shop.cluster.wait_up()
            prices, copy = office.replicated_map("prices"), shop.replicated_map("prices")
            with shop.span("open") as span:
                display = shop.spawn(motet.Props(Display, steps))
            await show_next_step(span)

            copy.ref.tell(motet.map.SubscribeEntries(""), sender=display)
            await copy.get("bread")  # the subscription exists before the change
            with office.span("set price") as span:
                await prices.put("bread", Price(250))
            await show_next_step(span)

            with shop.span("close") as span:
                display.stop()
            await show_next_step(span)


asyncio.run(main())
