"""A close lets actors handle their waiting messages, or says that it has lost some. In simulated time."""

import asyncio

import pytest

import motet
from motet import Code, routing
from motet.testkit import TestKit

QUIET = {"log.level": "off"}
MEMBER = {**QUIET, "cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}
GRACE = 30


@motet.message("drain.Job")
class Job:
    number: int = 0


def worker(done, seconds=0.0):
    async def work(context, job):
        await asyncio.sleep(seconds)
        done.append(job.number)

    return work


def stage(target, seconds=0.0):
    async def pass_on(context, job):
        await asyncio.sleep(seconds)
        target.tell(job)

    return pass_on


def send(target, count):
    for number in range(count):
        assert target.tell(Job(number)) is Code.OK


async def timed_close(system):
    begin = asyncio.get_running_loop().time()
    await system.close()
    await system.wait_closed()
    return asyncio.get_running_loop().time() - begin


async def members(count):
    systems = [motet.System(MEMBER) for _ in range(count)]
    for system in systems:
        await system.cluster.wait_up(60)
    await asyncio.sleep(5)
    return systems


def spawn_child(system, work):
    children = []

    def parent(context, job):
        children[:] = children or [context.spawn(work)]
        context.forward(children[0])

    return system.spawn(parent)


def spawn_group(system, work):
    system.spawn(work, "worker")
    return system.spawn(motet.group(routing.RoundRobin(), ["/user/worker"]))


KINDS = {
    "plain": lambda system, work: system.spawn(work),
    "child": spawn_child,
    "pool": lambda system, work: system.spawn(motet.pool(work, routing.RoundRobin(), 1)),
    "balancing": lambda system, work: system.spawn(motet.pool(work, routing.Balancing(), 1)),
    "group": spawn_group,
}


@pytest.mark.parametrize("kind", KINDS)
def test_a_backlog_gets_the_grace_period(kind):
    async def story():
        system, done = motet.System(QUIET), []
        send(KINDS[kind](system, worker(done, 0.1)), 280)
        await timed_close(system)
        assert done == list(range(280))

    TestKit().run(story())


@pytest.mark.parametrize("kind", KINDS)
def test_a_backlog_that_outlasts_the_close_fails_it_and_the_wait(kind):
    async def story():
        system, done = motet.System(QUIET), []
        send(KINDS[kind](system, worker(done, 0.1)), 1000)
        with pytest.raises(motet.TimeoutError):
            await system.close()
        assert 10 * GRACE <= len(done) < 1000
        with pytest.raises(motet.Error, match="raise actor.grace-period") as error:
            await system.wait_closed()
        assert error.value.code is Code.STOPPED

    TestKit().run(story())


@pytest.mark.parametrize(("stages", "jobs", "seconds"), [(50, 1, 0.5), (50, 100, 0.01), (12, 100, 0.1), (3, 20, 1)])
@pytest.mark.parametrize("is_restless", [False, True])
def test_a_pipeline_runs_empty(stages, jobs, seconds, is_restless):
    async def story():
        system, done = motet.System(QUIET), []
        first = system.spawn(worker(done))
        for _ in range(stages):
            first = system.spawn(stage(first, seconds))
        if is_restless:
            system.spawn(TellsItself(0.01).props).tell(Job())
        send(first, jobs)
        await timed_close(system)
        assert done == list(range(jobs))

    TestKit().run(story())


class TellsItself:
    def __init__(self, seconds):
        async def again(context, job):
            await asyncio.sleep(seconds)
            context.self.tell(job)

        self.props = again


class HasTimer:
    def __init__(self, seconds):
        async def tick(context, job):
            if job.number == 0:
                context.fixed_rate_timer("tick", 0, seconds / 2, Job(1))
            await asyncio.sleep(seconds)

        self.props = tick


class SpawnsForEver:
    def __init__(self, seconds):
        async def once(context, job):
            await asyncio.sleep(seconds)
            context.stop()

        async def again(context, job):
            context.spawn(once).tell(job)
            await asyncio.sleep(seconds)
            context.self.tell(job)

        self.props = again


@pytest.mark.parametrize("kind", [TellsItself, HasTimer, SpawnsForEver])
@pytest.mark.parametrize("seconds", [0.001, 0.1, 1, 3])
@pytest.mark.parametrize("is_member", [False, True])
def test_an_actor_that_never_runs_dry_neither_fails_a_close_nor_takes_its_grace_period(kind, seconds, is_member):
    async def story():
        system = (await members(1))[0] if is_member else motet.System(QUIET)
        system.spawn(kind(seconds).props).tell(Job())
        await asyncio.sleep(2.5 * seconds)
        assert await timed_close(system) < min(GRACE, 2 + 30 * seconds)

    TestKit().run(story())


def test_two_actors_that_answer_each_other_for_ever_do_not_fail_a_close():
    async def answer(context, job):
        await asyncio.sleep(0.01)
        context.reply(job)

    async def story():
        system = motet.System(QUIET)
        other = system.spawn(answer)

        async def begin(context, job):
            await asyncio.sleep(0.01)
            other.tell(job)

        system.spawn(begin).tell(Job())
        assert await timed_close(system) < 2

    TestKit().run(story())


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_backlog_reaches_the_entities_that_it_is_sent_on_to(nodes):
    async def story():
        systems, done = await members(nodes), []
        for system in systems:
            system.host("sinks", motet.entities(worker(done)))
        await asyncio.sleep(5)

        async def pass_on(context, job):
            await asyncio.sleep(0.1)
            context.system.entity("sinks", job.number % 7).tell(job)

        send(systems[-1].spawn(pass_on), 250)
        for system in reversed(systems):
            await timed_close(system)
        assert sorted(done) == list(range(250))

    TestKit().run(story())


@pytest.mark.parametrize("kind", ["entity", "singleton"])
@pytest.mark.parametrize("jobs", [250, 1000])
def test_the_last_host_handles_a_backlog_or_reports_it(kind, jobs):
    async def story():
        (system,), done = await members(1), []
        if kind == "entity":
            system.host("sinks", motet.entities(worker(done, 0.1)))
            target = system.entity("sinks", "a")
        else:
            target = system.spawn(motet.singleton(worker(done, 0.1)), "sink")
        await asyncio.sleep(5)
        send(target, jobs)
        if jobs == 250:
            await timed_close(system)
            assert done == list(range(jobs))
        else:
            with pytest.raises(motet.TimeoutError, match="lost"):
                await system.close()

    TestKit().run(story())


@pytest.mark.parametrize("filling", [0, 2000])
def test_a_handler_that_the_close_interrupts_counts_as_a_loss(filling):
    async def story():
        (system,), done = await members(1), []
        system.host("sinks", motet.entities(worker(done, 3600)))
        await asyncio.sleep(5)
        system.entity("sinks", "a").tell(motet.Message("drain.Other", bytes(filling)) if filling else Job())
        await asyncio.sleep(1)
        with pytest.raises(motet.TimeoutError, match="lost 1 message"):
            await system.close()

    TestKit().run(story())


def test_a_rolling_restart_behind_a_cluster_router_loses_no_job():
    async def story():
        systems, done = await members(2), []
        for system in systems:
            system.spawn(worker(done, 0.1), "worker")
        router = systems[0].spawn(motet.group(routing.RoundRobin(), ["/user/worker"]).across_cluster())
        await asyncio.sleep(5)
        send(router, 500)
        await asyncio.sleep(0.1)
        for system in reversed(systems):
            await timed_close(system)
        assert sorted(done) == list(range(500))

    TestKit().run(story())


def test_an_ask_that_has_timed_out_does_not_fail_the_close():
    async def story(kit):
        here, there = motet.System(QUIET), motet.System(QUIET)
        there.spawn(worker([]), "sink")
        sink = await here.resolve(f"{there.address}/user/sink")
        kit.partition([1])
        with pytest.raises(TimeoutError):
            await sink.ask(motet.Message("test.Question"), 1)
        await here.close()

    kit = TestKit()
    kit.run(story(kit))


@pytest.mark.parametrize("is_cut_off", [False, True])
def test_messages_for_another_node_arrive_or_fail_the_close(is_cut_off):
    async def story(kit):
        here, there, done = motet.System(QUIET), motet.System(QUIET), []
        there.spawn(worker(done), "sink")
        sink = await here.resolve(f"{there.address}/user/sink")
        send(here.spawn(stage(sink, 0.1)), 200)
        if is_cut_off:
            await asyncio.sleep(19)
            kit.partition([1])
            with pytest.raises(motet.Error, match="/user/sink.*: that node has not acknowledged") as error:
                await here.close()
            assert error.value.code is Code.UNREACHABLE
        else:
            await timed_close(here)
            await timed_close(there)
            assert done == list(range(200))

    kit = TestKit()
    kit.run(story(kit))


def test_messages_behind_the_pause_of_a_restart_fail_the_close():
    def fail(context, job):
        raise ValueError("as told")

    async def story():
        system = motet.System(QUIET)
        send(system.spawn(motet.Props(fail).with_backoff(3600), "fragile"), 3)
        await asyncio.sleep(1)
        with pytest.raises(motet.TimeoutError, match="lost 2 messages, the first one to .*/user/fragile"):
            await system.close()

    TestKit().run(story())


def test_a_stash_does_not_fail_a_close():
    async def story():
        system = motet.System(QUIET)
        send(system.spawn(lambda context, job: context.stash()), 3)
        assert await timed_close(system) < 1

    TestKit().run(story())


@pytest.mark.parametrize("kind", ["entity", "singleton"])
def test_messages_that_have_found_no_host_fail_the_close(kind):
    async def story():
        (system,) = await members(1)
        send(system.entity("nowhere", "a") if kind == "entity" else system.spawn(motet.singleton(None), "nowhere"), 3)
        await asyncio.sleep(1)
        with pytest.raises(motet.Error, match="lost 3 messages.*nowhere.*no node was hosting it") as error:
            await system.close()
        assert error.value.code is Code.UNREACHABLE

    TestKit(1).run(story())
