import asyncio

import motet


async def store():
    print("the orders are stored")


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.shutdown.add("service-stop", "store orders", store)
        print("running")
        await system.close()
        print("closed")


asyncio.run(main())
