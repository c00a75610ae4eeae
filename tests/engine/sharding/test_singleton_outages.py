"""Singletons and keys that cannot run for a while: how they recover, and what the node says. All in simulated time."""

import asyncio
import itertools

import pytest

import motet
from motet import Code
from motet.testkit import TestKit, await_until

MEMBER = {"log.level": "off", "cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}


@motet.message("outages.Job")
class Job:
    key: str = "a"
    word: str = ""


class Database:
    def __init__(self):
        self.is_away = False
        self.starts = []

    def connect(self):
        self.starts.append(asyncio.get_running_loop().time())
        self.use()

    def use(self):
        if self.is_away:
            raise ConnectionError("the database is away")


class Reader(motet.Actor):
    def __init__(self, database):
        self.database = database

    def pre_start(self, context):
        self.database.connect()

    def receive(self, context, job):
        self.database.use()
        if job.word == "fail":
            raise RuntimeError("as told")
        if job.word == "stop":
            context.stop()
        context.reply(Job(job.key, context.system.address))


class Meter(motet.Entity, name="meters", partitions=8):
    count: int = 0

    async def add(self) -> int:
        self.count += 1
        return self.count


def echo(context, job):
    context.reply(job)


async def member(**settings):
    system = motet.System({**MEMBER, **settings})
    await system.cluster.wait_up(60)
    return system


def is_down(system):
    return any("motet_problem_info{" in line and "the singleton" in line for line in system.metrics().splitlines())


def is_ready(system):
    return 'motet_problems{kind="unready"} 0' in system.metrics()


@pytest.mark.parametrize("directive", [motet.Directive.RESTART, motet.Directive.RESUME])
def test_singleton_that_cannot_start_tries_again_and_is_a_problem_meanwhile(directive):
    async def story():
        system, database = await member(), Database()
        database.is_away = True
        props = motet.Props(Reader, database).supervised(directive=directive)
        reader = system.spawn(motet.singleton(props), "reader")
        waiting = asyncio.ensure_future(reader.ask(Job(), timeout=600))
        await await_until(lambda: is_down(system), within=30)
        for _ in range(60):
            await asyncio.sleep(1)
            assert is_down(system) and is_ready(system)
        with pytest.raises(motet.Error, match="has failed and starts again.*the database is away"):
            await reader.ask(Job())
        pauses = [later - earlier for earlier, later in itertools.pairwise(database.starts)]
        assert pauses[:9] == pytest.approx([0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 10, 10], abs=0.05)

        database.is_away = False
        assert (await waiting).word == system.address
        await await_until(lambda: not is_down(system), within=10)
        await system.close()

    TestKit().run(story())


def test_singleton_pauses_after_a_failed_restart_but_not_after_a_failed_message():
    async def story():
        system, database = await member(), Database()
        reader = system.spawn(motet.singleton(motet.Props(Reader, database)), "reader")
        await reader.ask(Job())
        for _ in range(20):
            with pytest.raises(motet.Error, match="as told"):
                await reader.ask(Job(word="fail"), timeout=0.05)
        assert not is_down(system)

        database.is_away = True
        reader.tell(Job())
        await await_until(lambda: is_down(system), within=30)
        database.is_away = False
        await reader.ask(Job(), timeout=15)
        await system.close()

    TestKit().run(story())


def test_singleton_that_cannot_start_moves_with_its_messages_and_leaves_no_problem():
    async def story():
        first, second, broken = await member(), await member(), Database()
        broken.is_away = True
        reader = second.spawn(motet.singleton(motet.Props(Reader, broken)), "reader")
        waiting = asyncio.ensure_future(reader.ask(Job(), timeout=600))
        await await_until(lambda: is_down(second), within=30)
        first.spawn(motet.singleton(motet.Props(Reader, Database())), "reader")
        assert (await waiting).word == first.address
        await await_until(lambda: not is_down(second), within=3)
        await asyncio.gather(first.close(), second.close())

    TestKit().run(story())


@pytest.mark.parametrize("word", ["fail", "stop"])
def test_stopped_singleton_is_a_problem_only_after_a_failure_and_until_its_next_spawn(word):
    async def story():
        system = await member()
        props = motet.singleton(motet.Props(Reader, Database()).supervised(directive=motet.Directive.STOP))
        system.spawn(props, "reader").tell(Job(word=word))
        await asyncio.sleep(3600)
        assert is_down(system) == (word == "fail") and is_ready(system)
        await system.spawn(props, "reader").ask(Job())
        await await_until(lambda: not is_down(system), within=3)
        await system.close()

    TestKit().run(story())


@pytest.mark.parametrize(
    ("props", "cause"),
    [
        (motet.singleton(echo, role="gpu"), 'no member that is up has the role "gpu"'),
        (motet.singleton(None), "the singleton does not run: no member that is up has spawned /user/jobs"),
        (motet.partitions(echo, 20, key="key", role="gpu"), 'no member that is up has the role "gpu"'),
        (motet.partitions(None, 20, key="key"), "its partition does not run: no member that is up has spawned"),
    ],
)
def test_ask_that_no_member_can_answer_names_the_cause(props, cause):
    async def story():
        system = await member()
        with pytest.raises(motet.Error, match=cause):
            await system.spawn(props, "jobs").ask(Job())
        await system.close()

    TestKit().run(story())


def test_ask_to_entities_names_the_missing_role_on_every_member():
    async def story():
        systems = [await member(), await member()]
        systems[0].host("jobs", motet.entities(echo, role="gpu"))
        for system in systems:
            with pytest.raises(motet.Error, match='no member that is up has the role "gpu"'):
                await system.entity("jobs", "a").ask(Job())
        await asyncio.gather(*(system.close() for system in systems))

    TestKit().run(story())


def test_node_that_waits_for_members_with_a_role_names_it():
    async def story():
        system = motet.System({**MEMBER, "cluster.role.gpu.min-members": 2})
        with pytest.raises(motet.Error, match='0 of the 2 members with the role "gpu"'):
            await system.spawn(motet.singleton(echo), "jobs").ask(Job(), timeout=10)
        await system.close()

    TestKit().run(story())


def by_key(count=5, **options):
    return motet.partitions(echo, count, **{"key": "key", **options})


@pytest.mark.parametrize(
    ("older", "newer", "difference"),
    [
        (by_key(), by_key(6), "partitions is 6 here, but 5"),
        (by_key(key="word"), by_key(), 'partitions.key is "key" here, but "word"'),
        (by_key(role="gpu"), by_key(), 'partitions.role is not set here, but "gpu"'),
        (by_key(), by_key(strategy="stable"), 'partitions.strategy is "stable" here, but "balanced"'),
        (motet.singleton(echo), motet.singleton(echo, role="gpu"), 'singleton.role is "gpu" here, but not set'),
        (motet.singleton(echo), by_key(), "it has the property partitions here, but singleton"),
    ],
)
def test_first_error_of_a_node_names_the_one_setting_that_differs(older, newer, difference):
    async def story():
        first = await member()
        first.spawn(older, "jobs")
        second = motet.System(MEMBER)
        with pytest.raises(motet.Error) as error:
            await second.spawn(newer, "jobs").ask(Job(), timeout=30)
        assert error.value.code is Code.INCOMPATIBLE
        assert f"/user/jobs: {difference} on {first.address}, which is older" in error.value.message
        await asyncio.gather(first.close(), second.close())

    TestKit().run(story())


@pytest.mark.parametrize("is_next_host_lost", [False, True])
def test_durable_keys_are_served_while_a_crash_blocks_their_move(is_next_host_lost):
    async def story(kit):
        old, new, *others = [await member(**{"store.url": "sqlite:meters.db"}) for _ in range(5)]
        old.host(Meter)
        caller, counts = others[0], itertools.count(1)

        async def add_to_all(timeout):
            calls = asyncio.gather(*(caller.entity(Meter, key).add() for key in range(20)))
            assert await asyncio.wait_for(calls, timeout) == [next(counts)] * 20

        await add_to_all(30)
        kit.crash(5)
        new.host(Meter)
        if is_next_host_lost:
            await asyncio.sleep(1)
            kit.crash(2)
        for _ in range(60):
            await add_to_all(8)
            await asyncio.sleep(0.5)
        await asyncio.gather(*(system.close() for system in [old, *others[:2], *([] if is_next_host_lost else [new])]))

    kit = TestKit()
    kit.run(story(kit))


def test_messages_wait_again_if_the_actor_of_a_blocked_move_stops_itself():
    async def story(kit):
        new, old, caller, _ = [await member() for _ in range(4)]
        props = motet.singleton(motet.Props(Reader, Database()))
        old.spawn(props, "reader")
        reader = caller.spawn(motet.singleton(None), "reader")
        assert (await reader.ask(Job())).word == old.address
        kit.crash(4)
        new.spawn(props, "reader")
        await asyncio.sleep(2)
        assert (await reader.ask(Job(word="stop"), timeout=30)).word == old.address
        await asyncio.sleep(1)
        assert (await reader.ask(Job(), timeout=30)).word == new.address
        await asyncio.gather(new.close(), old.close(), caller.close())

    kit = TestKit()
    kit.run(story(kit))


class Numbers(motet.Entity, name="outages-numbers"):
    last: int = 0

    async def take(self) -> int:
        self.last += 1
        return self.last


async def spawn_below(system: motet.System, parent: str, props: motet.Props) -> object:
    """Returns the reference of the child "invoices", or the error of its spawn."""
    results = []

    class Parent(motet.Actor):
        def pre_start(self, context: motet.Context) -> None:
            try:
                results.append(context.spawn(props, "invoices"))
            except motet.Error as error:
                results.append(error)

    system.spawn(Parent, parent)
    return (await await_until(lambda: results, 60))[0]


def test_a_durable_singleton_runs_only_under_the_path_of_its_state():
    settings = {"log.level": "off", "cluster.url": "sqlite:numbers.db"}
    nested = motet.singleton(Numbers, path="/user/shop/invoices")

    async def story():
        for number in 1, 2:
            async with motet.System(settings) as system:
                refusal = await spawn_below(system, "billing", motet.singleton(Numbers))
                assert refusal.code is Code.BAD_VALUE
                assert "under /user/invoices, and would begin anew as /user/billing/invoices" in str(refusal)
                assert "under /user/shop/invoices" in str(await spawn_below(system, "store", nested))
                with pytest.raises(motet.Error, match="would begin anew as /user/invoices"):
                    system.spawn(nested, "invoices")
                assert await system.spawn(motet.singleton(Numbers), "invoices").take() == number
                assert await (await spawn_below(system, "shop", nested)).take() == number

    TestKit(1).run(story())
