import asyncio

import motet


async def main():
    settings = {"log.level": "error", "cluster.roles": "backend"}
    async with motet.System(settings) as first:
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            await second.cluster.wait_up()

            for member in second.cluster.state().members:
                print(member.status, *member.roles)


asyncio.run(main())
