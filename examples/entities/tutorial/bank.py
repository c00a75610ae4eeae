import asyncio

from account import Account

import motet


async def main():
    async with motet.System() as system:
        system.host(Account)
        await system.run_until_terminated()


asyncio.run(main())
