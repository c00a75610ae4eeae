import asyncio
import contextlib
import uuid

from account import Account

import motet


async def main():
    async with motet.System({"log.level": "warning"}) as system:
        ada = system.entity(Account, "ada")
        while True:
            receipt = await motet.call(ada.deposit(10), idempotency_key=str(uuid.uuid4()))
            print(f"Ada has {receipt.balance} ({receipt.served_by})", flush=True)
            await asyncio.sleep(1)


with contextlib.suppress(KeyboardInterrupt):
    asyncio.run(main())
