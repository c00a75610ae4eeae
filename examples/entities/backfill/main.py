import asyncio
import collections

import motet
from motet.testkit import TestKit

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}


class Account(motet.Entity, name="accounts"):
    balance: int = 0
    migrations: int = 0

    async def deposit(self, amount: int) -> None:
        self.balance += amount

    async def migrate(self) -> None:
        self.migrations += 1

    async def get_migrations(self) -> int:
        return self.migrations


class Backfill(motet.Entity, name="backfills"):
    async def run(self, token: str = "") -> None:
        page = await self.context.system.stored_keys(Account, page_token=token, limit=100)
        for key in page.keys:
            self.context.post(self.context.entity(Account, key).migrate())
        if page.next_page_token:
            self.context.remind("next", self.run(page.next_page_token), after=1)


async def a_backfill_survives_a_crash(kit):
    async with motet.System(SETTINGS) as first, motet.System(SETTINGS) as second:
        first.host(Account)
        first.host(Backfill)
        accounts = [second.entity(Account, number) for number in range(1000)]
        await asyncio.gather(*(account.deposit(10) for account in accounts))

        await second.entity(Backfill, "cents").run()
        await asyncio.sleep(3)
        assert await accounts[0].get_migrations() == 1
        assert await accounts[999].get_migrations() == 0
        kit.crash(1)
        second.host(Account)
        second.host(Backfill)
        await asyncio.sleep(60)
        return collections.Counter(
            await asyncio.gather(*(account.get_migrations() for account in accounts))
        )


kit = TestKit()
counts = kit.run(a_backfill_survives_a_crash(kit))
print(f"{counts[1]} of {counts.total()} accounts were migrated exactly once")
