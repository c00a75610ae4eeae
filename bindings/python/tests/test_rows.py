"""The rows of entities, and following them."""

import asyncio
import dataclasses
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from pathlib import Path

import pytest
from conftest import with_options

import motet
from motet import Code, Row
from motet.testkit import TestKit

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}
NOON = datetime(2026, 1, 2, 12, tzinfo=UTC)
ACTIONS = {}


class Chat(motet.Entity, name="chats", followed=["lines", "state"], partitions=2):
    title: str = "new"
    lines: motet.RowList[Line]
    last_seen: motet.RowMap[datetime]

    async def say(self, text: str) -> int:
        return self.lines.append(Line(text))

    async def rename(self, title: str) -> None:
        self.title = title

    async def recent(self) -> list[Row[int, Line]]:
        return await self.lines.last(10)

    async def run(self, action: str) -> None:
        await ACTIONS[action](self)

    async def replay(self, appends: bool) -> AsyncIterator[str]:
        for row in await self.lines.range():
            yield row.value.text
        if appends:
            self.lines.append(Line("late"))

    @motet.blocking
    def first(self) -> Line | None:
        return self.context.system.run(self.lines.get(1))


@dataclasses.dataclass
class Line:
    text: str
    at: datetime = NOON


async def run(chat, action):
    """Runs a coroutine function as a method of a chat."""
    ACTIONS[action.__name__] = action
    await chat.run(action.__name__)


async def texts(chat):
    return {row.id: row.value.text for row in await motet.call(chat.recent(), timeout=60)}


async def host(**options):
    system = motet.System(MEMBER)
    system.host(Chat, **options)
    await texts(system.entity(Chat, "lobby"))
    return system


def simulate(story, **options):
    kit = TestKit(1)

    async def whole():
        async with await host(**options) as system:
            await story(kit, system, system.entity(Chat, "lobby"))

    kit.run(whole())


def test_a_method_reads_stored_rows_together_with_its_own_changes():
    async def change_list(chat):
        line = Line("e")
        assert chat.lines.append(line) == chat.lines.last_number == 5
        line.text = "changed too late"
        chat.lines.put(3, Line("C"))
        chat.lines.delete(4)
        chat.lines.trim(1)
        chat.lines.trim(-5)
        assert [await chat.lines.get(number) for number in (1, 2, 4)] == [None, Line("b"), None]
        assert await chat.lines.range(after=2) == [Row(3, Line("C")), Row(5, Line("e"))]
        assert await chat.lines.range(limit=1) == await chat.lines.range(before=3) == [Row(2, Line("b"))]
        assert [row.id for row in await chat.lines.last(2, before=5)] == [2, 3]
        assert await chat.lines.last(0) == []

    async def fill_map(chat):
        for name in "bob", "ada", "zoë":
            chat.last_seen.put(name, NOON)

    async def change_map(chat):
        chat.last_seen.delete("bob")
        assert await chat.last_seen.range(after="") == [Row("ada", NOON), Row("zoë", NOON)]
        assert await chat.last_seen.last(1) == await chat.last_seen.range(after="ada") == [Row("zoë", NOON)]
        chat.last_seen.clear()
        assert await chat.last_seen.get("ada") is None

    async def story(kit, system, chat):
        assert [await chat.say(text) for text in "abcd"] == [1, 2, 3, 4]
        for action in change_list, fill_map, change_map:
            await run(chat, action)
        await asyncio.sleep(60)  # it passivates
        assert await chat.say("f") == 6
        assert await texts(chat) == {2: "b", 3: "C", 5: "e", 6: "f"}

    simulate(story, passivate_after=5)


def test_a_row_that_cannot_be_encoded_drops_the_step_although_the_method_catches_that():
    async def catch(chat):
        chat.lines.append(Line("dropped"))
        with pytest.raises(ValueError, match="Line is expected"):
            chat.lines.append("text")

    async def story(kit, system, chat):
        with pytest.raises(motet.FailedError, match="Line is expected"):
            await run(chat, catch)
        assert await texts(chat) == {}

    simulate(story)


def test_wait_up_waits_for_the_tables_and_says_why_they_are_missing():
    kit = TestKit(1)

    async def story():
        async with motet.System(MEMBER) as system:
            await system.cluster.wait_up()
            kit.store_away()
            system.host(Chat)
            with pytest.raises(TimeoutError, match="the tables of /user/chats are not ready, because the store"):
                await system.cluster.wait_up(1)
            kit.store_away(False)
            await system.cluster.wait_up()

    kit.run(story())


def test_a_stream_reads_rows_but_cannot_change_them():
    async def story(kit, system, chat):
        await chat.say("a")
        assert [text async for text in chat.replay(False)] == ["a"]
        with pytest.raises(motet.Error, match="stream"):
            [text async for text in chat.replay(True)]
        assert await texts(chat) == {1: "a"}

    simulate(story)


def test_a_blocking_method_reads_rows(tmp_path):
    with motet.System({"store.url": f"sqlite:{tmp_path}/store.db", "log.level": "off"}) as system:
        system.host(Chat)
        chat = system.entity(Chat, "lobby")
        system.run(motet.call(chat.say("a"), timeout=60))
        assert system.run(motet.call(chat.first(), timeout=60)) == Line("a")


def test_misuse_of_rows_says_what_to_do():
    async def misuse(chat):
        with pytest.raises(AttributeError, match="cannot be replaced"):
            chat.lines = []
        with pytest.raises(motet.Error, match="only the methods and hooks of its entity"):
            chat.context.entity(Chat, "other").lines.append(Line("a"))
        with pytest.raises(TypeError, match="is an int"):
            await chat.lines.get("1")
        with pytest.raises(ValueError, match="use 0 to 10000"):
            await chat.lines.last(-1)
        for id in "", "a\0b":
            with pytest.raises(ValueError, match="without NUL"):
                await chat.last_seen.get(id)

    async def story(kit, system, chat):
        await run(chat, misuse)
        with pytest.raises(motet.Error, match="motet.follow"):
            await chat.lines.last(1)
        with pytest.raises(TypeError, match="a RowList of a reference"):
            motet.follow(chat.last_seen)

    simulate(story)
    with pytest.raises(TypeError, match="has rows, which need a store: remove durable=False"):
        with_options(Chat, durable=False)
    with pytest.raises(TypeError, match="give it no default"):

        class Wrong(motet.Entity, name="wrong"):
            lines: motet.RowList[int] = []


def test_followers_continue_when_the_host_crashes():
    async def story():
        await host()
        async with motet.System(MEMBER) as web:
            chat = web.entity(Chat, "lobby")
            await texts(chat)
            states = motet.follow_state(chat)
            assert (await anext(states)).title == "new"
            for text in "abc":
                await chat.say(text)
            rows = motet.follow(chat.lines, after=1)
            row = await anext(rows)
            assert (row.id, row.value) == (2, Line("b"))
            assert (await anext(motet.follow(chat.lines, after=-1))).id == 3
            async with motet.System(MEMBER) as second:
                await second.cluster.wait_up()
                kit.crash(1)
                second.host(Chat)
                await motet.call(chat.say("d"), idempotency_key="d", timeout=120)
                await chat.rename("old")
                later = [await anext(rows), await anext(rows)]
                assert [(each.id, each.value) for each in later] == [(3, Line("c")), (4, Line("d"))]
                assert (await anext(motet.follow(chat.lines, after=row.cursor))).value == Line("c")
                while (state := await anext(states)).title != "old":
                    pass
                assert type(state) is Chat

    kit = TestKit(1)
    kit.run(story())


def test_a_closed_node_has_released_its_files(tmp_path):
    with motet.System({"cluster.url": f"sqlite:{tmp_path}/chat.db", "log.level": "off"}) as system:
        system.host(Chat)
        system.run(motet.call(system.entity(Chat, "lobby").say("a"), timeout=60))
    assert [each for each in Path("/proc/self/fd").iterdir() if each.resolve().is_relative_to(tmp_path)] == []


# Only real nodes have keys, by which a member knows a client. One host has all keys, so the other one forwards.
def test_the_follows_of_a_client_count_toward_its_limit_of_streams(tmp_path):
    settings = {"log.level": "off", "cluster.url": f"sqlite:{tmp_path}/chat.db", "remote.clients.max-streams": 3}

    async def begin(client, key):
        """Returns the stream after its first row, or the code of its error."""
        rows = motet.follow(client.entity(Chat, key).lines)
        try:
            await anext(rows)
        except motet.Error as error:
            return error.code
        return rows

    async def story():
        async with motet.System(settings) as first, motet.System(settings) as second:
            for system in first, second:
                system.host(with_options(Chat, partitions=1, open_to_clients=["follow.lines"]))
                await system.cluster.wait_up()
            await asyncio.gather(*(second.entity(Chat, key).say("a") for key in range(20)))
            async with motet.System({**settings, "cluster.client.enabled": True}) as client:
                streams = [await begin(client, key) for key in range(20)]
                assert streams[3:] == [Code.QUEUE_FULL] * 17
                for key, rows in enumerate(streams[:3]):
                    await first.entity(Chat, key).say("b")
                    assert (await anext(rows)).value.text == "b"
                await streams[0].aclose()
                while await begin(client, 3) is Code.QUEUE_FULL:
                    await asyncio.sleep(0.05)

    asyncio.run(asyncio.wait_for(story(), 120))


def test_a_range_without_a_limit_has_all_its_rows_or_fails():
    async def fill(chat):
        for _ in range(10_000):
            chat.lines.append(Line("a"))
        assert len(await chat.lines.range()) == 10_000

    async def overfill(chat):
        assert len(await chat.lines.range()) == 10_000
        chat.lines.append(Line("b"))
        await read(chat)

    async def read(chat):
        with pytest.raises(motet.Error, match="more than 10,000 rows; read it in pages") as refused:
            await chat.lines.range()
        assert refused.value.code is Code.TOO_LARGE
        assert [row.id for row in await chat.lines.range(after=9_850)] == list(range(9_851, 10_002))
        assert len(await chat.lines.range(limit=100)) == 100

    async def story():
        async with await host() as system:
            for action in fill, overfill, read:
                await run(system.entity(Chat, "long"), action)

    TestKit(1).run(story())
