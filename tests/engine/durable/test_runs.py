"""Each run is counted by its outcome, and work that keeps going wrong is a problem. The sleeps take simulated time."""

import asyncio
import contextlib
import re

import pytest

import motet
from motet.testkit import TestKit


class No(motet.Refusal): ...


async def end_as(how: str) -> None:
    await asyncio.sleep(3600 if how == "hang" else 2)
    if how != "ok":
        raise {"refuse": No("sold out"), "fail": KeyError("no price"), "wait": motet.RetryAfter(3)}[how]


class Provider(motet.Tasks, name="providers"):
    async def call_out(self, how: str) -> None:
        await end_as(how)


class Shop(motet.Entity, name="shops"):
    async def end_as(self, how: str) -> None:
        await end_as(how)

    async def by_reminder(self, how: str) -> None:
        self.context.remind("r", self.end_as(how), after=1)

    async def by_task(self, how: str, timeout: float = 3000) -> None:
        self.context.start_task(
            "t", motet.task(Provider).call_out(how), timeout=timeout, attempts=99, failed=self.give_up()
        )

    async def give_up(self) -> None:
        self.context.cancel_task("t")


class Stall(motet.Entity, name="stalls", durable=False):
    async def end_as(self, how: str) -> None:
        await end_as(how)


def with_system(test):
    def run():
        async def main():
            async with motet.System({"log.level": "off", "cluster.url": "memory"}) as system:
                system.host(Shop)
                system.host(Stall)
                system.serve(Provider, limit=10)
                await system.cluster.wait_up()
                await test(system)

        TestKit(1).run(main())

    return run


def counts(system, method):
    name, method = method.split(".")
    found = re.findall(rf'runs_total{{class="{name}",method="{method}",outcome="(.+)"}} ([1-9].*)', system.metrics())
    return {outcome: int(count) for outcome, count in found}


def seconds(system, metric, method):
    name, method = method.split(".")
    return float(re.search(rf'{metric}_seconds_sum{{class="{name}",method="{method}"}} (.+)', system.metrics())[1])


def problems(system):
    return re.findall(r'problem_info{kind="(?:failing|put-off)",text="(.+)"}', system.metrics())


async def call(request):
    with contextlib.suppress(motet.Error, No):
        await motet.call(request, timeout=700)


@with_system
async def test_calls_are_counted_with_and_without_a_store(system):
    for cls, method in (Shop, "shops.end_as"), (Stall, "stalls.end_as"):
        assert counts(system, method) == {}
        for how in "ok", "refuse", "ok", "fail", "refuse", "ok":
            await call(system.entity(cls, "a").end_as(how))
        motet.tell(system.entity(cls, "a").end_as("refuse"))
        await asyncio.sleep(5)
        assert counts(system, method) == {"ok": 3, "refused": 3, "failed": 1}
    assert problems(system) == []


@with_system
async def test_a_run_has_its_duration_and_its_wait(system):
    await call(system.entity(Shop, "a").give_up())
    await asyncio.gather(*(call(system.entity(Shop, "a").end_as("ok")) for _ in range(3)))
    assert seconds(system, "duration", "shops.end_as") == pytest.approx(6, abs=0.3)
    assert seconds(system, "wait", "shops.end_as") == pytest.approx(0 + 2 + 4, abs=0.3)


@with_system
async def test_a_method_that_hangs_has_timed_out(system):
    await call(system.entity(Shop, "a").end_as("hang"))
    assert counts(system, "shops.end_as") == {"timed_out": 1}


@with_system
async def test_tasks_are_counted(system):
    for how in "ok", "refuse", "wait", "hang":
        await system.entity(Shop, how).by_task(how, 4)
    await system.entity(Shop, "canceled").by_task("hang")
    await asyncio.sleep(1)
    await system.entity(Shop, "canceled").give_up()
    await asyncio.sleep(30)
    assert counts(system, "providers.call_out") == {"ok": 1, "refused": 1, "put_off": 1, "timed_out": 2, "canceled": 1}


@with_system
async def test_one_failing_reminder_is_named_among_many_successes_until_it_ends(system):
    await system.entity(Shop, "ada").by_reminder("fail")
    await asyncio.sleep(10)
    for _ in range(150):
        await asyncio.gather(*(call(system.entity(Shop, key).end_as("ok")) for key in range(10)))
        (text,) = problems(system)
        assert re.fullmatch(r"shops.end_as has failed .*\d+ times for shops/ada: .*no price.*", text)
    assert "runs" not in text
    await system.entity(Shop, "ada").by_reminder("ok")
    await asyncio.sleep(80)
    assert problems(system) == []


@with_system
async def test_a_failing_task_stays_named_in_its_long_pauses(system):
    await system.entity(Shop, "ada").by_task("fail")
    for _ in range(50):
        await system.entity(Shop, "bob").by_task("ok")
        await asyncio.sleep(20)
        assert any("shops/ada" in text and "no price" in text for text in problems(system))


@with_system
async def test_rare_tasks_that_all_time_out_are_named_until_one_succeeds(system):
    for key in range(3):
        assert problems(system) == []
        await system.entity(Shop, key).by_task("hang", 1)
        await asyncio.sleep(90)
    (text,) = problems(system)
    assert text.startswith("providers.call_out has timed out in 3 of its last 3 runs, last for shops/2: ")
    await system.entity(Shop, 3).by_task("ok")
    await asyncio.sleep(10)
    assert problems(system) == []


@with_system
async def test_a_task_that_keeps_being_put_off_is_named(system):
    await system.entity(Shop, "ada").by_task("wait")
    await asyncio.sleep(20)
    (text,) = problems(system)
    assert re.fullmatch(r"providers.call_out was put off .* for shops/ada: it has asked for a pause of 3 s", text)


@with_system
async def test_refusals_and_a_few_failures_are_not_a_problem(system):
    for how in ["refuse"] * 10 + ["fail"] * 3:
        await call(system.entity(Shop, "a").end_as(how))
    await asyncio.sleep(2)
    assert problems(system) == []
