"""The end of a system that the program does not close: with its event loop, or with the process."""

import asyncio
import contextlib
import gc
import threading

import pytest
from conftest import LOCAL, PATIENCE, script, until

import motet


@motet.message("test.Task")
class Task:
    number: int = 0


def echo(context, message):
    context.reply(message)


class Last(motet.Actor):
    stopped = 0

    def receive(self, context, message):
        context.reply(message)

    async def post_stop(self, context):
        await asyncio.sleep(0)
        Last.stopped += 1


async def start(behavior=echo):
    system = motet.System(LOCAL)
    ref = system.spawn(behavior)
    assert await ref.ask(Task(1)) == Task(1)
    return system, ref


def check_ended(system, ref, why="event loop has ended", is_abandoned=False):
    """Checks that every call on a system whose event loop has ended reports this and does not wait."""
    assert system.closed and system.uid == 0
    assert ref.tell(Task()) == motet.Code.CLOSED
    assert ref.tell(motet.Message("test.New", 1)) == motet.Code.CLOSED
    for call in (
        system.check_ready,
        system.cluster.state,
        system.metrics,
        lambda: system.spawn(echo),
        lambda: system.ref("/user/a"),
    ):
        with pytest.raises(motet.ClosedError, match=why):
            call()
    for question in (Task(1), motet.Message("test.Newer", 1)):
        with pytest.raises(motet.ClosedError, match=why):
            asyncio.run(ref.ask(question, PATIENCE))
    with (
        pytest.raises(motet.Error, match="before its actors had handled") if is_abandoned else contextlib.nullcontext()
    ):
        asyncio.run(system.wait_closed())
    asyncio.run(system.close())
    asyncio.run(system.close())


def test_system_closes_when_asyncio_run_ends():
    Last.stopped = 0
    check_ended(*asyncio.run(start(Last)))
    assert Last.stopped == 1


def test_system_closes_when_its_loop_is_closed():
    loop = asyncio.new_event_loop()
    system, ref = loop.run_until_complete(start())
    assert not system.closed
    assert loop.run_until_complete(ref.ask(Task(2))) == Task(2)
    loop.close()
    check_ended(system, ref)


def test_a_handler_that_does_not_end_is_cut_off_with_the_loop(caplog, monkeypatch):
    monkeypatch.setattr("motet._system.system.LAST_CLOSE", 0.1)

    async def hang(context, message):
        context.reply(message)
        await asyncio.sleep(3600)

    async def main():
        system = motet.System({**LOCAL, "log.level": "warning"})
        await system.spawn(hang).ask(Task())
        return system

    system = asyncio.run(main())
    assert system.closed
    assert {record.name for record in caplog.records} == {"motet"} and "was left open" in caplog.text


def test_another_loop_closes_a_system_whose_loop_stands_still():
    loop = asyncio.new_event_loop()
    system, ref = loop.run_until_complete(start())
    try:
        with pytest.raises(motet.TimeoutError):
            asyncio.run(system.close(0))  # this ends before the actors have stopped
        assert system.closed
    finally:
        loop.close()
    check_ended(system, ref, "is closed", is_abandoned=True)


def test_calls_of_other_threads_end_when_the_loop_does():
    """Whenever the loop ends, calls of other threads must return."""

    def call(system, ref, ended):
        for work in (ref.ask(Task(1), PATIENCE), system.wait_closed(), system.close()):
            try:
                asyncio.run(work)
            except motet.ClosedError:
                pass
        ended.append(True)

    for _ in range(50):
        ended, threads = [], []

        async def main(threads=threads, ended=ended):
            system, ref = await start()
            threads += [threading.Thread(target=call, args=(system, ref, ended), daemon=True) for _ in range(4)]
            for thread in threads:
                thread.start()

        asyncio.run(main())
        for thread in threads:
            thread.join(PATIENCE)
        assert len(ended) == 4


def test_run_and_close_of_other_threads_meet_the_end_of_the_loop():
    def close(system, ended):
        for _ in range(3):
            system.run(system.close())
            asyncio.run(system.close())
        ended.append(True)

    for _ in range(50):
        system, ended = motet.System(LOCAL), []
        threads = [threading.Thread(target=close, args=(system, ended), daemon=True) for _ in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(PATIENCE)
        assert len(ended) == 4


async def test_a_closed_system_leaves_nothing_to_its_loop(system):
    for _ in range(20):
        async with motet.System(LOCAL) as other:
            assert await other.spawn(echo).ask(Task(1)) == Task(1)
    del other
    tasks = len(asyncio.all_tasks())
    gc.collect()
    await asyncio.sleep(0)
    assert len(asyncio.all_tasks()) == tasks


MEMBER = """
seed = sys.argv[1]
SETTINGS = {"log.level": "off", "cluster.seed-nodes": seed}"""


@pytest.mark.parametrize(
    "program",
    [
        """
async def main():
    global system
    system = motet.System(SETTINGS)
    await system.cluster.wait_up()
asyncio.run(main())""",
        """
system = motet.System(SETTINGS)
system.run(system.cluster.wait_up())""",
        """
loop = asyncio.new_event_loop()
async def main():
    global system
    system = motet.System(SETTINGS)
    await system.cluster.wait_up()
loop.run_until_complete(main())""",
        """
import multiprocessing
def work():
    global system
    system = motet.System(SETTINGS)
    system.run(system.cluster.wait_up())
process = multiprocessing.get_context("fork").Process(target=work)
process.start()
process.join()
sys.exit(process.exitcode)""",
    ],
    ids=["asyncio.run", "thread", "loop that is not closed", "multiprocessing"],
)
def test_a_member_leaves_when_its_program_ends(program):
    """The other members see that it left, not that it failed."""
    seen = []

    async def main():
        async with motet.System({"log.level": "off"}) as system:
            system.cluster.join(system.address)
            await system.cluster.wait_up()

            async def watch():
                async for event in system.cluster.events():
                    seen.append(type(event))
                    if isinstance(event, motet.cluster.MemberRemoved):
                        break

            watching = asyncio.create_task(watch())
            result = await asyncio.to_thread(script, MEMBER + program, arguments=[system.address])
            assert result.returncode == 0, result.stderr
            await asyncio.wait_for(watching, PATIENCE)

    asyncio.run(main())
    assert motet.cluster.MemberLeft in seen and motet.cluster.MemberUnreachable not in seen


def test_a_daemon_thread_that_calls_the_library_does_not_abort_the_end():
    text = """
def look():
    while True:
        try:
            system.check_ready()
        except motet.Error:
            pass

with motet.System(LOCAL) as system:
    for _ in range(4):
        threading.Thread(target=look, daemon=True).start()
    system.run(asyncio.sleep(0.05))
sys.exit(3)
"""
    for _ in range(5):
        result = script(text)
        assert (result.returncode, result.stderr) == (3, "")


@pytest.mark.parametrize(
    "service",
    [
        """
async def main():
    async with motet.System(SETTINGS) as system:
        await system.cluster.wait_up()
        system.ref(seed + "/user/gate").tell(motet.Message("test.Up", system.address))
        await system.run_until_terminated()
asyncio.run(main())""",
        """
with motet.System(SETTINGS) as system:
    system.run(system.cluster.wait_up())
    system.ref(seed + "/user/gate").tell(motet.Message("test.Up", system.address))
    asyncio.run(system.run_until_terminated())""",
    ],
    ids=["coroutine", "thread"],
)
def test_a_service_that_was_declared_down_fails(service):

    up = []

    async def main():
        async with motet.System({"log.level": "off"}) as system:
            system.cluster.join(system.address)
            await system.cluster.wait_up()
            system.spawn(lambda context, message: up.append(message.value), "gate")
            process = asyncio.create_task(asyncio.to_thread(script, MEMBER + service, arguments=[system.address]))
            await until(lambda: up, "the start")
            system.cluster.down(up[0])
            return await process

    result = asyncio.run(main())
    assert result.returncode == 1 and "declared this node down" in result.stderr


STUCK = """
SETTINGS = {**LOCAL, "shutdown.phase-timeout": "100ms", "shutdown.phase.actor-system-terminate.timeout": "100ms"}
SETTINGS["actor.grace-period"] = "100ms"
def stuck(context, message):
    print("stuck", flush=True)
    threading.Event().wait()
async def serve(system):
    asyncio.get_running_loop().call_later(0, system.spawn(stuck).tell, motet.Message("test.Job"))
    await system.run_until_terminated()"""


@pytest.mark.parametrize(
    ("service", "text"),
    [
        (
            """
async def main():
    async with motet.System(SETTINGS) as system:
        await serve(system)
asyncio.run(main())""",
            "its event loop is still blocked",
        ),
        (
            """
with motet.System(SETTINGS) as system:
    asyncio.run(serve(system))""",
            "TimeoutError",
        ),
    ],
    ids=["coroutine", "thread"],
)
def test_a_service_whose_handler_blocks_the_loop_ends(service, text):
    result = script(STUCK + service, interrupt_after="stuck", timeout=2 * PATIENCE)
    assert result.returncode == 1 and text in result.stderr, result.stderr


def test_a_close_that_times_out_names_the_handler_that_blocks():
    began, released = threading.Event(), threading.Event()
    system = motet.System(LOCAL)
    system.spawn(echo, "idle")
    system.spawn(lambda context, message: (began.set(), released.wait(PATIENCE)), "report").tell(Task(1))
    assert began.wait(PATIENCE)
    try:
        with pytest.raises(motet.TimeoutError, match="a handler still runs in /user/report$"):
            asyncio.run(system.close(0.1))
    finally:
        released.set()
