import asyncio

import motet


async def main():
    async with motet.System({"remote.enabled": False, "log.level": "error"}) as system:
        visits = system.replicated_map("shop").counter("visits")
        async for count in visits.changes():
            print(count, "visits")
            if count == 2:
                break
            await visits.add(1)


asyncio.run(main())
