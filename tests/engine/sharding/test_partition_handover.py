"""Singletons and partitions that move while their actors handle messages, in simulated time."""

import asyncio
import logging

import pytest

import motet
from motet.testkit import TestKit

SETTINGS = {"log.level": "off", "cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}


@motet.message("test.handover.Work")
class Work:
    key: str
    number: int = 0
    seconds: float = 0


@motet.message("test.Loaded")
class Loaded:
    pass


class Entities:
    """Sends each Work to the entity of its key."""

    def __init__(self, system):
        self.system = system

    def tell(self, work):
        return self.system.entity("workers", work.key).tell(work)

    def ask(self, work, timeout=5.0):
        return self.system.entity("workers", work.key).ask(work, timeout)


def per_key(behavior, *args, partitions=10, **options):
    """Returns the arguments of host()."""
    return {"actor": motet.entities(motet.Props(behavior, *args), partitions=partitions), **options}


async def start(described, settings=SETTINGS):
    system = motet.System(settings)
    if isinstance(described, dict):
        system.host("workers", **described)
    ref = Entities(system) if isinstance(described, dict) else system.spawn(described, "workers")
    await system.cluster.wait_up(60)
    return system, ref


class Recorder:
    """Records the work of all workers of a test, on all nodes."""

    def __init__(self):
        self.at_work = set()
        self.twice = set()
        self.cancelled = []
        self.done = {}

    async def work(self, context, work):
        if work.key in self.at_work:
            self.twice.add(work.key)
        self.at_work.add(work.key)
        try:
            await asyncio.sleep(work.seconds)
            self.done.setdefault(work.key, []).append(work.number)
        except asyncio.CancelledError:
            self.cancelled.append(work.key)
            raise
        finally:
            self.at_work.discard(work.key)


@pytest.mark.parametrize("seconds, finished", [(7, True), (60, False)])
def test_next_actor_waits_for_handlers_that_outlast_the_close(seconds, finished):
    record = Recorder()

    async def story():
        first, workers = await start(per_key(record.work))
        second, _ = await start(per_key(record.work))
        await asyncio.sleep(10)
        keys = [str(key) for key in range(40)]
        for key in keys:
            workers.tell(Work(key, 1, seconds))
        await asyncio.sleep(0.5)
        leaving = asyncio.create_task(second.close(10))
        await asyncio.sleep(0.5)
        for key in keys:
            workers.tell(Work(key, 2))
        await asyncio.wait([leaving])
        leaving.exception()  # it may report that handlers were cancelled
        await asyncio.sleep(100)
        await first.close()
        return keys

    keys = TestKit(1).run(story())
    assert not record.twice
    assert {key: numbers for key, numbers in record.done.items() if numbers[-1:] != [2]} == {}
    assert record.done.keys() == set(keys)
    assert bool(record.cancelled) is not finished


def test_handler_is_cancelled_when_its_node_may_no_longer_act():
    record = Recorder()

    async def story():
        system, one = await start(motet.singleton(record.work), {**SETTINGS, "shutdown.when-downed": "off"})
        one.tell(Work("a", 1, 60))
        await asyncio.sleep(5)
        system.cluster.down(system.address)
        await asyncio.sleep(8)
        cancelled = list(record.cancelled)
        await system.close()
        return cancelled

    assert TestKit(1).run(story()) == ["a"]


def test_hanging_actor_holds_up_its_own_key_only(caplog):
    async def work(context, work):
        if work.seconds:
            await asyncio.sleep(work.seconds)
        context.reply(work)

    async def answers(workers, key):
        try:
            await workers.ask(Work(key), timeout=10)
            return True
        except motet.TimeoutError:
            return False

    async def story():
        log = {**SETTINGS, "log.level": "warning"}
        system = motet.System(log, log=logging.getLogger("test.hanging"))
        system.host("workers", **per_key(work))
        workers = Entities(system)
        await system.cluster.wait_up(60)
        await start(per_key(work))
        await asyncio.sleep(10)
        keys = [str(key) for key in range(60)]
        for key in keys:
            await workers.ask(Work(key), timeout=20)
        for key in keys[:5]:
            workers.tell(Work(key, 0, 1000))
        await asyncio.sleep(1)
        await start(per_key(work))
        await asyncio.sleep(10)
        heard = await asyncio.gather(*(answers(workers, key) for key in keys))
        silent = [key for key, has_answered in zip(keys, heard, strict=True) if not has_answered]
        await asyncio.sleep(1200)
        return silent, [key for key in keys if not await answers(workers, key)]

    silent, in_the_end = TestKit(1).run(story())
    assert set(silent) == {"0", "1", "2", "3", "4"}
    assert "must stop, because its partition leaves this node, but still runs" in caplog.text
    assert in_the_end == []


def test_singleton_without_retries_left_is_reported_by_all_nodes():
    class One(motet.Actor):
        def __init__(self):
            raise OSError("the database is not there")

        def receive(self, context, message):
            raise AssertionError

    async def story():
        props = motet.singleton(motet.Props(One).supervised(max_retries=2))
        ones = [(await start(props))[1] for _ in range(3)]
        await asyncio.sleep(10)
        begin = asyncio.get_running_loop().time()
        for one in ones:
            with pytest.raises(motet.Error) as error:
                await one.ask(Work("a"), timeout=30)
            assert error.value.code is motet.Code.STOPPED
        assert asyncio.get_running_loop().time() - begin < 1

    TestKit(1).run(story())


def test_busy_actor_is_not_idle():
    handled, stopped = [], []

    class Sleeper(motet.Actor):
        def pre_start(self, context):
            if context.self.name == "timer":
                context.periodic_timer("tick", 0.5, 0.5, Work("timer", -1))

        async def receive(self, context, work):
            handled.append((work.key, context.self))
            await asyncio.sleep(work.seconds)

        def post_stop(self, context):
            stopped.append(context.self.name)

    async def story():
        _, sleepers = await start(per_key(Sleeper, passivate_after=2))
        for key, seconds in ("reference", 0), ("timer", 0), ("handler", 9), ("idle", 0):
            sleepers.tell(Work(key, 0, seconds))
        await asyncio.sleep(0.1)
        actors = dict(handled)
        for _ in range(16):
            assert actors["reference"].tell(Work("reference")) is motet.Code.OK
            await asyncio.sleep(0.5)
        return sorted(stopped)

    assert TestKit(1).run(story()) == ["idle", "timer"]


def test_actor_knows_its_key():
    async def story():
        _, workers = await start(per_key(lambda context, work: context.reply(Work(context.self.name))))
        for key in "north & south", "д" * 42, "100%", "a/b#1":
            assert (await workers.ask(Work(key), timeout=20)).key == key

    TestKit(1).run(story())


def order(number):
    """A message that the engine cannot read."""
    return motet.Message("envelope.Order+json", {"number": number})


def test_only_a_broadcast_reaches_several_entities():
    handled = []

    def customer(context, message):
        handled.append((context.self.name, message))
        context.reply(Loaded())

    async def story():
        system, _ = await start(per_key(customer, partitions=1))
        host = system.ref("/user/workers")

        async def receivers(target, message):
            handled.clear()
            await target.ask(message, 60)
            await asyncio.sleep(1)
            return sorted(name for name, _ in handled)

        assert await receivers(system.entity("workers", "ada"), order(1)) == ["ada"]
        assert handled[0][1].type_name == "envelope.Order+json"
        assert await receivers(system.entity("workers", 7), order(1)) == ["7"]
        assert await receivers(system.entity("workers", "bob"), Work("ada")) == ["bob"]
        assert await receivers(host, motet.router.Broadcast(Work("cy"))) == ["7", "ada", "bob"]
        for target in host, await system.resolve("/user/workers/$proxy-0/instance"):
            with pytest.raises(motet.InvalidError, match="it names no entity"):
                await target.ask(Work("ada"), 60)

    TestKit(1).run(story())


class Hoarder(motet.Actor):
    """Stashes all messages, or replies to them with its key."""

    def __init__(self, stashes, handled):
        self.stashes = stashes()
        self.handled = handled

    def receive(self, context, message):
        if self.stashes:
            context.stash()
        else:
            self.handled.setdefault(context.self.name, []).append(message.value["number"])
            context.reply(Work(context.self.name))


@pytest.mark.parametrize("moves", ["host", "member", None])
def test_stashed_messages_reach_the_next_entity(moves):
    """moves: what the sender is, if the entities move. Otherwise they are passivated."""
    handled = {}
    keys = {
        "ada": "ada",
        "a/b %41": "a/b %41",
        b"\xff\x00": "%FF%00",
        **{number: str(number) for number in range(-2, 20)},
    }

    async def story():
        stashes = [True]
        described = per_key(Hoarder, lambda: stashes[0], handled, passivate_after=0 if moves else 4)
        first = host = sender = (await start(described))[0]
        if moves:
            host, _ = await start({**described, "weight": 0})
            sender = host if moves == "host" else motet.System(SETTINGS)
            await asyncio.sleep(10)
        asks = [asyncio.ensure_future(sender.entity("workers", key).ask(order(0), 60)) for key in keys]
        await asyncio.sleep(1)
        host.ref("/user/workers").tell(motet.router.Broadcast(order(1)))
        await asyncio.sleep(1)
        assert handled == {}
        stashes[0] = False
        closing = asyncio.ensure_future(first.close(30) if moves else asyncio.sleep(0))
        for number in range(2, 12):
            for key in keys:
                sender.entity("workers", key).tell(order(number))
            await asyncio.sleep(0.3)
        await closing
        assert [reply.key for reply in await asyncio.gather(*asks)] == list(keys.values())
        await asyncio.sleep(20)

    TestKit(1).run(story())
    assert handled == {name: list(range(12)) for name in keys.values()}
