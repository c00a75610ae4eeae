"""Asks: replies, timeouts, failures, cancelled and late asks."""

import asyncio

import pytest
from conftest import LOCAL, PATIENCE, run_local, until

import motet
from motet import routing
from motet.testkit import TestKit


@motet.message("test.Ping")
class Ping:
    number: int = 0


@motet.message("test.Way")
class Way:
    name: str


async def test_many_asks_at_once(system):
    ref = system.spawn(lambda context, message: context.reply(message))
    answers = await asyncio.gather(*(ref.ask(Ping(n)) for n in range(2000)))
    assert [answer.number for answer in answers] == list(range(2000))


async def test_a_timeout_names_target_and_type(system):
    ref = system.spawn(lambda context, message: None, "silent")
    with pytest.raises(TimeoutError) as late:
        await ref.ask(Ping(), timeout=0.05)
    assert isinstance(late.value, motet.TimeoutError) and late.value.retriable
    assert "/user/silent" in str(late.value) and "test.Ping" in str(late.value)


async def test_a_failure_as_reply_is_raised(system):
    ref = system.spawn(lambda context, message: context.reply(motet.Failure(motet.Code.FAILED, "not today")))
    with pytest.raises(motet.FailedError, match="not today"):
        await ref.ask(Ping())


@pytest.mark.parametrize("waits", [False, True])
async def test_a_handler_that_raises_fails_the_ask_with_its_text(system, waits):
    async def unlucky(context, message):
        if waits:
            await asyncio.sleep(0)
        raise ValueError(f"no luck with {message.number}")

    with pytest.raises(motet.FailedError, match="ValueError: no luck with 13"):
        await system.spawn(unlucky).ask(Ping(13))


def test_an_answer_that_cannot_be_read_fails_its_ask_alone():
    @motet.message("test.Picky")
    class Picky:
        number: int

        def __post_init__(self):
            raise Unsayable

    class Unsayable(Exception):
        def __str__(self):
            return 1 / 0

    async def main(system):
        picky = system.spawn(lambda context, message: context.reply(motet.Message("test.Picky", {"number": 1})))
        echo = system.spawn(lambda context, message: context.reply(message))
        question = motet.Message("test.Question", 7)
        answers = await asyncio.gather(picky.ask(question), echo.ask(question), return_exceptions=True)
        assert answers[0].code is motet.Code.TYPE_MISMATCH and "test.Picky: Unsayable" in str(answers[0])
        assert answers[1] == question

    run_local(main)


async def test_asking_a_stopped_actor_fails(system):
    ref = system.spawn(lambda context, message: None)
    ref.stop()
    await until(lambda: ref.tell(Ping()) is motet.Code.STOPPED, "the stop")
    with pytest.raises(motet.Error) as failed:
        await ref.ask(Ping(), timeout=0.5)
    assert failed.value.code in (motet.Code.STOPPED, motet.Code.TIMEOUT)


async def test_a_graceful_stop_ends_when_the_actor_has_stopped(system):
    handled = []

    class Door(motet.Actor):
        def receive(self, context, message):
            handled.append(message.number)
            if message.number == 2:
                context.stop()

        def post_stop(self, context):
            handled.append("end")

    ref = system.spawn(Door, "door")
    ref.tell(Ping(1))
    with pytest.raises(motet.TimeoutError, match="/user/door had not stopped"):
        await ref.graceful_stop(0.02, Ping(1))
    await ref.graceful_stop(message=Ping(2))
    assert handled == [1, 1, 2, "end"]
    await ref.graceful_stop()  # there is no actor
    with pytest.raises(motet.InvalidError, match="several"):
        await system.ref("/user/*").graceful_stop()

    async def parent(context, message):
        child = context.spawn(Door)
        child.tell(Ping(3))
        await child.graceful_stop()
        context.reply(message)

    await system.spawn(parent).ask(Ping())
    assert handled[4:] == [3, "end"]


async def test_a_cancelled_ask_lets_the_late_answer_go(system):
    gate = asyncio.Event()

    async def slow(context, message):
        await gate.wait()
        context.reply(message)

    ref = system.spawn(slow)
    ask = asyncio.create_task(ref.ask(Ping(1)))
    await asyncio.sleep(0)
    ask.cancel()
    with pytest.raises(asyncio.CancelledError):
        await ask
    gate.set()
    assert await ref.ask(Ping(2)) == Ping(2)
    assert not system._node.asks.futures


async def test_handlers_may_ask(system):
    echo = system.spawn(lambda context, message: context.reply(Ping(message.number + 1)))

    async def middle(context, message):
        context.reply(await echo.ask(message))

    assert await system.spawn(middle).ask(Ping(1)) == Ping(2)


async def test_closing_ends_asks_that_wait():
    system = motet.System(LOCAL)
    ask = asyncio.create_task(system.spawn(lambda context, message: None).ask(Ping(), timeout=60))
    await asyncio.sleep(0)
    await system.close()
    with pytest.raises(motet.Error) as closed:
        await ask
    assert closed.value.code is motet.Code.CLOSED


def test_another_loop_may_ask():
    with motet.System(LOCAL) as system:
        ref = system.spawn(lambda context, message: context.reply(message))
        assert asyncio.run(ref.ask(Ping(5))) == Ping(5)


class Replier(motet.Actor):
    """Ends an ask in the way that its message names."""

    @motet.handles(Way)
    def answer(self, context, message):
        match message.name:
            case "reply":
                context.reply(message)
            case "failure":
                context.reply(motet.Failure(motet.Code.FAILED, "not today"))
            case "raise":
                raise ValueError("not today")
            case "unhandled":
                return motet.UNHANDLED
            case "stop":
                context.stop()


#: Each way in which an ask can fail, with the code and a part of the text that the caller gets.
ENDS = {
    "failure": (Way("failure"), motet.Code.FAILED, "not today"),
    "raise": (Way("raise"), motet.Code.FAILED, "ValueError: not today"),
    "unhandled": (Way("unhandled"), motet.Code.UNHANDLED, "does not handle"),
    "unknown type": (motet.Message("test.Unknown", 1), motet.Code.UNHANDLED, "does not handle"),
    "unfit payload": (motet.Message("test.Way", {}), motet.Code.TYPE_MISMATCH, "name"),
    "stop": (Way("stop"), motet.Code.STOPPED, "stopped"),
    "no answer": (Way("silence"), motet.Code.TIMEOUT, "no answer"),
}


@pytest.mark.parametrize("remote", [False, True], ids=["same system", "other system"])
@pytest.mark.parametrize("way", ENDS)
async def test_an_ask_ends_with_its_reason(way, remote):
    message, code, text = ENDS[way]

    settings = {**LOCAL, "remote.enabled": remote}
    async with motet.System(settings) as system, motet.System(settings) as other:
        target = system.ref(other.spawn(Replier).path) if remote else system.spawn(Replier)
        with pytest.raises(motet.Error, match=text) as ended:
            await target.ask(message, timeout=0.05 if code is motet.Code.TIMEOUT else PATIENCE)
        assert ended.value.code is code
        if way != "stop":
            assert await target.ask(Way("reply"), timeout=PATIENCE) == Way("reply")


MEMBER = {"log.level": "off", "cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}


async def hang(context, message):
    await asyncio.Event().wait()


async def two_members():
    first, second = motet.System(MEMBER), motet.System(MEMBER)
    await second.cluster.wait_up(60)
    return first, second, first.ref(second.spawn(hang, "hanging").path)


def test_an_ask_ends_when_its_node_is_removed():
    kit = TestKit(1)

    async def story():
        first, _, target = await two_members()
        question = asyncio.create_task(target.ask(Ping(), timeout=600))
        await asyncio.sleep(1)
        kit.crash(2)
        while len(first.cluster.state().members) > 1:
            await asyncio.sleep(0.1)
        await asyncio.wait([question], timeout=1)
        assert question.done() and question.exception().code is motet.Code.UNREACHABLE
        await first.close()

    kit.run(story())


def test_an_ask_ends_when_a_close_cuts_its_handler_off():
    async def story():
        first, second, target = await two_members()
        question = asyncio.create_task(target.ask(Ping(), timeout=600))
        await asyncio.sleep(1)
        with pytest.raises(motet.TimeoutError):
            await second.close(30)
        await asyncio.wait([question], timeout=5)
        assert isinstance(question.exception(), motet.Error)
        await first.close()

    TestKit(1).run(story())


def test_an_ask_ends_when_no_node_answers_at_the_address():
    async def story():
        async with motet.System(MEMBER) as system:
            with pytest.raises(motet.Error, match="no node answers at motet.tcp://motet@10.0.0.9:2551") as ended:
                await system.ref("motet.tcp://motet@10.0.0.9:2551/user/a").ask(Ping(), timeout=600)
            assert ended.value.code is motet.Code.UNREACHABLE

    TestKit(1).run(story())


def test_an_ask_by_a_cluster_router_before_the_node_is_up_says_so():
    async def story():
        async with motet.System(MEMBER) as first, motet.System(MEMBER) as second:
            await first.cluster.wait_up(60)
            group = motet.group(routing.RoundRobin(), ["/user/echo"]).across_cluster()
            with pytest.raises(motet.Error, match="not up in its cluster yet"):
                await second.spawn(group, "group").ask(Ping())

    TestKit(1).run(story())


async def test_an_actor_that_asks_itself_is_refused(system):
    async def ask_itself(context, message):
        await asyncio.wait_for(context.self.ask(message), PATIENCE)

    with pytest.raises(motet.Error, match="asks itself with test.Ping") as refused:
        await system.spawn(ask_itself).ask(Ping())
    assert refused.value.code is motet.Code.INVALID_STATE


@pytest.mark.parametrize("give_up", ["wait_for", "cancel"])
async def test_an_answer_after_its_ask_was_given_up_is_a_dead_letter(system, give_up):
    begun, gate, letters = asyncio.Event(), asyncio.Event(), []

    async def slow(context, message):
        begun.set()
        await gate.wait()
        context.reply(message)

    system.events.subscribe(system.spawn(lambda context, letter: letters.append(letter)), "dead-letters")
    ref = system.spawn(slow)
    ask = asyncio.create_task(ref.ask(Ping(), PATIENCE))
    await begun.wait()
    if give_up == "wait_for":
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(ask, 0.01)
    else:
        ask.cancel()
    gate.set()
    await until(lambda: letters, "the dead letter")
    assert letters[0].type == "test.Ping" and letters[0].cause is motet.Code.STOPPED


async def test_a_handler_is_the_sender_in_another_system(system):
    replies = []
    async with motet.System(LOCAL) as other:
        echo = other.spawn(lambda context, message: context.reply(Ping(message.number + 1)))
        system.spawn(lambda context, ping: replies.append(ping) if ping.number else echo.tell(ping)).tell(Ping())
        await until(lambda: replies, "the reply")
    assert replies == [Ping(1)]
