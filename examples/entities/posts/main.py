import asyncio

import motet


class NoFunds(motet.Refusal): ...


class Wallet(motet.Entity, name="wallets"):
    balance: int = 100

    async def withdraw(self, amount: int) -> None:
        if amount > self.balance:
            raise NoFunds(f"only {self.balance} left")
        self.balance -= amount


class Order(motet.Entity, name="orders"):
    status: str = "new"

    async def place(self, customer: str, price: int) -> None:
        self.status = "paying"
        wallet = self.context.entity(Wallet, customer)
        self.context.post(wallet.withdraw(price), done=self.paid(), failed=self.cancel())

    async def paid(self) -> None:
        self.status = "paid"

    async def cancel(self) -> None:
        self.status = "canceled"

    async def get_status(self) -> str:
        return self.status


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Wallet)
        system.host(Order)
        for key in "first", "second":
            order = system.entity(Order, key)
            await order.place("ada", 70)
            while await order.get_status() == "paying":
                await asyncio.sleep(0.01)
            print(f"The {key} order is {await order.get_status()}")


asyncio.run(main())
