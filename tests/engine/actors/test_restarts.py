"""Restarts that need handlers which wait, or several nodes. All in simulated time."""

import asyncio

import pytest
from conftest import LOCAL

import motet
from motet import Code
from motet.testkit import Probe, TestKit, await_until

#: Longer than a story may take, so a story fails if it waits for this.
ENDLESS = 12 * 3600
MEMBER = {"log.level": "off", "cluster.url": "sqlite:restarts.db", "actor.grace-period": "1h"}


@motet.message("restarts.Word")
class Word:
    word: str


class Fragile(motet.Actor):
    def __init__(self, notes):
        self.notes = notes

    def post_stop(self, context):
        self.notes.append("end")

    def receive(self, context, message):
        if message.word == "fail":
            raise RuntimeError("as told")
        context.reply(Word(context.system.address))


class Counter(motet.Entity, name="counters", partitions=1):
    count: int = 0

    async def add(self) -> int:
        self.count += 1
        return self.count

    async def fail(self) -> None:
        self.count += 100
        raise RuntimeError("as told")


def counters(pause):
    return motet.Props(Counter).with_backoff(pause)


async def member(**settings):
    system = motet.System({**MEMBER, **settings})
    await system.cluster.wait_up()
    return system


@pytest.mark.parametrize("ending", ["fail", "stop"])
@pytest.mark.parametrize("question", ["queued", "unanswered"])
def test_ask_of_a_child_fails_while_its_parent_waits_for_that_child(ending, question):
    codes, handled = [], []

    async def child(context, message):
        if question == "queued":
            context.parent.tell(Word(ending))
        try:
            await context.parent.ask(Word(question), ENDLESS)
        except motet.Error as error:
            codes.append(error.code)

    def parent(context, message):
        handled.append(message.word)
        if message.word == "begin":
            context.spawn(child).tell(message)
        elif message.word == "unanswered":
            context.self.tell(Word(ending))
        elif message.word == "fail":
            raise RuntimeError("as told")
        elif message.word == "stop":
            context.stop()
        else:
            context.reply(message)

    async def story():
        async with motet.System(LOCAL) as system:
            actor = system.spawn(parent)
            actor.tell(Word("begin"))
            await await_until(lambda: codes)
            assert codes == [Code.INVALID_STATE]
            if ending == "fail":
                assert await actor.ask(Word("again")) == Word("again")
            assert "queued" not in handled

    TestKit().run(story())


def test_ask_of_a_child_waits_for_a_parent_that_is_only_slow():
    async def child(context, message):
        return await context.parent.ask(Word("slow"))

    async def parent(context, message):
        if message.word == "begin":
            context.forward(context.spawn(child))
        else:
            await asyncio.sleep(10)
            context.reply(message)

    async def story():
        async with motet.System(LOCAL) as system:
            assert await system.spawn(parent).ask(Word("begin")) == Word("slow")

    TestKit().run(story())


@pytest.mark.parametrize("kind", ["plain", "singleton", "durable"])
def test_close_does_not_wait_for_a_pause(kind):
    async def story():
        system, notes = await member(), []
        props = motet.Props(Fragile, notes).with_backoff(ENDLESS)
        if kind == "durable":
            system.host(counters(ENDLESS))
            counter = system.entity(Counter, "a")
            fail, work = counter.fail, counter.add
        else:
            actor = system.spawn(motet.singleton(props) if kind == "singleton" else props, "fragile")
            fail, work = (lambda: actor.ask(Word("fail"))), (lambda: actor.ask(Word("work")))
        with pytest.raises(motet.Error, match="as told"):
            await fail()
        waiting = asyncio.ensure_future(work())
        await asyncio.sleep(1)
        await system.close()
        with pytest.raises(motet.Error) as error:
            await waiting
        assert error.value.code in (Code.STOPPED, Code.CLOSED)
        assert notes == ([] if kind == "durable" else ["end"])

    TestKit().run(story())


def test_singleton_and_entity_move_in_their_pause_and_keep_messages_and_state():
    async def story():
        systems, singletons = [], []
        for _ in range(2):
            systems.append(system := await member())
            singletons.append(system.spawn(motet.singleton(motet.Props(Fragile, []).with_backoff(ENDLESS)), "fragile"))
        first, second = systems
        first.host(counters(ENDLESS))
        counter = second.entity(Counter, "a")
        assert await counter.add() == 1
        for failing in counter.fail(), singletons[1].ask(Word("fail")):
            with pytest.raises(motet.Error, match="as told"):
                await failing
        waiting = asyncio.gather(counter.add(), singletons[1].ask(Word("where")))
        await asyncio.sleep(1)
        second.host(counters(ENDLESS))
        await first.close()
        assert await waiting == [2, Word(second.address)]
        await second.close()

    TestKit().run(story())


@pytest.mark.parametrize("seed", range(1, 6))
def test_durable_entity_continues_from_its_state_after_an_outage_in_its_pause(seed):
    async def story():
        system = await member()
        system.host(counters(20))
        counter, other = system.entity(Counter, "a"), system.entity(Counter, "b")
        assert await counter.add() == 1
        with pytest.raises(motet.Error, match="as told"):
            await counter.fail()
        kit.store_away()
        with pytest.raises(motet.Error):
            await other.add()
        kit.store_away(False)
        await asyncio.sleep(60)
        assert await counter.add() == 2
        await system.close()

    kit = TestKit(seed)
    kit.run(story())


def test_remote_child_that_is_stopped_in_its_pause_ends_on_its_node():
    async def story():
        here, there, notes = await member(), await member(), []
        for system in here, there:
            system.register_actor("restarts.Fragile", motet.Props(Fragile, notes))
        child = here.spawn(motet.Props.of_type("restarts.Fragile").with_backoff(ENDLESS).on_node(there.address))
        with pytest.raises(motet.Error, match="as told"):
            await child.ask(Word("fail"))
        await asyncio.sleep(1)
        child.stop()
        assert await await_until(lambda: notes) == ["end"]
        await asyncio.gather(here.close(), there.close())

    TestKit().run(story())


@pytest.mark.parametrize("directive", [motet.Directive.RESTART, motet.Directive.STOP])
def test_an_actor_keeps_only_the_beginning_of_a_long_error(directive):
    kept = []

    class Verbose(motet.Actor):
        def receive(self, context, message):
            raise RuntimeError(message.word)

        def post_restart(self, context, reason):
            kept.append(reason.error)

    async def story():
        system = motet.System(LOCAL)
        actor = system.spawn(motet.Props(Verbose).supervised(directive=directive))
        with pytest.raises(motet.FailedError) as failure:
            await actor.ask(Word("é" * 500_000))
        assert str(failure.value).count("é") == 500_000
        await asyncio.sleep(1)
        if directive is motet.Directive.STOP:
            with pytest.raises(motet.Error) as failure:
                await actor.ask(Word("again"))
            kept.append(str(failure.value))
        await system.close()

    TestKit().run(story())
    assert [text.count("é") for text in kept] == [1015]
    assert "RuntimeError: éé" in kept[0] and "é..." in kept[0]


def test_singleton_whose_failure_is_escalated_runs_again():
    async def story():
        system = await member()
        props = motet.Props(Fragile, []).supervised(directive=motet.Directive.ESCALATE)
        actor, probe = system.spawn(motet.singleton(props), "fragile"), Probe(system)
        probe.watch(actor)
        for _ in range(2):
            with pytest.raises(motet.Error, match="as told"):
                await actor.ask(Word("fail"))
            await probe.expect_none(5)
            assert await actor.ask(Word("where")) == Word(system.address)
        await system.close()

    TestKit().run(story())
