import asyncio

import motet


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance


async def main():
    settings = {"cluster.url": "sqlite:bank.db", "log.level": "error"}
    async with motet.System(settings) as staying:
        ada = staying.entity(Account, "ada")
        async with motet.System(settings) as leaving:
            leaving.host(Account)
            print("Ada has", await ada.deposit(10))  # on the node that will leave
            staying.host(Account)
        print("Ada has", await ada.deposit(10))  # on the node that has stayed


asyncio.run(main())
