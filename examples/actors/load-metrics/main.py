import asyncio

import motet


async def main():
    settings = {
        "cluster.url": "sqlite:cluster.db",
        "log.level": "error",
        "cluster.load.interval": "100ms",
    }
    async with motet.System(settings) as first, motet.System(settings) as second:
        second.ref("/system/load").tell(motet.load.SetLoad("gpu", 80))
        loads = {}
        while second.address not in loads:
            await asyncio.sleep(0.1)
            loads = (await first.ref("/system/load").ask(motet.load.GetLoads("gpu"))).values
        print("gpu of the second node:", loads[second.address])


asyncio.run(main())
