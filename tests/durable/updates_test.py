"""Tests rolling updates in the kit, in which several hosts of two releases share the keys: updates_test.py BUILD"""

import asyncio
import contextlib
import pathlib
import re
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(sys.argv.pop(1)).resolve() / "python"))

import motet  # noqa: E402
from motet import Code  # noqa: E402
from motet.testkit import TestKit, await_until  # noqa: E402

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}
PARTITIONS = 256  # the default


class Open(motet.Entity, name="accounts", open_to_clients=["withdraw"]):
    async def withdraw(self) -> bool:
        return True

    async def audit(self) -> None: ...


class Freezable(Open, open_to_clients=["withdraw", "freeze", "follow.events"], followed=["events"]):
    frozen: bool = False
    events: motet.RowList[str]
    secrets: motet.RowList[str]

    async def withdraw(self) -> bool:
        return not self.frozen

    async def freeze(self) -> None:
        self.frozen = True
        self.events.append("frozen")


def partitions_on(system):
    return sum(map(int, re.findall(r'^motet_partitions{group="/user/accounts"} (\d+)', system.metrics(), re.M)))


async def first_row(rows):
    async for row in motet.follow(rows, after=0):
        return row.value


class Updates(unittest.TestCase):
    KEYS = range(60)

    def simulate(self, story, seed=1):
        async def run():
            self.members = {}  # with the class that each hosts
            async with contextlib.AsyncExitStack() as self.systems:
                await story()

        TestKit(seed).run(run())

    async def start(self, cls=None, gets_keys=True, **settings):
        system = await self.systems.enter_async_context(motet.System(SETTINGS | settings))
        if cls:
            system.host(cls)
        if not settings.get("cluster.client.enabled"):
            self.members[system] = cls
        if cls and gets_keys:
            await await_until(lambda: partitions_on(system), 60)
        await await_until(self.has_settled, 60)
        return system

    async def stop(self, system):
        await system.close()
        del self.members[system]
        await await_until(self.has_settled, 60)

    def has_settled(self):
        """All members see each other as up, and no partition is on its way."""
        expected = {str(each.address): "up" for each in self.members}
        for system in self.members:
            self.assertEqual({each.address: each.status for each in system.cluster.state().members}, expected)
        shares = [partitions_on(system) for system, cls in self.members.items() if cls]
        return not shares or sum(shares) == PARTITIONS

    async def freeze(self, system) -> set[int]:
        """Returns the keys that are on a new host."""

        async def has_run(key):
            try:
                await motet.call(system.entity(Freezable, key).freeze(), timeout=1)
            except motet.Error as error:
                self.assertEqual(error.code, Code.UNHANDLED, error)
                self.assertIn("has not run", str(error))
                return False
            return True

        results = await asyncio.gather(*map(has_run, self.KEYS))
        return {key for key in self.KEYS if results[key]}

    def test_no_key_goes_back_in_an_update_with_restarts(self):
        async def story():
            old, caller, frozen = [await self.start(Open) for _ in range(3)], await self.start(), set()

            async def check():
                nonlocal frozen
                self.assertEqual([key for key in frozen if await caller.entity(Open, key).withdraw()], [])
                frozen |= await self.freeze(caller)

            while old:
                await self.start(Freezable)
                await check()
                await self.stop(old.pop())
                await check()
                if old:
                    await self.stop(old.pop())
                    await check()
                    old.append(await self.start(Open, gets_keys=False))
                    await check()
            self.assertEqual(frozen, set(self.KEYS))

        for seed in range(1, 4):
            self.simulate(story, seed)

    def test_a_canary_gets_its_share_at_each_start(self):
        async def story():
            *_, caller = [await self.start(each) for each in (Open, Open, Open, Open, None)]
            for _ in range(2):
                canary = await self.start(Freezable)
                self.assertIn(len(await self.freeze(caller)), range(5, 20))
                await self.stop(canary)
                self.assertEqual(await self.freeze(caller), set())

        self.simulate(story)

    def test_a_client_reaches_the_new_hosts_through_an_old_one(self):
        async def story():
            old, client = await self.start(Open), await self.start(**{"cluster.client.enabled": True})
            await client.entity(Open, 0).withdraw()
            new = await self.start(Freezable)
            self.assertEqual(await self.freeze(client), await self.freeze(new))
            with self.assertRaisesRegex(motet.Error, "open_to_clients") as caught:
                await client.entity(Open, 0).audit()
            self.assertEqual(caught.exception.code, Code.UNTRUSTED)

            await self.stop(new)
            self.assertEqual(await self.freeze(client), set())
            calls = [
                asyncio.ensure_future(motet.call(client.entity(Freezable, key).freeze(), timeout=60, **options))
                for key in self.KEYS
                for options in ({}, {"idempotency_key": "once"})
            ]
            await asyncio.sleep(20)
            await self.start(Freezable)
            await self.stop(old)
            await asyncio.gather(*calls)

        self.simulate(story)

    def test_a_client_runs_no_code_that_is_not_open_to_it(self):
        class Audited(Open, open_to_clients=["withdraw", "audit"]): ...

        async def story(first, second):
            one, client = await self.start(first), await self.start(**{"cluster.client.enabled": True})
            await client.entity(Open, 0).withdraw()
            other = await self.start(second)
            calls = [
                asyncio.ensure_future(motet.call(client.entity(Open, key).audit(), timeout=60)) for key in range(20)
            ]
            await asyncio.sleep(20)
            self.assertFalse(any(call.done() for call in calls))
            await self.stop(one if first is Open else other)
            await asyncio.gather(*calls)

        self.simulate(lambda: story(Open, Audited))
        self.simulate(lambda: story(Audited, Open))

    def test_a_client_follows_no_list_that_a_host_keeps_closed(self):
        class Private(Freezable, open_to_clients=["withdraw", "freeze"]): ...

        async def story(first, second):
            one, client = await self.start(first), await self.start(**{"cluster.client.enabled": True})
            await self.freeze(client)
            other = await self.start(second)
            followers = [asyncio.ensure_future(first_row(client.entity(Freezable, key).events)) for key in range(20)]
            await asyncio.sleep(20)
            self.assertFalse(any(each.done() for each in followers))
            await self.stop(one if first is Private else other)
            self.assertEqual(set(await asyncio.gather(*followers)), {"frozen"})

        self.simulate(lambda: story(Private, Freezable))
        self.simulate(lambda: story(Freezable, Private))

    def test_a_call_of_a_singleton_waits_for_a_new_host(self):
        class Old(motet.Entity, name="tills"):
            async def total(self) -> None: ...

        class New(Old):
            async def close_day(self) -> None: ...

        async def story():
            old, new = await self.start(), await self.start()
            await old.spawn(motet.singleton(Old), "till").total()
            call = asyncio.ensure_future(motet.call(new.spawn(motet.singleton(New), "till").close_day(), timeout=60))
            await asyncio.sleep(20)
            self.assertFalse(call.done(), call)
            await self.stop(old)
            await call

        self.simulate(story)

    def test_a_follower_waits_for_a_new_host(self):
        async def story(is_client):
            old, caller = await self.start(Open), await self.start(**{"cluster.client.enabled": is_client})
            await caller.entity(Open, 0).withdraw()
            await self.stop(await self.start(Freezable))
            accounts = [caller.entity(Freezable, key) for key in self.KEYS]
            followers = asyncio.gather(*(first_row(each.events) for each in accounts))
            with self.assertRaises(motet.Error) as caught:
                await first_row(accounts[0].secrets)
            self.assertEqual(caught.exception.code, Code.UNTRUSTED)
            await asyncio.sleep(100)
            new = await self.start(Freezable)
            await self.stop(old)
            await self.freeze(new)
            self.assertEqual(set(await followers), {"frozen"})

        for is_client in False, True:
            self.simulate(lambda is_client=is_client: story(is_client))


if __name__ == "__main__":
    unittest.main()
