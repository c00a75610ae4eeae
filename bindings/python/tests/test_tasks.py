"""Tasks: their outcomes, ids, progress and cancellation, in this process and in a worker process."""

import asyncio
import dataclasses
import json
import os
import signal
import sys
from collections.abc import AsyncIterator, Iterator

import pytest
from conftest import PATIENCE

import motet
from motet import Code, ProgressEvent
from motet.testkit import TestKit, await_until

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}


class Declined(motet.Refusal): ...


@dataclasses.dataclass
class Word:
    text: str


class Provider(motet.Tasks, name="providers"):
    def __init__(self, log=None):
        self.log = [] if log is None else log

    async def work(self, task: str) -> str:
        self.log.append((motet.attempt().task_id, motet.attempt().number))
        if task == "refuse":
            raise Declined("no")
        if task == "fail":
            raise OSError("down")
        if task == "kill":
            os.kill(os.getpid(), signal.SIGKILL)
        try:
            await asyncio.sleep({"hang": 1000, "slow": 10, "beside": 0.05}.get(task, 0))
        except asyncio.CancelledError:
            self.log.append("canceled")
            raise
        if task == "forget":
            motet.attempt().system.entity(Order, "first").stop("other")
        if task == "nested":
            await self.work("")
            raise motet.TimeoutError(Code.TIMEOUT, "of another call")
        return motet.attempt().task_id

    async def generate(self, text: str) -> AsyncIterator[Word]:
        try:
            for word in text.split():
                yield Word(word)
                await asyncio.sleep(10)
        finally:
            self.log.append("closed")

    @motet.blocking
    def count(self) -> Iterator[Word]:
        yield Word(str(motet.attempt().number))


#: For each name of a task, its id and outcome.
outcomes = {}


class Order(motet.Entity, name="orders"):
    async def begin(
        self, name: str, task: str, timeout: float | None = None, delay: float = 0, retry_of: str | None = None
    ) -> str:
        work = motet.task(Provider).work(task)
        done, failed = self.worked(name, motet.OUTCOME), self.failed(name, motet.OUTCOME)
        return self.context.start(
            name, work, done=done, failed=failed, timeout=timeout, attempts=2, delay=delay, retry_of=retry_of
        )

    async def ask(self, text: str) -> None:
        self.context.start("answer", motet.task(Provider).generate(text), done=self.answered(motet.OUTCOME))

    async def count(self) -> None:
        self.context.start("count", motet.task(Provider).count(), done=self.answered(motet.OUTCOME))

    async def stop(self, name: str) -> list[Word]:
        self.context.cancel(name)
        words = await self.context.progress(name, Word)
        assert await self.context.progress(name) == [{"text": word.text} for word in words]
        return words

    async def worked(self, name: str, outcome: str) -> None:
        outcomes[name] = self.context.task_id, outcome

    async def answered(self, outcome: list[Word]) -> None:
        outcomes["answer"] = self.context.task_id, outcome

    async def failed(self, name: str, outcome: motet.Failure) -> None:
        outcomes[name] = self.context.task_id, outcome

    async def misuse(self) -> None:
        assert self.context.task_id is None
        with pytest.raises(TypeError, match="pass it to self.context.start"):
            await motet.task(Provider).work("")
        self.context.start("own", self.stop("own"))


@pytest.fixture(autouse=True)
def forget_outcomes():
    outcomes.clear()


def outcome_of(name):
    return await_until(lambda: outcomes.pop(name, None), PATIENCE)


def simulate(story):
    """The tasks run on another node than their entity."""

    async def whole():
        async with motet.System(MEMBER) as system, motet.System(MEMBER) as worker:
            system.host(motet.durable(Order, followed=["progress"]), partitions=1)
            worker.serve(motet.Props(Provider, log := []), limit=2)
            order = system.entity(Order, "first")
            await motet.call(order.begin("first", ""), timeout=60)
            await outcome_of("first")
            log.clear()
            await story(order, log)

    TestKit(1).run(whole())


def test_a_task_brings_its_result_or_refusal_after_one_attempt():
    async def story(order, log):
        first = await order.begin("charge", "", delay=5)
        await asyncio.sleep(4)
        assert not log
        assert await outcome_of("charge") == (first, first)
        second = await order.begin("charge", "refuse")
        id, refusal = await outcome_of("charge")
        assert (id, refusal.is_refusal(Declined), refusal.error) == (second, True, "Declined: no")
        assert log == [(first, 1), (second, 1)] and first != second

    simulate(story)


def test_the_attempts_and_the_retry_of_a_failed_task_keep_its_id():
    async def story(order, log):
        id = await order.begin("charge", "fail")
        failed, error = await outcome_of("charge")
        assert failed == id and error.code is Code.FAILED and "down" in error.error
        assert await order.begin("charge", "", retry_of=id) == id
        assert await outcome_of("charge") == (id, id)
        assert log == [(id, 1), (id, 2), (id, 1)]

    simulate(story)


def test_a_close_cancels_a_task_that_outlasts_the_grace_period():
    async def whole():
        async with motet.System(MEMBER) as system:
            system.host(Order, partitions=1)
            system.serve(motet.Props(Provider, log := []), limit=1)
            await motet.call(system.entity(Order, "first").begin("long", "hang"), timeout=60)
            await await_until(lambda: log)
            began = asyncio.get_running_loop().time()
        assert log[1:] == ["canceled"] and 30 <= asyncio.get_running_loop().time() - began < 35

    TestKit(1).run(whole())


def test_a_cancel_and_a_timeout_cancel_the_coroutine():
    async def story(order, log):
        await order.begin("stopped", "hang")
        await order.begin("late", "hang", timeout=20)
        await await_until(lambda: len(log) == 2)
        assert await order.stop("stopped") == []
        await await_until(lambda: "canceled" in log, 5)
        assert (await outcome_of("late"))[1].code is Code.TIMEOUT
        await asyncio.sleep(60)
        assert log[2:] == ["canceled", "canceled"] and not outcomes

    simulate(story)


def test_no_more_tasks_run_at_once_than_the_limit():
    async def story(order, log):
        for name in "abc":
            await order.begin(name, "slow")
        await asyncio.sleep(5)
        assert len(log) == 2
        await await_until(lambda: len(outcomes) == 3)

    simulate(story)


def test_the_items_of_a_task_are_its_progress_and_its_outcome():
    async def story(order, log):
        await order.ask("")
        assert (await outcome_of("answer"))[1] == []
        await order.ask("one two")
        await asyncio.sleep(5)
        parts = motet.follow_progress(order, "answer", Word)
        items = [ProgressEvent("item", Word(text)) for text in ("one", "two")]
        assert [await anext(parts) for _ in range(4)] == [ProgressEvent("begin"), *items, ProgressEvent("end")]
        assert (await outcome_of("answer"))[1] == [Word("one"), Word("two")]

        log.clear()
        await order.ask("three four five")
        assert [(await anext(parts)).kind for _ in range(3)] == ["begin", "item", "item"]
        assert await order.stop("answer") == [Word("three"), Word("four")]
        assert await anext(parts) == ProgressEvent("end")
        await await_until(lambda: log == ["closed"], 5)
        await asyncio.sleep(60)
        assert not outcomes

    simulate(story)


def test_misuse_of_a_task_says_what_to_do():
    async def story(order, log):
        with pytest.raises(motet.FailedError, match=r"a task is expected, such as motet\.task"):
            await order.misuse()
        with pytest.raises(motet.FailedError, match="use None, or above 0"):
            await order.begin("never", "", timeout=0)
        with pytest.raises(TypeError, match="other props and a name"):
            motet.untyped(order)._node.system.serve(motet.Props.of_type("Provider"), limit=1)

    simulate(story)


def test_a_blocking_method_has_its_attempt():
    async def story(order, log):
        await order.count()
        assert (await outcome_of("answer"))[1] == [Word("1")]

    simulate(story)


@pytest.mark.parametrize(("task", "words"), [("forget", "was never used"), ("nested", "of another call")])
def test_a_bug_in_a_task_is_a_failure(task, words):
    async def story(order, log):
        await order.begin("bug", task)
        _, failure = await outcome_of("bug")
        assert failure.code is Code.FAILED and words in failure.error

    simulate(story)


async def test_entities_and_classes_of_tasks_cannot_stand_for_each_other(system):
    for use in lambda: system.serve(Order, limit=1), lambda: motet.task(Order):
        with pytest.raises(TypeError, match=r"Order is an entity.*write class Order\(motet\.Tasks"):
            use()
    with pytest.raises(TypeError, match="pass it to system.serve"):
        system.spawn(Provider)
    with pytest.raises(TypeError, match="subclass of motet.Entity"):
        system.host(Provider)
    with pytest.raises(motet.Error, match="only in a method that runs as a task"):
        motet.attempt()
    with pytest.raises(TypeError, match="tasks have no hooks"):

        class Hooked(motet.Tasks, name="hooked"):
            async def pre_start(self): ...


async def test_a_served_class_declares_no_state(system):
    system.serve(Provider, limit=1)
    names = {each["name"] for each in json.loads(system.schemas())["types"]}
    assert "providers.work" in names and "providers" not in names


async def test_a_caller_cannot_run_the_method_of_a_task(system):
    server = system.serve(motet.Props(Provider, log := []), limit=1)
    with pytest.raises(motet.Error, match="only the attempts of tasks"):
        await server.ask(motet.Message("providers.work", {"$task": "own", "$attempt": 7, "text": ""}), PATIENCE)
    assert not log


WORKER = """import asyncio, motet, test_tasks
with motet.System() as system:
    system.register_actor("Provider", test_tasks.Provider)
    asyncio.run(system.run_until_terminated())
"""


async def test_a_task_that_kills_its_worker_process_fails_alone(tmp_path):
    async with motet.System({"store.url": f"sqlite:{tmp_path}/store.db", "log.level": "off"}) as system:
        system.host(Order, partitions=1)
        order, names = system.entity(Order, "first"), ("a", "bad", "b", "c")
        ids = {
            name: await motet.call(order.begin(name, "kill" if name == "bad" else "beside"), timeout=PATIENCE)
            for name in names
        }
        command, folder = [sys.executable, "-c", WORKER], os.path.dirname(__file__)
        worker = motet.worker_process(motet.Props.of_type("Provider"), command, directory=folder, max_in_flight=4)
        system.serve(worker, limit=4, name="providers")
        results = {name: (await outcome_of(name))[1] for name in names}
        assert isinstance(results.pop("bad"), motet.Failure)
        assert results == {name: ids[name] for name in "abc"}
