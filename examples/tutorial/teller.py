import asyncio
import contextlib
import uuid

from account import Deposit

import motet


async def main():
    async with motet.System({"log.level": "warning"}) as system:
        ada = system.entity("accounts", "ada")
        while True:
            receipt = await ada.post_for_reply(Deposit(10), id=str(uuid.uuid4()), timeout=600)
            print(f"Ada has {receipt.balance} ({receipt.served_by})", flush=True)
            await asyncio.sleep(1)


with contextlib.suppress(KeyboardInterrupt):
    asyncio.run(main())
