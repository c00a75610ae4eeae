from account import Account, NoFunds

import motet
from motet.testkit import TestKit


def start_node():
    return motet.System({"cluster.url": "sqlite:test.db", "log.level": "off"})


async def expect_balance(ada, key, expected):
    receipt = await motet.call(ada.deposit(10), idempotency_key=key)
    assert receipt.balance == expected, f"Ada has {receipt.balance}, not {expected}"


async def expect_refusal(ada):
    try:
        await motet.call(ada.withdraw(1000), idempotency_key="too much")
    except NoFunds:
        return
    raise AssertionError("Ada has overdrawn her account")


async def deposits_survive_a_crash(kit):
    async with start_node() as bank, start_node() as teller:  # nodes 1 and 2
        bank.host(Account)
        ada = teller.entity(Account, "ada")
        kit.store_faults(0.1)
        await expect_balance(ada, "first", 10)
        await expect_balance(ada, "second", 20)

        kit.crash(1)
        async with start_node() as next_bank:
            next_bank.host(Account)
            await expect_balance(ada, "second", 20)  # the same key, so it must not count again
            await expect_refusal(ada)  # which must change nothing
            await expect_balance(ada, "third", 30)


for seed in range(10):
    print("seed", seed)
    kit = TestKit(seed)
    kit.run(deposits_survive_a_crash(kit))
print("PASS")
