import os
from dataclasses import dataclass

import motet


class NoFunds(motet.Refusal): ...


@dataclass
class Receipt:
    balance: int
    served_by: str


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self, amount: int) -> Receipt:
        self.balance += amount
        return self._receipt()

    async def withdraw(self, amount: int) -> Receipt:
        if amount > self.balance:
            raise NoFunds(f"only {self.balance} left")
        self.balance -= amount
        return self._receipt()

    def _receipt(self) -> Receipt:
        return Receipt(self.balance, f"Python, process {os.getpid()}")
