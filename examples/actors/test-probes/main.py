import asyncio

import motet
from motet.testkit import Probe, TestKit


@motet.message("bar.Order")
class Order:
    drink: str


@motet.message("bar.Served")
class Served:
    drink: str


async def barkeeper(context, message):  # the actor under test: it serves after five minutes
    await asyncio.sleep(300)
    context.reply(Served(message.drink))


async def story(kit):
    async with (
        motet.System({"log.level": "off"}) as bar,
        motet.System({"log.level": "off"}) as street,
    ):
        keeper = bar.spawn(barkeeper, "barkeeper")
        guest = Probe(street, "guest")
        guest.tell(street.ref(keeper.path), Order("coffee"))
        await guest.expect_none(299)
        await guest.expect(Served("coffee"), within=2)
        guest.watch(street.ref(keeper.path))
        await guest.expect_none(60)
        kit.crash(1)
        await guest.expect_terminated(keeper)


for seed in range(10):
    kit = TestKit(seed)
    kit.run(story(kit))
print("10 seeds passed")
