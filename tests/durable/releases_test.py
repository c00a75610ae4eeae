"""Tests each row of the table in docs/changes.md in the kit, as an update and as a rollback: releases_test.py BUILD

Each test also gives both releases to `motet types --check`, so that the check and the running system cannot part.
"""

import asyncio
import contextlib
import dataclasses
import datetime
import enum
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Annotated

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(BUILD / "python"))

import motet  # noqa: E402
from motet import Code  # noqa: E402
from motet.testkit import TestKit  # noqa: E402

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}
LONG = 3600  # seconds, in which failing work would use up its attempts many times over


class Release:
    """A class with its options. It has only one attempt, so work that spends one is parked, and never runs."""

    def __init__(self, cls, **options):
        self.cls, self.options = cls, options

    def start(self, system, weight=100):
        class Hosted(self.cls, attempts=1, partitions=1, **self.options): ...

        system.host(Hosted, weight=weight)


class Deployment(contextlib.AsyncExitStack):
    """Replaces one host by another. The second joins without a share, so the key moves when the first closes."""

    async def begin(self, first, second):
        self.first, self.second = [await self.start(*each) for each in ((first, 100), (second, 0))]
        self.by_first, self.by_second = self.first.entity(first.cls, "ada"), self.second.entity(second.cls, "ada")
        return self.by_first, self.by_second

    async def start(self, release, weight=100):
        system = await self.enter_async_context(motet.System(SETTINGS))
        release.start(system, weight)
        await system.cluster.wait_up()
        await asyncio.sleep(5)
        return system

    async def finish(self):
        await self.first.close()
        await asyncio.sleep(5)

    async def replace(self, system, release):
        """Stops the only host, and starts another release, which knows the earlier ones only from the store."""
        await system.close()
        self.first = await self.start(release)
        return self.first.entity(release.cls, "ada")


def was(name):
    return motet.field(was=name)


class Changes(unittest.TestCase):
    def simulate(self, story):
        async def run():
            async with Deployment() as deployment:
                await story(deployment)

        TestKit().run(run())

    def check(self, old, new, fails=(), rollback=(), options=()):
        """fails, rollback: a text for each line of that kind."""

        async def export(release):
            async with motet.System(SETTINGS) as system:
                release.start(system)
                return system.schemas()

        with tempfile.TemporaryDirectory() as folder:
            files = [pathlib.Path(folder, name) for name in ("old", "new")]
            for file, release in zip(files, (old, new), strict=True):
                file.write_text(TestKit().run(export(release)))
            result = subprocess.run(
                [BUILD / "cli/motet", "types", "--check", *files, *options], capture_output=True, text=True
            )
        lines = [line.split("\t")[1:] for line in result.stdout.splitlines()]
        expected = [("incompatible", text) for text in fails] + [("rollback", text) for text in rollback]
        self.assertEqual([kind for kind, _ in lines], [kind for kind, _ in expected], result)
        for (_, line), (_, text) in zip(lines, expected, strict=True):
            self.assertIn(text, line)
        self.assertEqual(result.returncode, 1 if fails else 0, result)

    async def fails(self, call, *texts, code=Code.TYPE_MISMATCH, **options):
        with self.assertRaises(motet.Error) as caught:
            await motet.call(call, **options)
        self.assertEqual(caught.exception.code, code, caught.exception)
        for text in texts:
            self.assertIn(text, str(caught.exception))

    async def waits(self, call):
        task = asyncio.ensure_future(motet.call(call, timeout=120))
        await asyncio.sleep(20)
        self.assertFalse(task.done(), task)
        return task

    def test_rename_a_class(self):
        class Account(motet.Entity, name="accounts"):
            balance: int = 0

            async def deposit(self, amount: int) -> int:
                self.balance += amount
                return self.balance

        class Wallet(Account, name="accounts"): ...

        class Mistake(Account, name="wallets"): ...

        async def story(deployment):
            deployment.first = await deployment.start(Release(Account))
            await deployment.first.entity(Account, "ada").deposit(100)
            for cls, balance in (Mistake, 0), (Wallet, 100):
                ada = await deployment.replace(deployment.first, Release(cls))
                self.assertEqual(await ada.deposit(0), balance)

        self.simulate(story)
        self.check(Release(Account), Release(Wallet))
        self.check(Release(Account), Release(Mistake), fails=["keep accounts as its stored name"])
        self.check(Release(Account), Release(Mistake), options=["--removed", "accounts", "--strict"])

    def test_add_a_field_to_the_state(self):
        class Old(motet.Entity, name="fields"):
            total: int = 0

            async def add(self) -> int:
                self.total += 1
                return self.total

        class New(motet.Entity, name="fields"):
            total: int = 0
            seen: int = 0

            async def add(self) -> int:
                self.total, self.seen = self.total + 1, self.seen + 100
                return self.total + self.seen

        async def story(deployment):
            _, new = await deployment.begin(Release(Old), Release(New))
            self.assertEqual(await new.add(), 1)
            await deployment.finish()
            self.assertEqual(await new.add(), 102)
            old = await deployment.replace(deployment.second, Release(Old))
            await self.fails(old.add(), "has not run", "motet state ignore fields seen", timeout=5)
            new = await deployment.replace(deployment.first, Release(New))
            self.assertEqual(await new.add(), 203)

        self.simulate(story)
        self.check(Release(Old), Release(New), rollback=["seen"])

    def test_add_a_field_to_a_row_or_nested_record(self):
        def release(Line):
            class Basket(motet.Entity, name="nested"):
                last: Line | None = None
                lines: motet.RowMap[Line]

                async def keep(self, line: Line, as_row: bool) -> None:
                    if as_row:
                        self.lines.put("a", line)
                    else:
                        self.last = line

                async def more(self, as_row: bool) -> None:
                    line = await self.lines.get("a") if as_row else self.last
                    line = dataclasses.replace(line, count=line.count + 1)
                    if as_row:
                        self.lines.put("a", line)
                    else:
                        self.last = line

                async def get(self, as_row: bool) -> Line:
                    return await self.lines.get("a") if as_row else self.last

            return Release(Basket)

        Short = dataclasses.make_dataclass("Line", [("count", int)])
        Long = dataclasses.make_dataclass("Line", [("count", int), ("gift", bool, True)])
        before, after = release(Short), release(Long)
        for as_row, name in ((True, "lines.gift"), (False, "last.gift")):

            async def story(deployment, as_row=as_row, name=name):
                old, new = await deployment.begin(before, after)
                await new.keep(Long(1), as_row)
                await deployment.finish()
                await new.more(as_row)
                old = await deployment.replace(deployment.second, before)
                await old.more(as_row)  # it erases only the default
                new = await deployment.replace(deployment.first, after)
                self.assertEqual(await new.get(as_row), Long(3))
                await new.keep(Long(3, gift=False), as_row)
                old = await deployment.replace(deployment.first, before)
                await self.fails(old.get(as_row), name)
                await self.fails(old.more(as_row), name)
                await motet.post(old.more(as_row))
                await asyncio.sleep(LONG)
                new = await deployment.replace(deployment.first, after)
                self.assertEqual(await new.get(as_row), Long(4, gift=False))

            self.simulate(story)
        self.check(before, after, rollback=["last.gift", "keep(line.gift)", "lines.gift"])

    def test_add_a_field_to_a_result_a_collection_or_a_refusal(self):
        Short = dataclasses.make_dataclass("Receipt", [("total", int)])
        Long = dataclasses.make_dataclass("Receipt", [("total", int), ("fee", int, 0)])

        class Closed(motet.Refusal):
            pass

        class Old(motet.Entity, name="results"):
            async def pay(self, amount: int) -> Short:
                return Short(amount)

        class New(motet.Entity, name="results"):
            paid: motet.RowList[int]

            async def pay(self, amount: int) -> Long:
                if amount == 0:
                    raise Closed("today")
                return Long(amount, self.paid.append(amount))

        async def update(deployment):
            _, new = await deployment.begin(Release(Old), Release(New))
            self.assertEqual(await new.pay(5), Long(5))
            await deployment.finish()
            self.assertEqual(await new.pay(5), Long(5, 1))

        async def rollback(deployment):
            _, old = await deployment.begin(Release(New), Release(Old))
            self.assertEqual(await old.pay(5), Short(5))
            await self.fails(old.pay(0), "today", code=Code.REFUSAL)
            await deployment.finish()
            await self.fails(old.pay(0), "has not run", "a value in paid", timeout=5)
            self.assertEqual(await deployment.second.entity(Old, "bob").pay(0), Short(0))

        self.simulate(update)
        self.simulate(rollback)
        self.check(Release(Old), Release(New), rollback=["results.paid"])

    def test_add_a_parameter(self):
        async def update(deployment):
            old, new = await deployment.begin(EUROS, CURRENCIES)
            self.assertEqual(await new.pay(1), ["1 EUR"])
            self.assertEqual(await motet.call(old.pay(2), idempotency_key="two"), ["1 EUR", "2 EUR"])
            self.assertEqual(await motet.call(new.pay(2), idempotency_key="two"), ["1 EUR", "2 EUR"])
            await self.fails(old.pay(3), code=Code.ALREADY_EXISTS, idempotency_key="two")
            for key in (None, "yen"):
                await self.fails(new.pay(3, "JPY"), "has not run", "pay(currency)", idempotency_key=key, timeout=5)
            await self.fails(new.pay(3, notify=False), "has not run", "pay(notify)", timeout=5)
            plain = await self.waits(new.pay(4, "JPY"))
            keyed = asyncio.ensure_future(motet.call(new.pay(3, "JPY"), idempotency_key="yen", timeout=120))
            await asyncio.sleep(20)
            self.assertEqual(await new.pay(5), ["1 EUR", "2 EUR", "5 EUR"])  # it passes those that wait
            await deployment.finish()
            await asyncio.gather(plain, keyed)
            self.assertEqual(sorted(await new.get()), ["1 EUR", "2 EUR", "3 JPY", "4 JPY", "5 EUR"])

        async def rollback(deployment):
            system = await deployment.start(CURRENCIES)
            new = system.entity(Currencies, "ada")
            await new.later("yen", 100, "JPY")
            await new.later("canceled", 100, "USD")
            await new.later("euros", 200, "EUR")
            old = await deployment.replace(system, EUROS)
            await asyncio.sleep(LONG)
            self.assertEqual(await old.get(), ["200 EUR"])
            await old.cancel("canceled")
            new = await deployment.replace(deployment.first, CURRENCIES)
            self.assertEqual(await new.get(), ["200 EUR", "100 JPY"])

        self.simulate(update)
        self.simulate(rollback)
        self.check(EUROS, CURRENCIES, rollback=["notices", "later(currency)", "pay(currency)", "pay(notify)"])

    def test_posts_that_wait_keep_their_order_and_let_calls_pass(self):
        async def story(deployment):
            _, new = await deployment.begin(EUROS, CURRENCIES)
            for amount, currency in ((1, "EUR"), (2, "JPY"), (3, "EUR")):
                await motet.post(new.pay(amount, currency))
            await asyncio.sleep(LONG)
            self.assertEqual(await new.get(), ["1 EUR"])
            await deployment.finish()
            self.assertEqual(await new.get(), ["1 EUR", "2 JPY", "3 EUR"])

        self.simulate(story)

    def test_a_key_that_has_run_gets_its_result_from_a_host_that_could_not_run_it(self):
        async def story(deployment):
            new, _ = await deployment.begin(CURRENCIES, EUROS)
            await motet.call(new.pay(1, "JPY"), idempotency_key="k")
            await deployment.finish()
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            again = caller.entity(Currencies, "ada").pay(1, "JPY")
            self.assertEqual(await motet.call(again, idempotency_key="k"), ["1 JPY"])

        self.simulate(story)

    def test_a_caller_of_a_release_that_has_had_no_host_gets_only_its_defaults_through(self):
        for is_client in (False, True):

            async def story(deployment, is_client=is_client):
                await deployment.start(EUROS)
                settings = SETTINGS | {"cluster.client.enabled": is_client}
                new = (await deployment.enter_async_context(motet.System(settings))).entity(Currencies, "ada")
                await motet.post(new.pay(1))
                self.assertEqual(await new.pay(2), ["1 EUR", "2 EUR"])
                async with asyncio.timeout(10):
                    await self.fails(new.pay(3, "JPY"), "pay(currency)", timeout=600)
                with self.assertRaisesRegex(motet.Error, r"pay\(currency\)"):
                    await motet.post(new.pay(3, "JPY"))

            self.simulate(story)

    def test_add_and_remove_a_method(self):
        class Old(motet.Entity, name="methods"):
            log: list[str] = []  # noqa: RUF012

            async def get(self) -> list[str]:
                return self.log

            async def lost(self, outcome: motet.Failure) -> None:
                self.log.append(outcome.error)

        class New(motet.Entity, name="methods"):
            log: list[str] = []  # noqa: RUF012

            async def get(self) -> list[str]:
                return self.log

            async def lost(self, outcome: motet.Failure) -> None:
                self.log.append(outcome.error)

            async def nudge(self) -> None:
                self.log.append("nudged")

            async def plan(self) -> None:
                self.context.remind("nudge", self.nudge(), every=LONG * 3 // 4)

            async def ask_ada(self) -> None:
                self.context.post(self.context.entity(New, "ada").nudge(), failed=self.lost(motet.OUTCOME))

        without = Release(Old, retired=["nudge()", "plan()", "ask_ada()"])

        async def update(deployment):
            _, new = await deployment.begin(Release(Old), Release(New))
            await self.fails(new.nudge(), "has not run", "methods.nudge", code=Code.UNHANDLED, timeout=5)
            call = await self.waits(new.nudge())
            await deployment.finish()
            await call
            self.assertEqual(await new.get(), ["nudged"])

        async def rollback(deployment):
            system = await deployment.start(Release(New))
            await system.entity(New, "ada").plan()
            old = await deployment.replace(system, Release(Old))
            await asyncio.sleep(LONG)
            self.assertEqual(await old.get(), [])
            new = await deployment.replace(deployment.first, Release(New))
            self.assertEqual(await new.get(), ["nudged"])

        async def removal(deployment):
            ada, _ = await deployment.begin(Release(New), without)
            await ada.plan()
            await deployment.finish()
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            await self.fails(caller.entity(New, "ada").nudge(), "has not run", code=Code.UNHANDLED, timeout=5)
            await asyncio.sleep(LONG)
            await caller.close()
            ada = await deployment.replace(deployment.second, Release(New))
            await asyncio.sleep(LONG)
            self.assertIn("nudged", await ada.get())  # the reminder has waited for the rollback
            await ada.nudge()

        for story in (update, rollback, removal):
            self.simulate(story)
        methods = ["askada()", "nudge()", "plan()"]
        self.check(Release(Old), Release(New), rollback=methods)
        self.check(Release(New), Release(Old), fails=methods)
        self.check(Release(New), without)

    def test_a_method_that_no_host_has_had_is_a_bug(self):
        class Misspelled(motet.Entity, name="payments"):
            async def pya(self, amount: int) -> None: ...

        async def story(deployment):
            host = await deployment.start(EUROS)
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            async with asyncio.timeout(10):
                await self.fails(caller.entity(Misspelled, "ada").pya(1), "pya", code=Code.UNHANDLED, timeout=600)
                await motet.post(caller.entity(Misspelled, "ada").pya(1))
                keyed = motet.call(host.entity(Euros, "ada").pay(2), idempotency_key="behind it")
                self.assertEqual(await keyed, ["2 EUR"])

        self.simulate(story)

    def test_add_a_member_to_an_enum(self):
        def release(*members):
            Plan = enum.Enum("Plan", {each: each for each in members})

            class User(motet.Entity, name="enums"):
                plan: Plan = Plan.free

                async def choose(self, plan: Plan) -> None:
                    self.plan = plan

                async def get(self) -> Plan:
                    return self.plan

            return Release(User), Plan

        (before, _), (after, Plan) = release("free"), release("free", "gold")

        async def update(deployment):
            _, new = await deployment.begin(before, after)
            await new.choose(Plan.free)
            call = await self.waits(new.choose(Plan.gold))
            await deployment.finish()
            await call
            self.assertEqual(await new.get(), Plan.gold)

        async def rollback(deployment):
            new, old = await deployment.begin(after, before)
            await new.choose(Plan.gold)
            await self.fails(old.get(), "has run", "one of free is expected")
            await deployment.finish()
            await self.fails(old.get(), "has not run", "one of free is expected", timeout=5)

        self.simulate(update)
        self.simulate(rollback)
        self.check(before, after, rollback=["gold"] * 3)
        self.check(after, before, fails=["gold"] * 3)

    def test_rename_in_two_releases(self):
        first, second = meter("units", "quantity"), meter("quantity", "units")
        for before, after in ((first, second), (second, first)):

            async def story(deployment, before=before, after=after):
                _, next_one = await deployment.begin(before, after)
                await next_one.record(after.usage(70))
                self.assertEqual(await next_one.last(), after.usage(70))
                await deployment.finish()
                self.assertEqual(await next_one.total(), 140)

            self.simulate(story)
            self.check(before, after)

    def test_rename_in_one_release(self):
        before, after = meter("units"), meter("quantity", "units")

        async def story(deployment):
            old, new = await deployment.begin(before, after)
            await old.record(before.usage(30))
            self.assertEqual(await new.last(), after.usage(30))
            call = await self.waits(new.record(after.usage(40)))
            await deployment.finish()
            await call
            self.assertEqual(await new.total(), 110)
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            await self.fails(caller.entity(before.cls, "ada").last(), "has run", "last().quantity")
            await caller.close()
            old = await deployment.replace(deployment.second, before)
            await self.fails(old.total(), "has not run", "latest.quantity", timeout=5)

        self.simulate(story)
        self.check(before, after, rollback=["quantity"] * 4)

    def test_forget_a_former_name(self):
        before, after = meter("units"), meter("quantity")

        async def story(deployment):
            system = await deployment.start(before)
            await system.entity(before.cls, "ada").record(before.usage(70), only_row=True)
            new = await deployment.replace(system, after)
            await self.fails(new.total(), "rows.units")
            await self.fails(new.bill(), "rows.units")  # although it catches the error
            await motet.post(new.bill())
            await asyncio.sleep(LONG)
            old = await deployment.replace(deployment.first, before)
            self.assertEqual(await old.billed_so_far(), 70)

        self.simulate(story)
        self.check(before, after, fails=["units"] * 4, rollback=["quantity"] * 4)

    def test_remove_a_parameter_or_field(self):
        retired = Release(Euros, retired=["pay(currency)", "pay(notify)", "later(currency)", "notices"])

        async def story(deployment):
            system = await deployment.start(CURRENCIES)
            await system.entity(Currencies, "ada").pay(1)
            await system.entity(Currencies, "ada").later("yen", 100, "JPY")
            without = await deployment.replace(system, retired)
            await asyncio.sleep(200)
            self.assertEqual(await without.get(), ["1 EUR", "100 EUR"])
            with_it = await deployment.replace(deployment.first, CURRENCIES)
            self.assertEqual(await with_it.pay(2, "JPY"), ["1 EUR", "100 EUR", "2 JPY"])

        self.simulate(story)
        self.check(CURRENCIES, retired)
        self.check(CURRENCIES, EUROS, fails=["notices", "later(currency)", "pay(currency)", "pay(notify)"])

    def test_change_a_type(self):
        def release(hint, Rows):
            class Tag(motet.Entity, name="types"):
                value: hint | None = None
                rows: Rows[int]

                async def set(self, value: hint) -> None:
                    self.value = value

            return Release(Tag)

        numbers, texts = release(int, motet.RowList), release(str, motet.RowList)
        for before, after, first, second in ((numbers, texts, 1, "a"), (texts, numbers, "a", 1)):

            async def story(deployment, before=before, after=after, first=first, second=second):
                old, new = await deployment.begin(before, after)
                await self.fails(new.set(second), "has not run", "value", timeout=5)
                await old.set(first)
                await deployment.finish()
                await self.fails(new.set(second), "has not run", "cannot be read", timeout=5)

            self.simulate(story)
            self.check(before, after, fails=["value"] * 2, rollback=["value"] * 2)
        self.check(numbers, release(int, motet.RowMap), fails=["types.rows"], rollback=["types.rows"])
        durations = release(datetime.timedelta, motet.RowList)
        self.check(numbers, durations, fails=["nanoseconds"] * 2, rollback=["nanoseconds"] * 2)

    def test_change_what_stored_values_mean(self):
        higher = Release(Euros, version=1)

        async def story(deployment):
            _, new = await deployment.begin(EUROS, higher)
            await new.pay(1)
            await deployment.finish()
            await new.pay(2)
            await new.later("three", 100)
            old = await deployment.replace(deployment.second, EUROS)
            await self.fails(old.get(), "has not run", "version 1", timeout=5)
            await motet.post(old.pay(4))
            await asyncio.sleep(LONG)
            new = await deployment.replace(deployment.first, higher)
            self.assertEqual(sorted(await new.get()), ["1 EUR", "100 EUR", "2 EUR", "4 EUR"])

        self.simulate(story)
        self.check(EUROS, higher, rollback=["version 1"])
        self.check(higher, EUROS, fails=["version 1"])

    def test_a_higher_version_protects_what_a_step_stores_beside_its_fields(self):
        class Ledger(motet.Entity, name="ledgers"):
            owner: str = ""
            amounts: motet.RowMap[int]

            async def open(self) -> None:
                self.owner = "ada"
                self.amounts.put("a", 1)

            async def change(self, what: str) -> None:
                if what == "put":
                    self.amounts.put("a", 100)
                elif what == "delete":
                    self.amounts.delete("a")
                elif what == "remind":
                    self.context.remind("later", self.change("nothing"), after=LONG)
                elif what == "close":
                    self.context.delete_state()
                    self.context.post(self.context.entity(Ledger, "other").change("nothing"))
                elif what == "reset":
                    self.context.delete_state()
                    await self.change("remind")

        async def story(deployment):
            system = await deployment.start(Release(Ledger))
            opened = ["put", "delete", "remind", "nothing", "close", "reset"]
            for what in opened:
                await system.entity(Ledger, what).open()
            await deployment.replace(system, Release(Ledger, version=1))
            for key in [*opened, "new remind", "new nothing"]:
                await deployment.first.entity(Ledger, key).change(key.split()[-1])
            keys = (await deployment.first.stored_keys(Ledger)).keys
            self.assertEqual(sorted(keys), ["delete", "new remind", "nothing", "put", "remind", "reset"])
            await deployment.replace(deployment.first, Release(Ledger))
            for key in "put", "delete", "remind", "new remind", "reset":
                await self.fails(deployment.first.entity(Ledger, key).change("nothing"), "version 1", timeout=5)
            for key in "nothing", "close", "new nothing":
                await deployment.first.entity(Ledger, key).change("nothing")

        self.simulate(story)

    def test_old_code_cannot_copy_a_row_without_its_new_field(self):
        def release(Line):
            class Basket(motet.Entity, name="copies"):
                lines: motet.RowMap[Line]
                saved: motet.RowMap[Line]

                async def add(self, line: Line) -> None:
                    self.lines.put("a", line)

                async def save_for_later(self) -> None:
                    self.saved.put("b", await self.lines.get("a"))
                    self.lines.clear()

            return Release(Basket)

        Long = dataclasses.make_dataclass("Line", [("count", int), ("gift", bool, False)])

        async def story(deployment):
            system = await deployment.start(after := release(Long))
            await system.entity(after.cls, "ada").add(Long(1, gift=True))
            old = await deployment.replace(system, release(dataclasses.make_dataclass("Line", [("count", int)])))
            await self.fails(old.save_for_later(), "lines.gift")

        self.simulate(story)

    def test_tasks_and_their_outcomes_wait_too(self):
        class OldMailer(motet.Tasks, name="mailers"):
            async def send(self, text: str) -> str:
                return text

        class NewMailer(motet.Tasks, name="mailers"):
            async def send(self, text: str, urgent: bool = False) -> str:
                return text.upper() if urgent else text

        class Old(motet.Entity, name="senders"):
            log: list[str] = []  # noqa: RUF012

            async def sent(self, outcome: str) -> None:
                self.log.append(outcome)

            async def get(self) -> list[str]:
                return self.log

        class New(motet.Entity, name="senders"):
            log: list[str] = []  # noqa: RUF012

            async def mail(self, text: str, urgent: bool, mark: str) -> None:
                task = motet.task(NewMailer).send(text, urgent)
                done = self.counted() if mark == "#" else self.sent(motet.OUTCOME, mark)
                self.context.start_task(text, task, done=done, attempts=1, delay=60)

            async def counted(self) -> None:
                self.log.append("#")

            async def sent(self, outcome: str, mark: str = "") -> None:
                self.log.append(outcome + mark)

            async def get(self) -> list[str]:
                return self.log

        async def story(deployment):
            system = await deployment.start(Release(New))
            system.serve(NewMailer, limit=1)
            for arguments in (("plain", False, ""), ("urgent", True, ""), ("marked", False, "!"), ("n", False, "#")):
                await system.entity(New, "ada").mail(*arguments)
            old = await deployment.replace(system, Release(Old))
            deployment.first.serve(OldMailer, limit=1)
            await asyncio.sleep(600)
            self.assertEqual(await old.get(), ["plain"])
            new = await deployment.replace(deployment.first, Release(New))
            deployment.first.serve(NewMailer, limit=1)
            await asyncio.sleep(100)
            self.assertCountEqual(await new.get(), ["plain", "marked!", "#", "URGENT"])

        self.simulate(story)

    def test_a_follower_does_not_misread_a_renamed_field(self):
        before, after = meter("units"), meter("quantity")
        before.options["followed"] = ["rows"]

        async def story(deployment):
            system = await deployment.start(before)
            await system.entity(before.cls, "ada").record(before.usage(70))
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            with self.assertRaisesRegex(motet.Error, "rows.units"):
                async for row in motet.follow(caller.entity(after.cls, "ada").rows, after=0):
                    self.fail(row)

        self.simulate(story)

    def test_a_follower_reads_some_fields_of_a_state_that_is_older_than_one(self):
        class Before(motet.Entity, name="carts"):
            owner: str = ""
            fax: str = ""

            async def fill(self) -> None:
                self.owner, self.fax = "ada", "1"

        class After(motet.Entity, name="carts"):
            owner: str = ""
            coupons: int = 3

        class Coupons(motet.Entity, name="carts"):
            coupons: int = 3

        async def story(deployment):
            system = await deployment.start(Release(Before))
            await system.entity(Before, "ada").fill()
            await deployment.replace(system, Release(After, retired=["fax"], followed=["state"]))
            caller = await deployment.enter_async_context(motet.System(SETTINGS))
            self.assertEqual((await anext(motet.follow_state(caller.entity(Coupons, "ada")))).coupons, 3)

        self.simulate(story)

    def test_a_key_is_recognized_across_a_rename(self):
        before, after = meter("units"), meter("quantity", "units")
        for first, second in ((before, after), (after, before)):

            async def story(deployment, first=first, second=second):
                system = await deployment.start(first)
                ada = system.entity(first.cls, "ada")
                await motet.call(ada.record(first.usage(70)), idempotency_key="k")
                await self.fails(ada.record(first.usage(71)), code=Code.ALREADY_EXISTS, idempotency_key="k")
                other = await deployment.replace(system, second)
                await motet.call(other.record(second.usage(70)), idempotency_key="k")
                last = await deployment.replace(deployment.first, after)
                self.assertEqual(await last.total(), 140)

            self.simulate(story)

    def test_a_key_is_recognized_across_a_rename_beside_a_new_parameter(self):
        class Before(motet.Entity, name="tips"):
            async def give(self, amount: int) -> str:
                return "before"

        class After(motet.Entity, name="tips"):
            async def give(self, cents: Annotated[int, was("amount")], currency: str = "EUR") -> str:
                return "after"

        async def story(deployment):
            system = await deployment.start(Release(Before))
            await motet.call(system.entity(Before, "ada").give(5), idempotency_key="k")
            new = await deployment.replace(system, Release(After))
            self.assertEqual(await motet.call(new.give(5), idempotency_key="k"), "before")
            await self.fails(new.give(5, "JPY"), code=Code.ALREADY_EXISTS, idempotency_key="k")

        self.simulate(story)

    def test_a_retired_field_beside_a_new_one_is_not_a_rename_for_callers(self):
        before, after = meter("units"), meter("quantity")
        before.options["followed"] = after.options["followed"] = ["rows"]
        after.options["retired"] = ["rows.units", "latest.units", "last().units", "record(usage.units)"]
        for host, other in ((before, after), (after, before)):

            async def story(deployment, host=host, other=other):
                own, _ = await deployment.begin(host, other)
                await own.record(host.usage(70))
                caller = await deployment.enter_async_context(motet.System(SETTINGS))
                entity = caller.entity(other.cls, "ada")
                self.assertEqual((await anext(motet.follow(entity.rows))).value, other.usage(0))

            self.simulate(story)

    def test_empty_bytes_are_a_default_too(self):
        class Plain(motet.Entity, name="files"):
            async def size(self) -> int:
                return 0

        class Salted(motet.Entity, name="files"):
            async def size(self, salt: bytes = b"") -> int:
                return len(salt)

        async def story(deployment):
            _, new = await deployment.begin(Release(Plain), Release(Salted))
            self.assertEqual(await new.size(), 0)
            await self.fails(new.size(b"x"), "has not run", "size(salt)", timeout=5)

        self.simulate(story)

    def test_a_server_of_tasks_skips_only_defaults_and_retired_parameters(self):
        class Printer(motet.Tasks, name="printers"):
            async def run(self, text: str, copies: int = 1, note: str = "") -> str: ...

        class PlainPrinter(motet.Tasks, name="printers", retired=["run(note)"]):
            async def run(self, text: str) -> str:
                return text

        class Job(motet.Entity, name="jobs"):
            printed: list[str] = []  # noqa: RUF012

            async def begin(self) -> None:
                for text, copies, note in (("twice", 2, ""), ("plain", 1, ""), ("noted", 1, "a")):
                    self.context.start_task(
                        text, motet.task(Printer).run(text, copies, note), done=self.done(motet.OUTCOME)
                    )

            async def done(self, outcome: str) -> None:
                self.printed.append(outcome)

            async def get(self) -> list[str]:
                return self.printed

        async def story(deployment):
            job = (await deployment.start(Release(Job))).entity(Job, "a")
            (await deployment.enter_async_context(motet.System(SETTINGS))).serve(PlainPrinter, limit=1)
            await job.begin()
            await asyncio.sleep(600)
            self.assertEqual(sorted(await job.get()), ["noted", "plain"])

        self.simulate(story)


class Euros(motet.Entity, name="payments", open_to_clients=["pay"]):
    booked: list[str] = []  # noqa: RUF012

    async def pay(self, amount: int) -> list[str]:
        self.booked.append(f"{amount} EUR")
        return self.booked

    async def later(self, name: str, amount: int) -> None:
        self.context.remind(name, self.pay(amount), after=amount)

    async def cancel(self, name: str) -> None:
        self.context.cancel_reminder(name)

    async def get(self) -> list[str]:
        return self.booked


class Currencies(motet.Entity, name="payments"):
    booked: list[str] = []  # noqa: RUF012
    notices: int = 0

    async def pay(self, amount: int, currency: str = "EUR", notify: bool = True) -> list[str]:
        self.booked.append(f"{amount} {currency}")
        self.notices += notify
        return self.booked

    async def later(self, name: str, amount: int, currency: str = "EUR") -> None:
        self.context.remind(name, self.pay(amount, currency), after=amount)

    async def cancel(self, name: str) -> None:
        self.context.cancel_reminder(name)

    async def get(self) -> list[str]:
        return self.booked


EUROS, CURRENCIES = Release(Euros), Release(Currencies)


def meter(name, former=None):
    """Returns a release with one field of this name, in a parameter, a result, a row and a record of the state."""
    Usage = dataclasses.make_dataclass("Usage", [(name, Annotated[int, was(former)] if former else int, 0)])

    class Meter(motet.Entity, name="meters"):
        latest: Usage | None = None
        billed: int = 0
        rows: motet.RowList[Usage]

        async def record(self, usage: Usage, only_row: bool = False) -> None:
            self.latest = self.latest if only_row else usage
            self.rows.append(usage)

        async def last(self) -> Usage:
            return self.latest

        async def total(self) -> int:
            return sum(getattr(each, name, 0) for each in [self.latest, *(r.value for r in await self.rows.range())])

        async def bill(self) -> None:
            with contextlib.suppress(motet.Error):
                self.billed += sum(getattr(row.value, name) for row in await self.rows.range())
            self.rows.trim(self.rows.last_number)

        async def billed_so_far(self) -> int:
            return self.billed

    release = Release(Meter)
    release.usage = Usage
    return release


if __name__ == "__main__":
    unittest.main()
