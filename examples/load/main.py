import asyncio

import motet


async def main():
    settings = {"log.level": "error", "cluster.load.interval": "100ms"}
    async with motet.System(settings) as first:
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            await second.cluster.wait_up()

            second.ref("/system/load").tell(motet.load.SetLoad("gpu", 80))
            loads = {}
            while second.address not in loads:
                await asyncio.sleep(0.1)
                loads = (
                    await first.ref("/system/load").ask(motet.load.GetLoads("gpu"), timeout=60)
                ).values
            print("gpu of the second node:", loads[second.address])


asyncio.run(main())
