"""A computed default, such as a random code, does not change after a caller has seen it."""

import asyncio
import contextlib
import dataclasses
import datetime as dt
import enum
import math
import uuid
from collections.abc import AsyncIterator
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import pydantic
import pytest
from test_methods import MEMBER, simulate

import motet
from motet.testkit import TestKit


def customer_class(has_code):
    class Customer(motet.Entity, name="customers", followed=["state"], partitions=1):
        visits: int = 0
        tags: list[str] = dataclasses.field(default_factory=lambda: ["new"])
        if has_code:
            code: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)

        async def visit(self) -> None:
            self.visits += 1

        async def look(self) -> str:
            return str(getattr(self, "code", ""))

        async def show(self) -> AsyncIterator[str]:
            yield await self.look()

        async def leave(self) -> None:
            self.context.delete_state()

        def post_stop(self):
            pass

    return Customer


def cart_class(has_code):
    @dataclasses.dataclass
    class Item:
        name: str
        if has_code:
            code: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)

    class Cart(motet.Entity, name="carts", partitions=1):
        items: list[Item] = []

        async def add(self) -> None:
            self.items.append(Item("tea"))

        async def look(self) -> str:
            return repr(self.items)

    return Cart


def test_a_computed_default_that_a_release_adds_to_a_record_is_stored():
    async def whole():
        seen = []
        for has_code in False, True, True:
            async with motet.System(MEMBER) as system:
                system.host(cls := cart_class(has_code))
                cart = system.entity(cls, "ada")
                seen.append(await (cart.look() if has_code else cart.add()))
        assert seen[1] == seen[2] and "code" in seen[1]

    TestKit(1).run(whole())


def test_a_follower_sees_no_computed_default_before_it_is_stored():
    async def story(kit, system):
        system.host(cls := customer_class(True))
        ada = system.entity(cls, "ada")
        states = motet.follow_state(ada)
        assert (await anext(states)).code is None
        assert await ada.look() == str((await anext(states)).code)

    simulate(story)


def test_a_computed_default_is_stored_before_a_caller_sees_it():
    kit = TestKit(1)

    @contextlib.asynccontextmanager
    async def release(has_code):
        async with motet.System(MEMBER) as system:
            system.host(cls := customer_class(has_code))
            yield system, lambda key: system.entity(cls, key)

    async def whole():
        async with release(False) as (system, customer):
            await customer("old").visit()
            await customer("reader").look()
        async with release(True) as (system, customer):
            seen = {key: await customer(key).look() for key in ("old", "new", "gone")}
            seen["stream"] = await anext(aiter(customer("stream").show()))
            await customer("gone").leave()
            await customer("back").leave()
            assert [code async for code in customer("back").show()]
            seen["back"] = await customer("back").look()
        async with release(True) as (system, customer):
            assert list((await system.stored_keys("customers")).keys) == ["back", "new", "old", "stream"]
            del seen["gone"]
            assert {key: await customer(key).look() for key in seen} == seen
            await asyncio.sleep(60)
            kit.store_away(True)  # a save would now hold back the reply
            assert await customer("old").look() == seen["old"]
            kit.store_away(False)

    kit.run(whole())


@dataclasses.dataclass
class Text:
    text: str


@dataclasses.dataclass
class Drawn(Text):
    code: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)


@dataclasses.dataclass
class Imported(Text):
    code: int = date.today().year


@dataclasses.dataclass
class Stamp:
    year: int = date.today().year


@dataclasses.dataclass
class Stamped(Text):
    code: Stamp = dataclasses.field(default_factory=Stamp)


@pytest.mark.parametrize("newer", [Drawn, Imported, Stamped])
def test_a_row_that_is_older_than_a_computed_default_is_not_read(newer):
    def log_class(has_code):
        @dataclasses.dataclass
        class Entry(newer if has_code else Text):
            count: int = 1

        class Log(motet.Entity, name="logs", followed=["entries"], partitions=1):
            entries: motet.RowList[Entry]

            async def add(self) -> int:
                return self.entries.append(Entry("tea"))

            async def look(self, number: int) -> str:
                return repr(await self.entries.get(number))

        return Log

    async def whole():
        async with motet.System(MEMBER) as system:
            system.host(cls := log_class(False))
            old = await system.entity(cls, "ada").add()
        async with motet.System(MEMBER) as system:
            system.host(cls := log_class(True))
            log = system.entity(cls, "ada")
            new = await log.add()
            assert await log.look(new) == await log.look(new)
            with pytest.raises(motet.Error, match="code: the row is older than this field"):
                await log.look(old)
            with pytest.raises(motet.Error, match="code: the row is older than this field"):
                await anext(motet.follow(log.entries))

    TestKit(1).run(whole())


STARTED = datetime.now(UTC)


def computed_in(cls):
    found = set()

    async def story(kit, system):
        system.host(cls)
        found.update(system._node.codec.for_state(cls._motet_interface().state, cls)._computed)

    simulate(story)
    return found


def test_only_literals_and_what_is_made_of_them_are_constants():
    class Tier(enum.Enum):
        BASIC = 1

    @dataclasses.dataclass
    class Limits:
        most: int = 3

    class Mixin:
        inherited: int = date.today().year
        overridden: int = 1

    class Mixed(Mixin, motet.Entity, name="mixed"):
        size: int = -3 * 1024
        tier: Tier = Tier.BASIC
        tiers: dict[str, list[Tier]] = {"a": [Tier.BASIC]}
        balance: Decimal = Decimal("0")
        pause: timedelta = dt.timedelta(days=1)
        epoch: datetime = datetime(2020, 1, 1, tzinfo=UTC)
        most: float = math.inf
        tags: set[str] = set()
        notes: list[str] = dataclasses.field(default_factory=list)
        limits: Limits = Limits(most=4)
        nothing: int | None = None

        year: int = date.today().year
        since: datetime = STARTED
        code: str = dataclasses.field(default=uuid.uuid4().hex)
        has_won: bool = STARTED.year < 0
        years: list[Limits] = [Limits(STARTED.year)]
        overridden = STARTED.month
        if STARTED.year > 2000:
            plan: str = "new"
        else:
            plan: str = "old"

    assert computed_in(Mixed) == {"inherited", "overridden", "year", "since", "code", "has_won", "years", "plan"}


def test_without_a_source_only_empty_defaults_are_constants():
    members = {"__annotations__": {"count": int, "year": int}, "count": 0, "year": 2027}
    assert computed_in(type("Made", (motet.Entity,), members, name="made")) == {"year"}


@pytest.mark.parametrize("base", [object, pydantic.BaseModel])
def test_a_default_that_the_import_computes_does_not_change(base):
    def diary_class(this_year):
        class Page(base):
            text: str = ""
            if this_year:
                year: int = this_year

        if base is object:
            dataclasses.dataclass(Page)

        class Diary(motet.Entity, name="diaries", partitions=1):
            pages: list[Page] = []
            if this_year > 2027:
                since: int = this_year

            async def write(self) -> None:
                self.pages.append(Page())

            async def look(self) -> list[int]:
                return [page.year for page in self.pages] or [self.since]

        return Diary

    async def whole():
        seen = []
        for year, key in (0, "old"), (2027, "old"), (2028, "old"), (2028, "new"), (2029, "new"):
            async with motet.System(MEMBER) as system:
                system.host(cls := diary_class(year))
                diary = system.entity(cls, key)
                seen.append(await (diary.look() if year else diary.write()))
        assert seen == [None, [2027], [2027], [2028], [2028]]

    TestKit(1).run(whole())
