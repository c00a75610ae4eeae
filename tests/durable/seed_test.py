"""A process that has begun without any setting of a cluster gets a second one, which names it as its seed node.

The store is the default file, or the PostgreSQL of postgres.py.
"""

import asyncio
import os
import subprocess
import sys
import tempfile
import time

import motet

PATIENCE = 120  # seconds
SETTINGS = {"log.level": "warning"} | ({"store.url": url} if (url := os.environ.get("POSTGRES_URL")) else {})


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self) -> list[int]:
        self.balance += 1
        return [self.balance, os.getpid()]


async def run_first():
    async with motet.System(SETTINGS) as system:
        system.host(Account)
        await asyncio.gather(*(system.entity(Account, key).deposit() for key in range(20)))
        print(system.address, flush=True)
        await asyncio.to_thread(sys.stdin.read)


async def run_second(first):
    total, deadline = 1, time.monotonic() + PATIENCE

    async def deposit_until(hosts):
        nonlocal total
        while True:
            total += 1
            calls = (motet.call(system.entity(Account, key).deposit(), timeout=PATIENCE) for key in range(20))
            balances, found = map(set, zip(*await asyncio.gather(*calls), strict=True))
            assert balances == {total}, f"{balances} instead of {total}"
            if found == hosts:
                return
            assert time.monotonic() < deadline, f"the hosts are {found}, not {hosts}"
            await asyncio.sleep(0.05)

    async with motet.System(SETTINGS | {"cluster.seed-nodes": first.stdout.readline().strip()}) as system:
        system.host(Account)
        await deposit_until({first.pid, os.getpid()})
        first.stdin.close()
        await deposit_until({os.getpid()})
        assert await asyncio.to_thread(first.wait, PATIENCE) == 0


def main():
    command = [sys.executable, "-B", os.path.abspath(__file__), "first"]
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as first:
            try:
                asyncio.run(run_second(first))
            finally:
                first.kill()


if __name__ == "__main__":
    asyncio.run(run_first()) if sys.argv[1:] else main()
