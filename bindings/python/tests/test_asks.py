"""Asks: what is specific to Python. test_runner.py has the shared rules."""

import asyncio

import pytest
from conftest import LOCAL, run_local, until

import motet
from motet import routing
from motet.testkit import TestKit


@motet.message("test.Ping")
class Ping:
    number: int = 0


async def test_many_asks_at_once(system):
    ref = system.spawn(lambda context, message: context.reply(message))
    answers = await asyncio.gather(*(ref.ask(Ping(n)) for n in range(2000)))
    assert [answer.number for answer in answers] == list(range(2000))


async def test_a_timeout_names_target_and_type(system):
    ref = system.spawn(lambda context, message: None, "silent")
    with pytest.raises(TimeoutError) as late:
        await ref.ask(Ping(), timeout=0.05)
    assert isinstance(late.value, motet.TimeoutError) and not late.value.retriable
    assert "/user/silent" in str(late.value) and "test.Ping" in str(late.value)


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


async def test_a_handler_can_wait_for_the_stop_of_its_child(system):
    handled = []

    async def parent(context, message):
        child = context.spawn(lambda context, message: handled.append(message))
        child.tell(message)
        await child.graceful_stop()
        context.reply(Ping(child.tell(message).value))

    assert await system.spawn(parent).ask(Ping(3)) == Ping(motet.Code.STOPPED.value) and handled == [Ping(3)]


def test_another_loop_may_ask():
    with motet.System(LOCAL) as system:
        ref = system.spawn(lambda context, message: context.reply(message))
        assert asyncio.run(ref.ask(Ping(5))) == Ping(5)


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
            assert ended.value.code is motet.Code.GATED and ended.value.retriable

    TestKit(1).run(story())


def test_an_ask_by_a_cluster_router_before_the_node_is_up_says_so():
    async def story():
        async with motet.System(MEMBER) as first, motet.System(MEMBER) as second:
            await first.cluster.wait_up(60)
            group = motet.group(routing.RoundRobin(), ["/user/echo"]).across_cluster()
            with pytest.raises(motet.Error, match="not up in its cluster yet"):
                await second.spawn(group, "group").ask(Ping())

    TestKit(1).run(story())


def test_a_client_waits_until_it_is_up_and_then_learns_which_role_is_missing():
    async def story():
        async with motet.System({"log.level": "off", "cluster.roles": "web"}) as member:
            member.cluster.join(member.address)
            member.spawn(lambda context, ping: context.reply(ping), "echo")
            async with motet.System({"log.level": "off", "cluster.client.initial-contacts": member.address}) as client:
                group = motet.group(routing.RoundRobin(), ["/user/echo"])
                echo = client.spawn(group.across_cluster())
                with pytest.raises(motet.Error, match="wait until this client is up: no member") as early:
                    await echo.ask(Ping())
                assert early.value.retriable
                await client.cluster.wait_up()
                assert await echo.ask(Ping(1)) == Ping(1)
                with pytest.raises(motet.Error, match="has this role of router.use-roles: gpu$"):
                    await client.spawn(group.across_cluster(use_roles=["web", "gpu"])).ask(Ping())

    TestKit(1).run(story())


async def test_a_handler_is_the_sender_in_another_system(system):
    replies = []
    async with motet.System(LOCAL) as other:
        echo = other.spawn(lambda context, message: context.reply(Ping(message.number + 1)))
        system.spawn(lambda context, ping: replies.append(ping) if ping.number else echo.tell(ping)).tell(Ping())
        await until(lambda: replies, "the reply")
    assert replies == [Ping(1)]
