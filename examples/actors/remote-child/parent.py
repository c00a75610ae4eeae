"""Creates an actor in Java on another node, and supervises it. The argument is the address that
Host.java prints."""

import asyncio
import sys

import motet


@motet.message("shop.Take")
class Take:
    amount: int


@motet.message("shop.Stock")
class Stock:
    amount: int


class Store(motet.Actor):
    """The parent. It restarts its child after one failure, and stops it after the second."""

    def __init__(self, host, closed):
        self.host = host
        self.closed = closed

    def pre_start(self, context):
        props = motet.Props.of_type("shop.Shelf", stock=100).on_node(self.host)
        self.shelf = context.watch(context.spawn(props.supervised(max_retries=1), "shelf"))

    @motet.handles(Take)
    def take(self, context, _):
        context.forward(self.shelf)

    @motet.handles(motet.Terminated)
    def terminated(self, context, _):
        self.closed.set()


async def main(host):
    async with motet.System({"log.level": "off"}) as system:
        closed = asyncio.Event()
        store = system.spawn(motet.Props(Store, host, closed), "store")
        for amount in 30, 80, 10, 95:
            try:
                print("stock:", (await store.ask(Take(amount))).amount)
            except motet.FailedError as error:
                print("failed:", error)
        await closed.wait()
        print("the shelf has stopped")


asyncio.run(main(sys.argv[1]))
