import asyncio

import motet


async def main():
    async with motet.System({"log.level": "error", "cluster.url": "memory"}) as system:
        await system.cluster.wait_up()

        for line in system.metrics().splitlines():
            if line.startswith('motet_cluster_members{status="up"}'):
                print(line)


asyncio.run(main())
