"""What is not a failure, and what a failure frees."""

import asyncio
import gc
import logging
import weakref

import pytest
from conftest import LOCAL, PATIENCE, script
from model import Job, Number

import motet
from motet.testkit import TestKit, await_until


async def in_a_group(*works):
    async with asyncio.TaskGroup() as group:
        for work in works:
            group.create_task(work)


async def wrapped(work):
    try:
        await work
    except motet.Error as error:
        raise RuntimeError("the model has not answered") from error


async def cancels_a_task(work):
    other = asyncio.ensure_future(asyncio.Event().wait())
    asyncio.ensure_future(work).add_done_callback(lambda done: other.cancel(str(done.exception())))
    await other


async def breaks_when_canceled():
    try:
        await asyncio.Event().wait()
    finally:
        raise KeyError("a real fault")


@pytest.mark.parametrize(
    ("wait", "restarts"),
    [
        (lambda ask: in_a_group(ask(), ask()), 0),
        (lambda ask: in_a_group(in_a_group(ask()), wrapped(ask())), 0),
        (lambda ask: wrapped(ask()), 0),
        (lambda ask: cancels_a_task(ask()), 0),
        (lambda ask: in_a_group(ask(), breaks_when_canceled()), 2),
    ],
    ids=["group", "nested groups", "cause", "canceled task", "group with a fault"],
)
def test_a_handler_whose_caller_has_given_up_fails_only_by_another_error(wait, restarts):
    reasons = []

    async def story():
        async with motet.System(LOCAL) as system:
            silent = system.spawn(lambda context, job: None)

            class Ensemble(motet.Actor):
                def post_restart(self, context, reason):
                    reasons.append(reason)

                async def receive(self, context, job):
                    if job.number:
                        await wait(lambda: silent.ask(job, PATIENCE))
                    return job

            ref = system.spawn(Ensemble)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(ref.ask(Job("", 1), PATIENCE), 1)
            with pytest.raises(motet.Error):
                await ref.ask(Job("", 1), 1)
            await ref.ask(Job(""), PATIENCE)

    TestKit().run(story())
    assert len(reasons) == restarts


async def test_a_producer_whose_task_group_fails_ends_its_stream(system):
    async def fail():
        raise KeyError("no such word")

    async def produce(context, job):
        yield Number(1)
        await in_a_group(fail())

    with pytest.raises(motet.FailedError, match="ExceptionGroup"):
        async for _ in system.spawn(produce).stream(Job(""), PATIENCE):
            pass


class Weights:
    pass


class Heavy(motet.Actor):
    """Notes how many weights are in memory after each load. Job.method says how its handler fails."""

    def __init__(self, living, counts):
        self.weights, self.living = Weights(), living
        living.add(self.weights)
        counts.append(len(living))

    def receive(self, context, job):
        return getattr(self, job.method)()

    def count(self):
        return Number(len(self.living))

    def plain(self):
        activations = Weights()
        self.living.add(activations)
        raise MemoryError

    async def later(self):
        await asyncio.sleep(0)
        self.plain()

    def cycle(self):
        self.callback = self.plain
        self.plain()

    async def stream(self):
        yield Number(0)
        await asyncio.Event().wait()


@pytest.fixture
def no_collector():
    gc.disable()
    yield
    gc.enable()


@pytest.mark.parametrize("mailbox", ["", "fail-sender"], ids=["direct", "engine"])
@pytest.mark.parametrize("method", ["plain", "later", "cycle"])
def test_a_restart_frees_the_failed_instance_first(no_collector, monkeypatch, method, mailbox):
    monkeypatch.setattr("motet._actors.release._paid_at", float("-inf"))  # other tests have had their share
    counts, logger = [], logging.Logger("without handlers that keep records")
    logger.addHandler(logging.NullHandler())

    async def main():
        async with motet.System({**LOCAL, "log.level": "error"}, log=logger) as system:
            props = motet.Props(Heavy, weakref.WeakSet(), counts)
            ref = system.spawn(props.with_setting("mailbox.overflow", mailbox) if mailbox else props)
            stream = ref.stream(Job("stream"), PATIENCE)
            await anext(stream)
            for _ in range(2):  # with a producer, and without
                with pytest.raises(motet.FailedError):
                    await ref.ask(Job(method), PATIENCE)
            await ref.ask(Job("count"), PATIENCE)

    asyncio.run(main())
    assert counts == [1, 1, 1]


@pytest.mark.parametrize("method", ["plain", "later"])
async def test_an_actor_that_resumes_has_freed_the_variables_of_its_handler(no_collector, system, method):
    props = motet.Props(Heavy, weakref.WeakSet(), []).supervised(directive=motet.Directive.RESUME)
    ref = system.spawn(props.with_setting("mailbox.overflow", "fail-sender"))  # as in a worker, through the engine
    with pytest.raises(motet.FailedError):
        await ref.ask(Job(method), PATIENCE)
    assert await ref.ask(Job("count"), PATIENCE) == Number(1)


@pytest.mark.parametrize("thread", [True, False])
def test_a_system_refuses_the_threads_of_gevent_and_names_the_cure(thread):
    result = script(f"""
from gevent import monkey
monkey.patch_all(ssl=False, thread={thread})
try:
    motet.System(LOCAL)
except RuntimeError as error:
    print(error)
""")
    assert "gevent.monkey.patch_all(thread=False, queue=False)" in result.stdout and "gthread" in result.stdout


def test_a_system_works_under_gevent_with_real_threads():
    result = script("""
import gevent.monkey
gevent.monkey.patch_all(thread=False, queue=False, ssl=False)
from model import *
with motet.System(LOCAL) as system:
    ref = system.spawn(Model)
    callers = [gevent.spawn(system.run, ref.ask(Job("work", number), PATIENCE)) for number in range(3)]
    print(*(caller.get().value for caller in callers))
""")
    assert (result.stdout, result.stderr) == ("0.0 1.0 2.0\n", "")


@motet.message("failures.Word")
class Word:
    word: str


@pytest.mark.parametrize("waits", [False, True])
def test_failed_instance_is_freed_before_the_pause(waits):
    alive = weakref.WeakSet()

    class Large(motet.Actor):
        def pre_start(self, context):
            alive.add(self)
            self.cycle = self

        def receive(self, context, message):
            raise RuntimeError("as told")

        def post_stop(self, context):
            return asyncio.sleep(1) if waits else None

    async def story():
        async with motet.System(LOCAL) as system:
            actor = system.spawn(motet.Props(Large).with_backoff(12 * 3600))
            await await_until(lambda: alive)
            actor.tell(Word("fail"))
            await await_until(lambda: not alive)

    TestKit().run(story())


@pytest.mark.parametrize(("message", "name"), [(Word("due"), "failures.Word"), ("due", "str")])
def test_pre_restart_names_the_message_of_a_timer(message, name):
    reasons = []

    class Clock(motet.Actor):
        def pre_start(self, context):
            context.timer("once", 1, message)

        def pre_restart(self, context, reason):
            reasons.append(reason)

        def post_restart(self, context, reason): ...

        def receive(self, context, message):
            raise RuntimeError("as told")

    async def story():
        async with motet.System(LOCAL) as system:
            system.spawn(Clock)
            [reason] = await await_until(lambda: reasons)
            assert reason.type == name
            assert (b"due" in reason.message) == (name != "str")

    TestKit().run(story())
