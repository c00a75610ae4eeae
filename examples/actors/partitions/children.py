"""Sends messages directly to the children of an entity.

It prints

    the cart of Ada
    the wishlist of Bob
"""

import asyncio

import motet


@motet.message("shop.Describe")
class Describe:
    pass


@motet.message("shop.Description")
class Description:
    text: str


def describe(context, message):
    context.reply(Description(f"the {context.self.name} of {context.parent.name}"))


class Customer(motet.Actor):
    def pre_start(self, context):
        context.spawn(describe, "cart")
        context.spawn(describe, "wishlist")

    def receive(self, context, message):
        pass


async def main():
    async with motet.System({"log.level": "error"}) as backend:
        backend.host("customers", Customer)
        for key, path in ("Ada", "cart"), ("Bob", "wishlist"):
            envelope = motet.partition.ChildEnvelope(key, path, Describe())
            print((await backend.entity("customers", key).ask(envelope)).text)


asyncio.run(main())
