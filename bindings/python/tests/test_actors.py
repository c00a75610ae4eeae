"""Actors: plain and async handlers, dispatch, lifecycle, supervision, children, watch, timers."""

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


async def test_forward_keeps_the_sender_and_may_change_the_message(system):
    answer = system.spawn(lambda context, message: context.reply(Total(message.number * 2)))
    same = system.spawn(lambda context, message: context.forward(answer))
    other = system.spawn(lambda context, message: context.forward(answer, Add(message.number + 1)))
    assert await same.ask(Add(4)) == Total(8)
    assert await other.ask(Add(4)) == Total(10)
    probe = Probe(system)
    probe.tell(answer, Add(1))
    await probe.expect(Total(2))
    assert probe.sender == answer


async def test_an_unhandled_message_is_a_dead_letter(system):
    letters = Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")
    system.spawn(Counter, "counter").tell(motet.Message("test.Unknown", 1))
    nothing = system.spawn(lambda context, message: motet.UNHANDLED, "nothing")
    nothing.tell(Add(1))
    nothing.tell(motet.router.GetRoutees())  # only routers understand it
    found = [await letters.expect(motet.DeadLetter) for _ in range(3)]
    assert {(letter.type, letter.cause) for letter in found} == {
        ("motet.GetRoutees", motet.Code.UNHANDLED),
        ("test.Unknown", motet.Code.UNHANDLED),
        ("test.Add", motet.Code.UNHANDLED),
    }


async def test_a_late_reply_is_a_dead_letter(system):
    def twice(context, message):
        assert [context.reply(message), context.reply(message)] == [motet.Code.OK] * 2

    letters = Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")
    ref = system.spawn(twice)
    ref.tell(Add(1))  # both replies find no receiver
    await ref.ask(Add(2))
    assert {(await letters.expect(motet.DeadLetter)).cause for _ in range(3)} == {motet.Code.STOPPED}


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


async def test_directives_decide_what_a_failure_does(system):
    notes = []
    props = motet.Props(Fragile, notes)
    resumed = system.spawn(props.supervised(directive=motet.Directive.RESUME))
    resumed.tell(Add(-1))
    resumed.tell(Add(5))
    await until(lambda: notes == ["new", "pre_start", 5], "going on")
    stopped = system.spawn(props.supervised(directive=motet.Directive.STOP))
    stopped.tell(Add(-1))
    await until(lambda: notes[-1] == "post_stop", "the stop")
    await until(lambda: stopped.tell(Add(1)) is motet.Code.STOPPED, "being stopped")
    with pytest.raises(motet.InvalidError, match="supervision.directive"):
        system.spawn(props.with_setting("supervision.directive", "dance"))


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


async def test_watch_tells_the_end_and_unwatch_does_not(system):
    kept = []

    class Watcher(motet.Actor):
        @motet.handles(motet.Message)
        def act(self, context, message):
            getattr(context, message.type_name)(message.value)

        @motet.handles(motet.Terminated)
        def terminated(self, context, message):
            kept.append(message.ref)

    first, second = system.spawn(Counter), system.spawn(Counter)
    watcher = system.spawn(Watcher)
    for verb, ref in (("watch", first), ("watch", second), ("unwatch", first), ("stop", first), ("stop", second)):
        watcher.tell(motet.Message(verb, ref))
    await until(lambda: kept, "Terminated")
    watcher.tell(motet.Message("watch", first))  # the actor has already stopped
    await until(lambda: len(kept) == 2, "Terminated of the other")
    assert kept == [second, first]


async def test_a_watcher_that_does_not_handle_terminated_is_stopped(system):
    ended = []

    class Watcher(Counter):
        @motet.handles(motet.Message)
        def act(self, context, message):
            context.watch(message.value)
            message.value.stop()

        def pre_restart(self, context, reason):
            ended.append("restarted")

        def post_stop(self, context):
            ended.append("stopped")

    system.spawn(Watcher).tell(motet.Message("test.Watch", system.spawn(Counter, "short")))
    await until(lambda: ended, "the end")
    assert ended == ["stopped"]


async def test_supervision_can_decide_by_the_code(system):
    silent = system.spawn(lambda context, message: None)
    counts = []

    class Counter(motet.Actor):
        count = 0

        async def receive(self, context, message):
            self.count += 1
            counts.append(self.count)
            if message.number == 0:
                raise ValueError
            await silent.ask(message, timeout=0.001)

    counter = system.spawn(motet.Props(Counter).supervised(on={motet.Code.TIMEOUT: motet.Directive.RESUME}))
    for number in 1, 1, 0, 1:
        counter.tell(Add(number))
    await until(lambda: len(counts) == 4, "the messages")
    assert counts == [1, 2, 3, 1]


async def test_an_actor_becomes_another_until_it_is_restarted(system):
    def closed(context, message):
        match message:
            case Total():
                context.reply(Total(0))
            case Add(number=0):
                raise ValueError("nothing")
            case Add():
                context.unbecome()

    def opened(context, message):
        match message:
            case Total():
                context.reply(Total(1))
            case Add(number=0):
                context.become(closed)
            case Add():
                context.unbecome()

    ref = system.spawn(opened)
    assert await ref.ask(Total()) == Total(1)
    ref.tell(Add(0))
    assert await ref.ask(Total()) == Total(0)
    ref.tell(Add(1))
    assert await ref.ask(Total()) == Total(1)
    ref.tell(Add(0))
    ref.tell(Add(0))  # fails
    assert await ref.ask(Total()) == Total(1)

    def deeper(context, message):
        if isinstance(message, Total):
            for _ in range(1000):
                context.become(deeper)
            context.become(deeper)
        context.unbecome()

    with pytest.raises(motet.Error, match="1000 handlers"):
        await system.spawn(deeper).ask(Total())
    with pytest.raises(motet.Error, match="without a become"):
        await system.spawn(deeper).ask(Add(1))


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


async def test_stop_from_inside_leaves_the_rest_to_dead_letters(system):
    handled, letters = [], Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")

    def once(context, message):
        handled.append(message.number)
        context.stop()

    ref = system.spawn(once)
    for number in range(10):
        ref.tell(Add(number))
    for _ in range(9):
        await letters.expect(motet.DeadLetter)
    assert handled == [0]


async def test_stop_leaves_what_was_not_begun_to_dead_letters(system):
    handled, letters = [], Probe(system)
    system.events.subscribe(letters.ref, "dead-letters")
    begun, end = asyncio.Event(), asyncio.Event()

    async def wait(context, message):
        handled.append(message.number)
        begun.set()
        await end.wait()

    def stop_other(context, message):
        other.stop()

    waits, stops, other = system.spawn(wait), system.spawn(stop_other), system.spawn(wait)
    for number in range(10):
        waits.tell(Add(number))
    await begun.wait()
    waits.stop()
    end.set()
    for _ in range(9):
        await letters.expect(motet.DeadLetter)
    stops.tell(Add(0))
    other.tell(Add(10))  # polled together with the message that stops the actor
    await letters.expect(motet.DeadLetter)
    assert handled == [0]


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


async def test_an_idle_actor_is_told_so(system):
    came = []

    class Idle(motet.Actor):
        def pre_start(self, context):
            context.receive_timeout(0.001)
            context.timer("often", 0, Add(1), interval=0.0001, fixed_rate=True)

        def receive(self, context, message):
            came.append(message)
            if isinstance(message, motet.ReceiveTimeout):
                context.receive_timeout(None)

    system.spawn(Idle)
    await until(
        lambda: motet.ReceiveTimeout(0.001) in came and len(came) - came.index(motet.ReceiveTimeout(0.001)) > 30,
        "it",
    )
    assert came.count(motet.ReceiveTimeout(0.001)) == 1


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

        def receive(self, context, message):
            came.append(message)

    clock = system.spawn(Clock)
    clock.tell(motet.Message("python.Tick", None))
    other = system.spawn(lambda context, message: context.forward(clock))
    for number in range(3):
        other.tell(motet.Message("python.Tick+raw", number.to_bytes(8, "little")))
        clock.tell(motet.Message("python.Tick+raw", number.to_bytes(8, "little")))
    assert await clock.ask(motet.Identify())
    assert Add(1) not in came


async def test_timers_tick_until_they_are_cancelled(system):
    ticks = []

    class Clock(motet.Actor):
        def pre_start(self, context):
            context.timer("often", 0, Add(1), interval=0.001)
            context.timer("never", 0.001, Add(2))
            context.timer("never", 3600, Add(3))
            context.timer("once", 0, Add(4))

        def receive(self, context, message):
            ticks.append(message.number)
            if ticks.count(1) == 5:
                context.cancel_timer("often")

    ref = system.spawn(Clock)
    await until(lambda: ticks.count(1) == 5, "five ticks")
    assert await ref.ask(motet.Identify())
    assert ticks.count(1) == 5 and ticks.count(4) == 1 and 2 not in ticks
    with pytest.raises(ValueError, match="delay -1"):
        motet.Context.timer(None, "key", -1, None)


@pytest.mark.parametrize("waits", [False, True])
async def test_what_is_stashed_comes_next_and_keeps_its_sender(system, waits):
    kept = []

    class Shop(motet.Actor):
        def __init__(self):
            self.open, self.served = False, []

        def pre_start(self, context):
            context.timer("first", 0, Add(0))

        @motet.handles(Add)
        def add(self, context, message):
            if self.open:
                self.served.append(message.number)
            else:
                context.stash()
                kept.append(message)

        @motet.handles(Total)
        async def tell_total(self, context, message):
            if waits:
                await asyncio.sleep(0)
            if not self.open:
                return context.stash()
            context.reply(motet.Message("test.Named", self.served))

        @motet.handles("test.Open")
        def open_up(self, context, message):
            self.open = True
            assert context.unstash_all() == 4 and context.unstash_all() == 0

    shop = system.spawn(motet.Props(Shop).with_mailbox(stash_capacity=4))
    await until(lambda: kept, "the message of the timer")
    for message in (Add(1), Add(2)):
        shop.tell(message)
    served = asyncio.create_task(shop.ask(Total()))
    await asyncio.sleep(0)  # the actor now asks
    for message in (motet.Message("test.Open", None), Add(3)):
        shop.tell(message)
    assert (await served).value == [0, 1, 2]
    assert (await shop.ask(Total())).value == [0, 1, 2, 3]


async def test_a_full_stash_is_an_error(system):
    def hoard(context, message):
        context.stash()

    hoarder = system.spawn(motet.Props(hoard).with_mailbox(stash_capacity=1))
    hoarder.tell(Add(1))
    with pytest.raises(motet.Error, match="test.Total"):
        await hoarder.ask(Total())


async def test_selections_reach_all_that_match(system):
    one, two, other = (Probe(system, name) for name in ("worker-1", "worker-2", "other"))
    system.ref("/user/worker-*").tell(Add(1))
    system.ref("/user/*").tell(Add(2))
    for probe in (one, two):
        await probe.expect(Add(1))
    await other.expect(Add(2))


async def test_bad_names_and_behaviors_are_refused(system):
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


async def test_the_message_of_a_timer_may_be_forwarded(system):
    probe = Probe(system)

    class Waiter(motet.Actor):
        def pre_start(self, context):
            context.timer("a", 0, Add(7))

        def receive(self, context, message):
            context.forward(probe.ref)

    waiter = system.spawn(Waiter)
    await probe.expect(Add(7))
    assert probe.sender == waiter


def test_an_unlucky_base_exception_leaves_the_loop_and_fails_the_actor():
    def leave(context, message):
        raise SystemExit(7)

    async def main(system):
        system.spawn(leave).tell(Add(1))
        await asyncio.sleep(10)

    with pytest.raises(SystemExit) as left:
        run_local(main)
    assert left.value.code == 7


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
