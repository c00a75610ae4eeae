"""Actors: what is specific to Python. test_runner.py has the shared rules."""

import asyncio
import contextvars
import time

import pytest
from conftest import LOCAL, run_local, until

import motet
from motet.testkit import Probe, TestKit


@motet.message("test.Add")
class Add:
    number: int


@motet.message("test.Total")
class Total:
    number: int = 0


class Counter(motet.Actor):
    def __init__(self, start=0):
        self.total = start

    @motet.handles(Add)
    def add(self, context, message):
        self.total += message.number

    @motet.handles(Total)
    async def tell_total(self, context, message):
        await asyncio.sleep(0)
        context.reply(Total(self.total))

    @motet.handles("test.Named")
    def named(self, context, message):
        context.reply(motet.Message("test.Named", [message.value]))


async def test_class_with_plain_and_async_handlers(system):
    ref = system.spawn(motet.Props(Counter, 100), "counter")
    for number in range(1000):
        assert ref.tell(Add(number)) is motet.Code.OK
    assert await ref.ask(Total()) == Total(100 + 499500)
    assert (await ref.ask(motet.Message("test.Named", 1))).value == [1]
    assert ref.name == "counter" and ref.path.partition("#")[0].endswith("/user/counter")
    assert system.ref(ref.path) == ref and hash(system.ref(ref.path)) == hash(ref)


async def test_dispatch_finds_the_nearest_class_and_inherits(system):
    class Base(motet.Actor):
        @motet.handles(object)
        def anything(self, context, message):
            context.reply(Total(1))

    class Derived(Base):
        @motet.handles(Add)
        def add(self, context, message):
            context.reply(Total(2))

    ref = system.spawn(Derived)
    assert (await ref.ask(Add(1))).number == 2
    assert (await ref.ask(Total())).number == 1


async def test_one_message_at_a_time_while_other_actors_run(system):
    running, most, latch = 0, 0, asyncio.Event()

    async def slow(context, message):
        nonlocal running, most
        running += 1
        most = max(most, running)
        await latch.wait()
        await asyncio.sleep(0)
        running -= 1
        context.reply(Total(message.number))

    ref, other = system.spawn(slow), system.spawn(Counter)
    asks = [asyncio.create_task(ref.ask(Add(n))) for n in range(5)]
    assert await other.ask(Total()) == Total(0)  # not delayed by the waiting actor
    latch.set()
    assert [answer.number for answer in await asyncio.gather(*asks)] == list(range(5))
    assert most == 1


async def test_messages_keep_their_order_and_their_sender(system):
    probe = Probe(system)

    async def burst(context, message):
        for number in range(100):
            probe.ref.tell(Add(number))

    ref = system.spawn(burst, "burst")
    ref.tell(Total())
    for number in range(100):
        await probe.expect(Add(number))
        assert probe.sender == ref


async def test_forward_may_change_the_message(system):
    answer = system.spawn(lambda context, message: context.reply(Total(message.number * 2)))
    other = system.spawn(lambda context, message: context.forward(answer, Add(message.number + 1)))
    assert await other.ask(Add(4)) == Total(10)


async def test_a_message_without_a_handler_is_unhandled(system):
    letters = Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")
    with pytest.raises(motet.Error, match="does not handle"):
        await system.spawn(Counter).ask(motet.Message("test.Unknown", 1))
    letter = await letters.expect(motet.DeadLetter)
    assert (letter.type, letter.cause) == ("test.Unknown", motet.Code.UNHANDLED)


class Fragile(motet.Actor):
    """Records its lifecycle signals. Fails on negative numbers, before or after a wait."""

    def __init__(self, notes):
        self.notes = notes
        notes.append("new")

    def pre_start(self, context):
        self.notes.append("pre_start")

    async def post_stop(self, context):
        await asyncio.sleep(0)
        self.notes.append("post_stop")

    def pre_restart(self, context, reason):
        self.notes.append(f"pre_restart {reason.error}")
        return super().pre_restart(context, reason)

    @motet.handles(Add)
    async def add(self, context, message):
        if message.number < -1:
            await asyncio.sleep(0)
        if message.number < 0:
            raise ValueError(f"negative {message.number}")
        self.notes.append(message.number)

    @motet.handles(Total)
    def total(self, context, message):
        context.reply(Total(len(self.notes)))


@pytest.mark.parametrize("number", [-1, -2])
async def test_a_failing_handler_is_restarted_and_keeps_its_mailbox(system, number):
    notes = []
    ref = system.spawn(motet.Props(Fragile, notes))
    for value in (1, number, 2):
        ref.tell(Add(value))
    await until(lambda: 2 in notes, "the message after the failure")
    reason = f"pre_restart ValueError: negative {number}"
    assert notes == ["new", "pre_start", 1, reason, "post_stop", "new", "pre_start", 2]
    ref.stop()
    await until(lambda: notes[-1] == "post_stop", "the end")


async def test_a_stop_during_a_restart_runs_no_second_post_stop(system):
    notes, may_end = [], asyncio.Event()

    class Slow(Fragile):
        async def post_stop(self, context):
            self.notes.append("post_stop")
            await may_end.wait()

    ref, probe = system.spawn(motet.Props(Slow, notes)), Probe(system)
    probe.watch(ref)
    ref.tell(Add(-1))
    await until(lambda: "post_stop" in notes, "the restart")
    ref.stop()
    may_end.set()
    await probe.expect(motet.Terminated)
    assert notes.count("post_stop") == notes.count("pre_start"), notes


async def test_a_constructor_that_fails_stops_the_actor(system):
    class Broken(motet.Actor):
        def __init__(self):
            raise RuntimeError("no")

    ref = system.spawn(Broken)
    await until(lambda: ref.tell(Add(1)) is motet.Code.STOPPED, "the stop")


async def test_children_are_supervised_and_stop_with_their_parent(system):
    notes = []

    class Parent(motet.Actor):
        def pre_start(self, context):
            self.child = context.spawn(motet.Props(Fragile, notes), "child")

        def receive(self, context, message):
            context.forward(self.child)

        def post_stop(self, context):
            notes.append("parent")

    parent = system.spawn(Parent, "parent")
    await parent.ask(Total())
    assert system.ref("/user/parent/child").tell(Add(3)) is motet.Code.OK
    await until(lambda: 3 in notes, "the message to the child")
    parent.stop()
    await until(lambda: notes[-1] == "parent", "the end")
    assert notes == ["new", "pre_start", 3, "post_stop", "parent"]


async def test_actors_find_their_children_and_hear_events_of_the_program(system):
    heard = []

    def listen(context, message):
        heard.append((message, context.sender, context.parent))

    def parent(context, message):
        if isinstance(message, Total):
            assert context.children() == []
            context.spawn(listen, "ear")
            context.subscribe(Total)
            assert context.child("eye") is None
            system.events.subscribe(context.child("ear"), Add)
            assert context.children() == [context.child("ear")]
            context.reply(Total(system.events.publish(Add(1))))

    ref = system.spawn(parent)
    assert await ref.ask(Total()) == Total(1)
    await until(lambda: heard, "the event")
    assert heard == [(Add(1), ref, ref)]
    assert system.events.publish(Add(2)) == 1 and system.events.publish(motet.Message("test.Unheard", 1)) == 0
    system.events.unsubscribe(system.ref(f"{ref.path.partition('#')[0]}/ear"), Add)
    with pytest.raises(TypeError, match="not a message"):
        system.events.subscribe(ref, str)
    with pytest.raises(motet.InvalidError, match="motet.PoisonPill"):
        system.events.publish(motet.PoisonPill())


async def test_a_stop_by_an_earlier_actor_of_the_batch_leaves_a_dead_letter(system):
    handled, letters = [], Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")
    stops = system.spawn(lambda context, add: context.stop(other) if add.number else handled.append(0))
    other = system.spawn(lambda context, add: handled.append(add.number))
    for ref in stops, other:
        ref.tell(Add(0))
    await until(lambda: len(handled) == 2, "the start of both")
    for ref in stops, other:
        ref.tell(Add(1))
    await letters.expect(motet.DeadLetter)
    assert handled == [0, 0]


async def test_the_loop_has_its_turn_after_a_slow_handler(system):
    loop, seen = asyncio.get_running_loop(), []

    def slow(context, message):
        time.sleep(0.02)  # longer than handlers may keep the loop
        seen.append("handler")
        loop.call_soon(seen.append, "loop")

    refs = [system.spawn(slow) for _ in range(2)]
    for ref in refs * 5:
        ref.tell(motet.Message("test.Encoded"))
    await until(lambda: len(seen) == 20, "the end of all handlers")
    assert seen == ["handler", "loop"] * 10


async def test_poison_pill_kill_and_identify(system):
    ref = system.spawn(Counter)
    identity = await ref.ask(motet.Identify({"n": 1}))
    assert identity == motet.ActorIdentity(ref, {"n": 1})
    assert await system.resolve(f"/user/{ref.name}") == ref
    assert await system.resolve("/user/*") == ref
    with pytest.raises(motet.Error, match="no actor is at /user/missing") as refused:
        await system.resolve("/user/missing")
    assert refused.value.code is motet.Code.NOT_FOUND
    ref.tell(Add(1))
    ref.tell(motet.PoisonPill())
    await until(lambda: ref.tell(Add(1)) is motet.Code.STOPPED, "the stop")


def test_a_full_mailbox_refuses_no_timer():
    came = []

    class Busy(motet.Actor):
        async def receive(self, context, message):
            came.append(message.number)
            if message.number == 1:
                context.timer("again", 0.01, Add(8))
                while context.self.tell(Add(2)) is motet.Code.OK:
                    pass
                await asyncio.sleep(1)  # simulated: the timer fires during this time

    async def story():
        async with motet.System({**LOCAL, "actor.mailbox-capacity": 4}) as system:
            system.spawn(Busy).tell(Add(1))
            await until(lambda: 8 in came, "the tick")
            assert came.count(2) >= 4

    TestKit().run(story())


async def test_only_the_engine_can_send_a_timer_message(system):
    came = []

    class Clock(motet.Actor):
        def pre_start(self, context):
            context.timer("late", 3600, Add(1))
            context.timer("soon", 0, Add(2))  # another key, so it replaces nothing
            context.timer("sooner", 0, Add(3))

        def receive(self, context, message):
            came.append(message)

    clock = system.spawn(Clock)
    clock.tell(motet.Message("python.Tick", None))
    other = system.spawn(lambda context, message: context.forward(clock))
    for number in range(3):
        other.tell(motet.Message("python.Tick+raw", number.to_bytes(8, "little")))
        clock.tell(motet.Message("python.Tick+raw", number.to_bytes(8, "little")))
    assert await clock.ask(motet.Identify())
    await until(lambda: Add(2) in came and Add(3) in came, "the other timers")
    assert Add(1) not in came


async def test_a_handler_can_stash_after_it_has_waited(system):
    seen = []

    async def shop(context, message):
        seen.append(message.number)
        await asyncio.sleep(0)
        if message.number == 0:
            context.unstash_all()
        elif 0 in seen:
            context.reply(message)
        else:
            context.stash()

    ref = system.spawn(shop)
    ask = asyncio.create_task(ref.ask(Add(1)))
    await asyncio.sleep(0)
    for number in 0, 2:
        ref.tell(Add(number))
    assert await ask == Add(1) and await ref.ask(Add(3))
    assert seen == [1, 0, 1, 2, 3]


async def test_bad_arguments_are_refused(system):
    system.spawn(Counter, "taken")
    with pytest.raises(motet.Error) as taken:
        system.spawn(Counter, "taken")
    assert taken.value.code is motet.Code.ALREADY_EXISTS and "taken" in str(taken.value)
    with pytest.raises(motet.InvalidError, match="a/b"):
        system.spawn(Counter, "a/b")
    for behavior in (3, int, Counter()):
        with pytest.raises(TypeError, match="is not a behavior"):
            system.spawn(behavior)
    with pytest.raises(motet.InvalidError, match="no behavior"):
        system.spawn(None)
    with pytest.raises(TypeError, match="functools.partial"):
        motet.Props(lambda context, message: None, 1)
    with pytest.raises(motet.InvalidError, match="supervision.directive"):
        system.spawn(motet.Props(Counter).with_setting("supervision.directive", "dance"))
    with pytest.raises(motet.InvalidError, match="delay of timer 'key' is -1"):
        await system.spawn(lambda context, message: context.timer("key", -1, message)).ask(Add(1))
    with pytest.raises(motet.InvalidError, match="interval of timer 'key' is 0"):
        await system.spawn(lambda context, message: context.periodic_timer("key", 1, 0, message)).ask(Add(1))


@pytest.mark.parametrize("text", ["a lone \ud83d", "a zero \0 inside", None])
async def test_a_failure_may_have_any_text(system, text):
    """After any text in an exception, the actor restarts, and other actors of the same batch continue."""

    class Unsayable(Exception):
        def __str__(self):
            return text if text is not None else 1 / 0

    def fail(context, message):
        raise Unsayable

    actors = [system.spawn(Counter) for _ in range(5)]
    bad = system.spawn(fail)
    asks = [each.ask(Total()) for each in actors[:3]] + [bad.ask(Total())] + [each.ask(Total()) for each in actors[3:]]
    answers = await asyncio.gather(*asks, return_exceptions=True)
    failure = answers.pop(3)
    assert isinstance(failure, motet.FailedError) and "Unsayable" in str(failure)
    assert answers == [Total(0)] * 5


def test_a_handler_has_context_variables_of_its_own():
    request = contextvars.ContextVar("request", default="none")
    seen = []

    async def main(system):
        async def waits(context, message):
            seen.append(request.get())
            request.set("of the one that waits")
            await asyncio.sleep(0)
            assert request.get() == "of the one that waits"
            context.reply(message)

        def plain(context, message):
            seen.append(request.get())
            request.set("of the plain one")
            context.reply(message)

        for actor in [system.spawn(waits), system.spawn(plain)] * 3:
            for _ in range(3):
                actor.tell(Total())
            await actor.ask(Total())

    request.set("of the program")
    run_local(main)
    assert seen == ["none"] * 24


def test_an_unlucky_base_exception_leaves_the_loop_and_fails_the_actor():
    def leave(context, message):
        raise SystemExit(7)

    async def main(system):
        system.spawn(leave).tell(Add(1))
        await asyncio.sleep(10)

    with pytest.raises(SystemExit) as left:
        run_local(main)
    assert left.value.code == 7


def test_the_result_of_a_canceled_future_fails_only_the_actor():
    async def main(system):
        loop, leaked = asyncio.get_running_loop(), []
        loop.set_exception_handler(lambda _, context: leaked.append(context))
        (canceled := loop.create_future()).cancel()
        actor = system.spawn(lambda context, message: canceled.result() if message.number else context.reply(Total()))
        with pytest.raises(motet.FailedError):
            await actor.ask(Add(1))
        await actor.ask(Add(0))
        assert leaked == []

    run_local(main)


def test_subscribe_takes_classes_of_engine_events():
    families = motet.cluster.ClusterEvent, motet.remoting.RemotingEvent
    names = vars(motet.cluster) | vars(motet.remoting)
    events = [cls for cls in names.values() if isinstance(cls, type) and issubclass(cls, families)]
    received = []

    async def main(system):
        listener = system.spawn(lambda context, message: received.append(message))
        for event in (*events, motet.MailboxHighWatermark, motet.DeadLetter):
            system.events.subscribe(listener, event)
        system.ref("/user/missing").tell(motet.Message("test.Lost", 1))
        await until(lambda: any(isinstance(event, motet.DeadLetter) for event in received), "the dead letter")
        system.events.unsubscribe(listener, motet.DeadLetter)
        for other in (motet.Terminated, motet.Signal):
            with pytest.raises(motet.InvalidError, match="there are the topics"):
                system.events.subscribe(listener, other)

    assert len(events) > 20
    run_local(main)
