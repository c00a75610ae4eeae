"""The problems of a node in a kit, and the commands with which Motet's own tests control its store."""

import asyncio
import contextlib
import logging
import math
import re
import sqlite3
from datetime import UTC, datetime

import pytest

import motet
from motet import _native
from motet.testkit import TestKit, await_until

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}
START = datetime(2031, 3, 1, tzinfo=UTC)


class Diary(motet.Entity, name="kit-diaries", partitions=2, followed=["lines"]):
    is_locked: bool = False
    lines: motet.RowList[int]

    async def lock(self, is_locked: bool) -> None:
        self.is_locked = is_locked

    async def write(self, line: int) -> None:
        if self.is_locked:
            raise RuntimeError("the diary is locked")
        self.lines.append(line)

    async def peek(self) -> str:
        if self.is_locked:
            raise motet.Refusal("the diary is locked")
        return "seen"

    async def rest(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def dictate(self, key: str, count: int) -> None:
        for line in range(count):
            self.context.post(self.context.entity(Diary, key).write(line))

    async def read(self) -> list[int]:
        return [row.value for row in await self.lines.range()]

    async def erase(self) -> None:
        self.lines.clear()


def control(kit, line):
    return _native.testkit_control(kit._kit, line)


def problems(system):
    return dict(re.findall(r'motet_problem_info\{kind="(.*?)",text="(.*)"\}', system.metrics()))


async def has_lines(diary, count):
    return await diary.read() == list(range(count))


@contextlib.asynccontextmanager
async def diaries():
    async with motet.System(SETTINGS) as system:
        system.host(Diary)
        yield system, system.entity(Diary, "ada"), system.entity(Diary, "bob")


@pytest.fixture(params=["memory", "file"])
def kit(request, tmp_path):
    return TestKit(start=START, file=tmp_path / "kit.db" if request.param == "file" else None)


def test_a_parked_post_is_a_problem_until_an_operator_retries_it(kit):
    async def story():
        async with diaries() as (system, ada, bob):
            await bob.lock(True)
            assert problems(system) == {}
            await ada.dictate("bob", 1)
            await asyncio.sleep(3600)
            assert 'motet_problems{kind="parked"} 1' in system.metrics()
            assert "has 1 parked call" in problems(system)["parked"]
            assert "the diary is locked" in control(kit, "state parked")

            await bob.lock(False)
            control(kit, "state retry id=all")
            await await_until(lambda: has_lines(bob, 1))
            await asyncio.sleep(90)
            assert problems(system) == {}

    kit.run(story())


def test_parked_posts_are_logged_but_not_reported_as_lost(kit, caplog):
    async def story():
        async with motet.System({**SETTINGS, "log.level": "error"}, log=logging.getLogger("diaries")) as system:
            system.host(Diary)
            ada = system.entity(Diary, "ada")
            await ada.lock(True)
            for _ in range(30):
                await motet.post(ada.peek())
            await await_until(lambda: "has 30 parked calls" in problems(system).get("parked", ""), 60)
            assert list(problems(system)) == ["parked"]

    kit.run(story())
    assert "(kit-diaries.peek) for kit-diaries/ada was refused, and is parked" in caplog.text


def test_a_slow_hook_after_a_bug_holds_up_no_other_key(kit):
    class Alarm(motet.Entity, name="kit-alarms", partitions=1):
        delay: float = math.inf

        async def set(self, after: float, times: int) -> None:
            for number in range(times):
                self.context.remind(str(number), self.ring(self.context.now.timestamp() + after), after=after)

        async def ring(self, due: float) -> None:
            if self.context.key == "broken":
                raise KeyError("a bug")
            self.delay = self.context.now.timestamp() - due

        async def get_delay(self) -> float:
            return self.delay

        async def post_stop(self) -> None:
            await asyncio.sleep(4)

    async def story():
        control(kit, "limit queued-keys 1")  # so that one key stands for thousands
        async with motet.System(SETTINGS) as system:
            system.host(Alarm)
            await system.entity(Alarm, "broken").set(5, 2)
            await system.entity(Alarm, "sound").set(6, 1)
            await asyncio.sleep(30)  # to ask earlier would disturb the key
            assert await system.entity(Alarm, "sound").get_delay() < 1.5

    kit.run(story())


def test_no_caller_takes_the_refusal_of_a_parked_post_for_its_end(kit):
    async def story():
        async with diaries() as (_, ada, _):
            await ada.lock(True)
            await motet.post(ada.peek(), idempotency_key="k")
            with pytest.raises(motet.FailedError, match="is parked until .*the diary is locked"):
                await motet.call(ada.peek(), idempotency_key="k")
            await ada.lock(False)
            assert "peek" in control(kit, "state messages")
            control(kit, "state retry id=all")
            await await_until(lambda: "peek" not in control(kit, "state messages"))
            assert await motet.call(ada.peek(), idempotency_key="k") == "seen"

    kit.run(story())


def test_a_method_that_hangs_is_a_problem_in_simulated_time():
    async def story():
        async with diaries() as (system, ada, _):
            await motet.post(ada.rest(100))
            await asyncio.sleep(50)
            seen = problems(system)
            await asyncio.sleep(90)
            assert problems(system) == {}
            return seen

    seen = TestKit().run(story())
    assert re.match(r"kit-diaries/ada has handled .*rest.* for 4\d s", seen["stuck"])
    assert TestKit().run(story()) == seen


def test_state_commands_use_the_clock_of_the_kit_and_meet_no_fault(kit):
    async def story():
        async with diaries() as (_, ada, _):
            await ada.write(0)
            await asyncio.sleep(5)
            kit.store_away()
            before = int(control(kit, "requests"))
            assert "/user/kit-diaries\tmotet" in control(kit, "state paths")
            assert int(control(kit, "requests")) == before > 0
            kit.store_away(False)
        await asyncio.sleep(20)  # the heartbeat of the host has ended, but only by the clock of the kit
        assert "unhosted" in control(kit, "state paths")

    kit.run(story())


def test_a_restore_takes_back_the_steps_since_the_snapshot(kit, tmp_path):
    async def story():
        async with diaries() as (system, ada, _):
            await ada.write(0)
            control(kit, "snapshot")
            for _ in range(2):
                await ada.write(7)
                control(kit, "restore")
                await asyncio.sleep(30)
                assert await ada.read() == [0]
            await ada.write(1)
            assert "\nmotet_store_errors_total 0" in re.sub(r"{.*}", "", system.metrics())

    kit.run(story())
    for file in tmp_path.glob("kit.db"):
        with contextlib.closing(sqlite3.connect(file)) as database:
            assert database.execute("SELECT count(*) FROM rows_kit_diaries_lines").fetchall() == [(2,)]
            database.execute("BEGIN IMMEDIATE")
            with pytest.raises(motet.Error, match="has locked the file"):
                control(kit, "restore")


def test_a_delayed_commit_is_stored_and_confirmed_after_its_delay():
    async def story():
        async with diaries() as (_, ada, _):
            await ada.write(0)
            control(kit, "commit-delay 2000")
            show = "state show path=/user/kit-diaries key=ada values=on"
            before, call = control(kit, show), asyncio.ensure_future(ada.write(1))
            await asyncio.sleep(1.9)
            assert (control(kit, show), call.done()) == (before, False)
            await asyncio.wait_for(call, 0.2)
            assert control(kit, show) != before
            control(kit, "commit-delay 0")
            await asyncio.wait_for(ada.write(2), 0.1)

    kit = TestKit()
    kit.run(story())


def requests_for_some_work(*limits):
    async def story():
        async with diaries() as (system, ada, _):
            keys = [system.entity(Diary, str(key)) for key in range(6)]
            for diary in keys:  # the next posts find their keys busy, and form backlogs
                await motet.post(diary.rest(1))
            await asyncio.sleep(0.1)
            await asyncio.gather(*(ada.dictate(str(key), 30) for key in range(6)))
            for diary in keys:
                rows = motet.follow(diary.lines)
                assert [(await anext(rows)).value for _ in range(30)] == list(range(30))
                await rows.aclose()
            await asyncio.gather(*(ada.write(line) for line in range(30)))
            assert [(await anext(motet.follow(ada.lines, after=line))).id for line in range(2)] == [1, 2]
            assert await ada.read() == await ada.read()
            await ada.erase()
            assert await ada.read() == []
            return int(control(kit, "requests"))

    kit = TestKit()
    for name in limits:
        control(kit, f"limit {name} 1")
    return kit.run(story())


def test_each_limit_splits_the_same_work_into_more_requests():
    names = [line.split()[0] for line in control(TestKit(), "limits").splitlines()]
    names.remove("inbox-rows")  # which test_inbox.py tries
    usual = requests_for_some_work()
    assert requests_for_some_work() == usual
    assert [name for name in names if requests_for_some_work(name) <= usual] == []
    assert requests_for_some_work(*names) > usual


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("dance", "expected state, snapshot"),
        ("restore", "no snapshot"),
        ("commit-delay soon", "expected 0 to"),
        ("limit page-items 0", "expected 1 to 1000"),
        ("limit pages 1", "expected a name"),
        ("state retry", "expected its id"),
        ("state migrate", "need a URL"),
    ],
)
def test_a_wrong_command_says_what_is_expected(line, error):
    with pytest.raises(motet.Error, match=error):
        control(TestKit(), line)
