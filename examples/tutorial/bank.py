import asyncio

from account import account

import motet


async def main():
    async with motet.System() as system:
        system.host("accounts", motet.durable(account))
        await system.run_until_terminated()


asyncio.run(main())
