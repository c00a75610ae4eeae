import asyncio

import motet


class NoFunds(motet.Refusal): ...


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance

    async def withdraw(self, amount: int) -> int:
        if amount > self.balance:
            raise NoFunds(f"only {self.balance} left")
        self.balance -= amount
        return self.balance


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Account)
        ada = system.entity(Account, "ada")
        print("Ada has", await ada.deposit(100))
        try:
            await ada.withdraw(500)
        except NoFunds as refusal:
            print("refused:", refusal)
        for _ in range(2):  # a retry with the same key counts once
            print("Ada has", await motet.call(ada.withdraw(30), idempotency_key="rent"))


asyncio.run(main())
