"""Direct asks: the rules of docs/internals/direct-messages.md.

An immutable direct reply arrives as the object that was sent.
"""

import asyncio
import gc
import sys
import threading
import time
import weakref

import pytest
from conftest import LOCAL, PATIENCE, run_local, until

import motet
from motet import Code
from motet.testkit import Probe, TestKit


@motet.message("direct.asks.Note")
class Note:
    word: str = ""
    number: int = 0
    padding: bytes = b""


@motet.message("direct.asks.Box")
class Box:
    items: list[int]


@motet.message("direct.asks.Pointer")
class Pointer:
    ref: motet.ActorRef


LARGE = bytes(1024)
NOTE = Note("direct")


def echo(context, message):
    context.reply(message)


async def async_echo(context, message):
    await asyncio.sleep(0)
    context.reply(message)


async def thread_echo(context, message):
    await asyncio.to_thread(context.reply, message)


def telling_echo(context, message):
    context.sender.tell(message)


def dead_letters(system):
    probe = Probe(system)
    system.events.subscribe(probe.ref, "dead-letters")
    return probe


def is_settled(system):
    return not system._node.asks.pending and not system._node.asks.futures


async def is_direct(target):
    """A slow machine can promote an ask, so it has several tries."""
    return any([await target.ask(NOTE, PATIENCE) is NOTE for _ in range(3)])


async def failure_of(ask):
    with pytest.raises(motet.Error) as failed:
        await ask
    return failed.value


@pytest.mark.parametrize("handler", [echo, async_echo, thread_echo, telling_echo])
def test_an_ask_and_its_reply_keep_the_object(handler):
    async def main(system):
        target = system.spawn(handler, "target")
        assert await is_direct(target) and await is_direct(await system.resolve("/user/target"))
        assert await asyncio.to_thread(asyncio.run, is_direct(target))
        assert await asyncio.to_thread(system.run, is_direct(target))
        assert is_settled(system)

    run_local(main)


def test_a_question_and_its_reply_are_values():
    async def main(system):
        def change(context, box):
            context.reply(box)
            box.items.append(3)

        target, box = system.spawn(change), Box([1])
        ask = asyncio.create_task(target.ask(box, PATIENCE))
        await asyncio.sleep(0)
        box.items.append(2)
        assert await ask == Box([1]) and box == Box([1, 2])

    run_local(main)


def test_a_reply_gets_the_verdict_of_an_encoded_one():
    async def main(system):
        for reply, expected in [
            (Note(padding=LARGE * 1000),) * 2,
            (Box((1,)), Box([1])),
            (motet.Message("direct.asks.Note", {}), Note()),
        ]:
            assert (
                await system.spawn(lambda context, _, reply=reply: context.reply(reply)).ask(NOTE, PATIENCE) == expected
            )
        invalid = system.spawn(lambda context, _: context.reply(Box(["a"])))
        assert "items[0]" in str(await failure_of(invalid.ask(NOTE, PATIENCE)))
        with pytest.raises(ValueError, match="items"):
            await invalid.ask(Box(["a"]))
        assert "items[0]" in str(await failure_of(invalid.ask(NOTE, float("inf"))))
        assert is_settled(system)

    run_local(main)


@pytest.mark.parametrize(
    "first, second", [(b"", b""), (b"", LARGE), (LARGE, b"")], ids=["direct", "large second", "large first"]
)
def test_a_second_reply_is_a_dead_letter(first, second):
    async def main(system):
        letters, codes = dead_letters(system), []

        def twice(context, message):
            codes.extend(
                [context.sender.tell(Note("first", padding=first)), context.sender.tell(Note("second", padding=second))]
            )

        assert (await system.spawn(twice).ask(NOTE, PATIENCE)).word == "first"
        letter = await letters.expect(motet.DeadLetter)
        assert letter.cause is Code.STOPPED and "/temp/" in letter.target and codes == [Code.OK, Code.STOPPED]

    run_local(main)


def test_of_the_replies_of_threads_one_wins():
    async def main(system):
        letters, barrier = dead_letters(system), threading.Barrier(3)

        def reply(sender, number):
            barrier.wait(PATIENCE)
            if number == 0:
                assert "/temp/" in sender.path
            sender.tell(Note(number=number))

        async def race(context, message):
            await asyncio.gather(*(asyncio.to_thread(reply, context.sender, number) for number in range(3)))

        target = system.spawn(race)
        for _ in range(50):
            assert (await target.ask(NOTE, PATIENCE)).number in range(3)
            assert [(await letters.expect(motet.DeadLetter)).cause for _ in range(2)] == [Code.STOPPED] * 2

    run_local(main)


@pytest.mark.parametrize("way", ["path", "forward", "field", "sender", "stash", "later"])
def test_the_sender_of_an_ask_is_a_whole_reference(way):
    async def main(system):
        other, kept = system.spawn(echo), []
        pointed = system.spawn(lambda context, pointer: pointer.ref.tell(NOTE))

        def pass_on(context, message):
            kept.append(context.sender)
            if way == "path":
                assert len({context.sender, context.sender}) == 1
                system.ref(context.sender.path).tell(message)
            elif way == "forward":
                context.forward(other)
            elif way == "field":
                pointed.tell(Pointer(context.sender))
            elif way == "sender":
                other.tell(message, context.sender)
            elif way == "stash" and len(kept) == 1:
                context.stash()
                context.unstash_all()
            elif way == "stash":
                context.reply(message)
            else:
                asyncio.get_running_loop().call_soon(context.reply, message)

        assert await system.spawn(pass_on).ask(NOTE, PATIENCE) == NOTE
        assert is_settled(system)

    run_local(main)


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("result", [None, "ignored"])
@pytest.mark.parametrize("end, code", [("stop", Code.STOPPED), ("fail", Code.FAILED)])
def test_an_unanswered_ask_ends_with_the_instance(end, code, result, waits):
    async def main(system):
        def silent(context, message):
            if message.word == "fail":
                raise RuntimeError("as told")
            if message.word == "stop":
                context.stop()
            return asyncio.sleep(0, result) if waits else result

        target = system.spawn(silent)
        ask = asyncio.create_task(target.ask(NOTE, PATIENCE))
        await asyncio.sleep(0)
        target.tell(Note(end))
        failure = await failure_of(ask)
        assert failure.code is code and "before it had answered" in str(failure)

    run_local(main)


def test_a_forwarded_ask_outlives_the_first_actor():
    async def main(system):
        probe = Probe(system)
        relay = system.spawn(lambda context, message: context.forward(probe.ref))
        ask = asyncio.create_task(relay.ask(NOTE, PATIENCE))
        await probe.expect(Note)
        await relay.graceful_stop(PATIENCE)
        probe.sender.tell(NOTE)
        assert await ask == NOTE

    run_local(main)


def test_asks_in_a_full_or_stopped_mailbox_fail():
    async def main(system):
        gate, begun = asyncio.Event(), []
        target = system.spawn(
            motet.Props(lambda context, message: begun.append(1) or gate.wait()).with_mailbox(name="small")
        )
        target.tell(NOTE)
        await until(lambda: begun, "the handler waits")
        asks = [asyncio.create_task(failure_of(target.ask(NOTE, PATIENCE))) for _ in range(6)]
        assert (await asks.pop()).code is Code.MAILBOX_FULL
        target.stop()
        gate.set()
        assert [failure.code for failure in await asyncio.gather(*asks)] == [Code.STOPPED] * 5

    run_local(main, **{"actor.mailbox.small.capacity": 4})


@pytest.mark.parametrize("other_loop", [False, True])
def test_an_ask_times_out_while_it_waits_or_is_handled(other_loop):
    async def main(system):
        gate, letters = asyncio.Event(), dead_letters(system)

        async def slow(context, message):
            await gate.wait()
            context.reply(message)

        async def ask_twice():
            return await asyncio.gather(*(failure_of(target.ask(NOTE, 0.1)) for _ in range(2)))

        target = system.spawn(slow, "slow")
        for failure in await (asyncio.to_thread(asyncio.run, ask_twice()) if other_loop else ask_twice()):
            assert (
                failure.code is Code.TIMEOUT and "direct.asks.Note to " in str(failure) and "/user/slow" in str(failure)
            )
            assert "no answer within 100 ms" in str(failure)
        gate.set()
        late_reply_or_not_begun, not_begun = [(await letters.expect(motet.DeadLetter)).cause for _ in range(2)]
        assert late_reply_or_not_begun in (Code.STOPPED, Code.TIMEOUT) and not_begun == Code.TIMEOUT
        await until(lambda: not system._node.asks.ticking, "the end of the ticks")
        assert is_settled(system)

    run_local(main)


def test_a_reply_after_the_timeout_of_a_blocked_loop_is_late():
    async def main(system):
        def block(context, message):
            time.sleep(message.number / 1000)
            context.reply(message)

        target, letters = system.spawn(block), dead_letters(system)
        assert await is_direct(target)
        assert (await failure_of(target.ask(Note(number=100), 0.06))).code is Code.TIMEOUT
        assert (await letters.expect(motet.DeadLetter)).cause is Code.STOPPED

    run_local(main)


def test_an_old_ask_is_handed_over_and_answered():
    async def main(system):
        async def slow(context, message):
            await until(lambda: system._node.asks.futures, "the promotion")
            context.reply(message)

        assert await system.spawn(slow).ask(NOTE, PATIENCE) == NOTE

    run_local(main)


def test_a_kit_times_an_ask_out_in_its_own_time():
    async def story():
        async with motet.System(LOCAL) as system:
            seen = []
            target, begun = system.spawn(lambda context, message: seen.append(message) or asyncio.sleep(700)), kit.now
            assert (await failure_of(target.ask(NOTE, 600))).code is Code.TIMEOUT
            assert kit.now - begun == pytest.approx(600, abs=0.1) and seen[0] is NOTE
            await asyncio.sleep(200)

    kit = TestKit()
    kit.run(story())


def test_a_close_fails_the_asks_of_all_loops():
    async def main(system):
        kept = []

        def keep(context, message):
            kept.append(context.sender)
            return context.reply(message) if message.word == "answer" else asyncio.Event().wait()

        target = system.spawn(keep)
        await target.ask(Note("answer"), PATIENCE)
        asks = [asyncio.create_task(failure_of(target.ask(NOTE, PATIENCE)))]
        asks.append(asyncio.create_task(asyncio.to_thread(asyncio.run, failure_of(target.ask(NOTE, PATIENCE)))))
        await until(
            lambda: len(kept) == 2 and len(system._node.asks.pending) + len(system._node.asks.futures) == 2, "both asks"
        )
        with pytest.raises(motet.TimeoutError):
            await system.close(0.05)
        assert [failure.code for failure in await asyncio.gather(*asks)] == [Code.CLOSED] * 2
        assert (await failure_of(target.ask(NOTE))).code is Code.CLOSED
        assert all("/temp/" in sender.path and sender.tell(NOTE) is not Code.OK for sender in kept) and is_settled(
            system
        )

    run_local(main)


def test_asks_and_tells_of_threads_stay_in_order():
    async def main(system):
        seen = {word: [] for word in "abc"}

        def record(context, note):
            seen[note.word].append(note.number)
            if context.sender is not None:
                context.reply(note)

        async def send(word):
            for number in range(0, 900, 3):
                target.tell(Note(word, number, LARGE if number % 5 == 0 else b""))
                ask = asyncio.create_task(
                    target.ask(Note(word, number + 1, LARGE if number % 7 == 0 else b""), PATIENCE)
                )
                await asyncio.sleep(0)
                target.tell(Note(word, number + 2))
                assert (await ask).number == number + 1

        target = system.spawn(record)
        await asyncio.gather(send("a"), *(asyncio.to_thread(asyncio.run, send(word)) for word in "bc"))
        await target.graceful_stop(PATIENCE)
        assert seen == {word: list(range(900)) for word in "abc"} and is_settled(system)

    run_local(main)


def test_an_ask_carries_its_trace_and_leaves_the_scope_alone():
    async def main(system):
        traces = []
        target = system.spawn(
            lambda context, message: traces.append(motet.current_traceparent()) or context.reply(message)
        )
        with system.span("step") as span:
            assert await is_direct(target)
            assert set(traces) == {span.traceparent} == {motet.current_traceparent()} != {None}

    run_local(main)


def test_a_task_that_cancels_or_exits_holds_up_no_other_reply():
    async def ask(target, then):
        await target.ask(NOTE, PATIENCE)
        return then()

    async def begin():
        system = motet.System(LOCAL)
        target = system.spawn(echo)
        assert await is_direct(target)
        tasks.extend(asyncio.create_task(ask(target, then)) for then in (lambda: tasks[1].cancel(), int, sys.exit, int))
        return system

    tasks = []
    with asyncio.Runner() as runner:
        system, loop = runner.run(begin()), runner.get_loop()
        with pytest.raises(SystemExit):
            loop.run_until_complete(asyncio.wait(tasks, timeout=PATIENCE))
        assert loop.run_until_complete(asyncio.wait_for(tasks[3], PATIENCE)) == 0
        assert tasks[0].result() and tasks[1].cancelled() and isinstance(tasks[2].exception(), SystemExit)
        loop.run_until_complete(system.close())


def test_an_answered_ask_keeps_nothing():
    @motet.message("direct.asks.Tracked")
    class Tracked:
        pass

    async def main(system):
        kept = []
        target = system.spawn(lambda context, message: kept.append(context.sender) or context.reply(NOTE))
        future = weakref.ref(waiting := target._ask(Tracked(), PATIENCE))
        await waiting
        del waiting
        await asyncio.sleep(0)
        gc.collect()
        assert kept and future() is None

    run_local(main)
