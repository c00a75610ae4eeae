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

    async def get_balance(self) -> int:
        return self.balance

    async def transfer(self, to: str, amount: int) -> None:
        await self.withdraw(amount)
        other = self.context.entity(Account, to)
        self.context.post(other.deposit(amount), failed=self.deposit(amount))


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Account)
        ada, bob = system.entity(Account, "ada"), system.entity(Account, "bob")
        print("Ada has", await motet.call(ada.deposit(100), timeout=60))
        try:
            await ada.withdraw(500)
        except NoFunds as refusal:
            print("refused:", refusal)
        await ada.transfer("bob", 30)
        while await bob.get_balance() == 0:  # the post is on its way
            await asyncio.sleep(0.01)
        print(f"Ada has {await ada.get_balance()}, and Bob has {await bob.get_balance()}")


asyncio.run(main())
