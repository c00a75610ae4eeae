"""System: the threads of handlers, closing, settings, and unusual actions of a process."""

import asyncio
import gc
import operator
import os
import pickle
import resource
import threading
import time

import pytest
from conftest import LOCAL, PATIENCE, await_threads, run_local, script, until

import motet
from motet import _native


@motet.message("test.Work")
class Work:
    number: int = 0


def echo(context, message):
    context.reply(message)


def test_without_a_loop_handlers_run_in_a_thread_of_their_own():
    threads = set()

    async def where(context, message):
        threads.add(threading.current_thread())
        await asyncio.sleep(0)
        context.reply(message)

    with motet.System(LOCAL) as system:
        ref = system.spawn(where)
        assert system.run(ref.ask(Work(3))) == Work(3)
        assert threading.current_thread() not in threads and len(threads) == 1
        with pytest.raises(ValueError, match="no"):
            system.run(_fails())
    assert system.closed
    with pytest.raises(motet.ClosedError):
        system.spawn(echo)
    assert ref.tell(Work()) == motet.Code.CLOSED


async def _fails():
    raise ValueError("no")


def test_the_thread_of_a_system_ends_with_it():
    """Every caller of close() gets its result, from any thread, however soon the thread ends."""
    threads = threading.active_count()
    for _ in range(100):
        with motet.System(LOCAL):
            pass
        system = motet.System(LOCAL)
        system.run(system.close())
        system.run(system.close())  # again, when its loop has ended or is about to end
        other = motet.System(LOCAL)
        asyncio.run(other.close())
        asyncio.run(other.close())
    await_threads(threads)


def test_another_loop_may_close_and_wait():
    async def main(system):
        waiting = asyncio.create_task(system.wait_closed())
        await asyncio.sleep(0)
        await system.close()
        await waiting

    with motet.System(LOCAL) as system:
        asyncio.run(asyncio.wait_for(main(system), 60))
        assert system.closed


def test_a_plain_thread_waits_for_an_ask():
    async def main(system):
        echo = system.spawn(
            lambda context, message: context.reply(motet.Message("test.Trace", motet.current_traceparent()))
        )
        with system.span("request") as span:
            reply = await asyncio.to_thread(lambda: system.run(echo.ask(motet.Message("test.Hello"), PATIENCE)))
        assert reply.value == span.traceparent
        return system, echo

    system, echo = run_local(main)
    with pytest.raises(motet.ClosedError):
        system.run(echo.ask(motet.Message("test.Hello")))


def test_run_does_not_wait_for_a_loop_that_has_stopped():
    async def start():
        return motet.System(LOCAL)

    with asyncio.Runner() as runner:
        system = runner.run(start())
        with pytest.raises(RuntimeError, match="does not run"):
            system.run(asyncio.sleep(0))


def test_the_two_ways_are_not_mixed():
    async def main(system):
        with pytest.raises(RuntimeError, match="async with"):
            with system:
                pass
        with pytest.raises(RuntimeError, match="await instead"):
            system.run(_fails())

    run_local(main)
    with motet.System(LOCAL) as system:
        with pytest.raises(RuntimeError, match="inside the coroutine"):
            system.run(system.__aenter__())


def test_settings_are_checked_by_name_and_value():
    for settings, text in (
        ({"no.such.key": 1}, "no.such.key"),
        ({"remote.port": 70000}, "70000"),
        ({"remote.enabled": "perhaps"}, "perhaps"),
    ):
        with pytest.raises(motet.InvalidError, match=text):
            motet.System(settings)
    with pytest.raises(motet.Error) as missing:
        motet.System(file="/nonexistent/motet.toml")
    assert missing.value.code is motet.Code.IO and "/nonexistent/motet.toml" in str(missing.value)
    assert motet.parse_arguments(["--system.name=choir", "--x=a=b"]) == {"system.name": "choir", "x": "a=b"}
    for bad in ("system.name=x", "--system.name", "--=x"):
        with pytest.raises(ValueError, match="--key=value"):
            motet.parse_arguments([bad])


def test_settings_come_from_file_environment_and_code(tmp_path, monkeypatch):
    path = tmp_path / "motet.toml"
    path.write_text('[system]\nname = "file"\n[remote]\nenabled = false\n')
    with motet.System(file=path) as system:
        assert system.address == "motet://file"
    monkeypatch.setenv("MOTET_SYSTEM__NAME", "env")
    with motet.System(file=path, environment=True) as system:
        assert system.address == "motet://env"
    with motet.System({"system.name": "code"}, file=path, environment=True) as system:
        assert system.address == "motet://code" and system.uid != 0


async def test_closing_is_idempotent_and_stops_actors():
    started, stopped = [], []

    class Last(motet.Actor):
        def pre_start(self, context):
            started.append(1)

        async def post_stop(self, context):
            await asyncio.sleep(0.01)
            stopped.append(1)

    async with motet.System(LOCAL) as system:
        for _ in range(10):
            system.spawn(Last)
        await until(lambda: len(started) == 10, "the start")
        await asyncio.gather(system.close(), system.close())
        assert len(stopped) == 10
        await system.wait_closed()
    await system.close()


async def test_closing_cuts_off_what_does_not_end():
    system = motet.System(LOCAL)
    started = asyncio.Event()

    async def forever(context, message):
        started.set()
        await asyncio.sleep(3600)

    system.spawn(forever).tell(Work())
    await started.wait()
    with pytest.raises(motet.TimeoutError):
        await system.close(timeout=0.2)
    assert system.closed


def test_a_handler_that_is_cut_off_is_cancelled_without_a_word():
    result = script(
        """
ended = []

async def forever(context, message):
    try:
        context.reply(message)
        await asyncio.sleep(3600)
    finally:
        ended.append("cancelled")

try:
    with motet.System(LOCAL) as system:
        system.run(system.spawn(forever).ask(motet.Message("t.A", 1)))
        system.run(system.close(0.1))
except motet.TimeoutError:
    print(*ended, system.closed)
"""
    )
    assert (result.returncode, result.stdout, result.stderr) == (0, "cancelled True\n", "")


async def test_a_handler_may_close_the_system():
    async def close(context, message):
        await context.system.close()

    async with motet.System(LOCAL) as system:
        system.spawn(close).tell(Work())
        await asyncio.wait_for(system.wait_closed(), 60)


def test_many_systems_one_after_another():
    async def main():
        for _ in range(100):
            async with motet.System(LOCAL) as system:
                assert await system.spawn(echo).ask(Work(1)) == Work(1)

    def held():
        gc.collect()
        return len(os.listdir("/proc/self/fd")), len(os.listdir("/proc/self/task"))

    asyncio.run(main())
    before = held()
    asyncio.run(main())
    deadline = time.monotonic() + PATIENCE
    while not all(map(operator.le, held(), before, strict=True)):  # a thread may be listed shortly after join()
        assert time.monotonic() < deadline, f"{held()} descriptors and threads, there were {before}"
        time.sleep(0.005)


async def test_a_million_messages_do_not_grow_the_process(system):
    ref = system.spawn(lambda context, message: context.reply(message) if message.number % 1000 == 0 else None)

    async def round_trip(count):
        for start in range(0, count, 1000):
            for number in range(start + 1, start + 1000):
                ref.tell(Work(number))
            await ref.ask(Work(start))

    await round_trip(100_000)
    gc.collect()
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    await round_trip(900_000)
    gc.collect()
    assert resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before < 8 * 1024  # in KiB


def in_thread(call, *arguments):
    thread = threading.Thread(target=call, args=arguments)
    thread.start()
    return thread


def test_polling_lets_the_thread_run_that_brings_work():
    with motet.System(LOCAL) as system:
        node = system._node
        dispatcher, batch = _native.dispatcher_new(node.handle), _native.batch_new()
        props = _native.props_new_polled(dispatcher, 1)
        assert _native.dispatcher_take(dispatcher, batch, 1, 1) == ([], [], [])
        other = in_thread(lambda: _native.system_spawn(node.handle, props, None, None))
        checkouts, answers, tasks = _native.dispatcher_take(dispatcher, batch, 1, 60_000)
        other.join()
        assert [number for number, _ in checkouts] == [1] and checkouts[0][1][0][0] == _native.TYPE_PRE_START
        assert answers == [] and tasks == []
        _native.dispatcher_close(dispatcher)
        assert _native.dispatcher_take(dispatcher, batch, 1, 60_000) is None


def test_waiting_for_the_end_lets_the_thread_run_that_closes():
    with motet.System(LOCAL) as system:
        other = in_thread(_native.system_close, system._node.handle, 60 * 10**9)
        _native.system_wait(system._node.handle, 60 * 10**9)
        other.join()


async def test_telling_from_many_threads(system):
    received = []

    ref = system.spawn(lambda context, message: received.append(message.number))
    threads = [threading.Thread(target=lambda n=n: [ref.tell(Work(n)) for _ in range(500)]) for n in range(8)]
    for thread in threads:
        thread.start()
    await until(lambda: len(received) == 4000, "all messages")
    for thread in threads:
        thread.join()


@pytest.mark.parametrize(
    "text",
    [
        "system = motet.System(LOCAL); system.spawn(print).tell(motet.Message('t.A', 1))",
        "system = motet.System(LOCAL); system.spawn(print); sys.exit(0)",
        """
async def main():
    global system, ref
    system = motet.System(LOCAL)
    ref = system.spawn(lambda context, message: context.reply(message))
    await ref.ask(motet.Message("t.A", 1))
asyncio.run(main())""",
        """
def interrupted(thread):
    raise KeyboardInterrupt
threading.Thread.start = interrupted
try:
    motet.System(LOCAL)
except KeyboardInterrupt:
    pass""",
    ],
)
def test_ending_without_close_neither_hangs_nor_crashes(text):
    result = script(text)
    assert (result.returncode, result.stderr) == (0, "")


def test_ctrl_c_ends_a_script_that_waits():
    result = script(
        """
with motet.System(LOCAL) as system:
    ref = system.spawn(lambda context, message: None)
    try:
        print("waiting", flush=True)
        system.run(ref.ask(motet.Message("t.A", 1), timeout=60))
    except KeyboardInterrupt:
        print("interrupted", flush=True)""",
        interrupt_after="waiting",
    )
    assert result.returncode == 0 and "interrupted" in result.stdout, result.stderr


def test_ctrl_c_at_any_line_of_a_run_leaves_nothing_that_is_waited_for():
    result = script(
        """
lines = {motet.System.run.__code__, motet._runtime.node.Node.submit.__code__}
def interrupt_after(count):
    def trace(frame, event, argument):
        nonlocal count
        count -= event == "line"
        if count < 0:
            raise KeyboardInterrupt
        return trace
    return lambda frame, event, argument: trace if frame.f_code in lines else None
for count in range(100):
    try:
        with motet.System(LOCAL) as system:
            ref = system.spawn(lambda context, message: context.reply(message))
            sys.settrace(interrupt_after(count))
            system.run(ref.ask(motet.Message("t.A", 1)))
            sys.settrace(None)
            print("all lines", flush=True)
            break
    except KeyboardInterrupt:
        print("interrupted", flush=True)"""
    )
    assert result.returncode == 0 and result.stdout.endswith("interrupted\nall lines\n"), result.stderr


@pytest.mark.parametrize("handler", ["def leave", "async def leave"])
def test_an_exit_in_a_handler_closes_the_system_and_ends_the_program(handler):
    result = script(
        f"""
{handler}(context, message):
    sys.exit(7)
try:
    with motet.System(LOCAL) as system:
        system.spawn(leave).tell(motet.Message("t.A", 1))
        system.run(system.wait_closed())
finally:
    print(system.closed, system.uid)"""
    )
    assert (result.returncode, result.stdout) == (7, "True 0\n"), result.stderr


def test_ctrl_c_ends_an_event_loop_that_waits():
    result = script(
        """
async def main():
    async with motet.System(LOCAL) as system:
        system.spawn(lambda context, message: None)
        asyncio.get_running_loop().call_soon(lambda: print("waiting", flush=True))  # once it waits
        await system.run_until_terminated()
    print("closed", flush=True)
asyncio.run(main())""",
        interrupt_after="waiting",
    )
    assert result.returncode == 0 and "closed" in result.stdout, result.stderr


async def test_closing_while_a_thread_polls_is_safe():
    def take(dispatcher, results):
        results.append(_native.dispatcher_take(dispatcher, _native.batch_new(), 8, 60_000))

    for _ in range(50):
        results = []
        async with motet.System(LOCAL) as system:
            poller = in_thread(take, system._node.dispatcher, results)
        poller.join(60)
        assert not poller.is_alive() and results == [None]


def test_errors_have_code_name_and_class():
    from motet._base.errors import make_error

    assert isinstance(make_error(motet.Code.INVALID), ValueError)
    assert isinstance(make_error(motet.Code.TIMEOUT), TimeoutError)
    assert isinstance(make_error(motet.Code.CLOSED), motet.ClosedError)
    assert isinstance(make_error(motet.Code.FAILED, "why"), motet.FailedError)
    assert make_error(motet.Code.MAILBOX_FULL).retriable and not make_error(motet.Code.INVALID).retriable
    assert make_error(-4711).code is motet.Code.INTERNAL
    copy = pickle.loads(pickle.dumps(make_error(motet.Code.TIMEOUT, "late")))
    assert type(copy) is motet.TimeoutError and copy.code is motet.Code.TIMEOUT and str(copy) == "late"


def test_native_handles_are_checked():
    with pytest.raises(TypeError, match="motet_ref_t"):
        _native.ref_stop(object(), None)
    with pytest.raises(TypeError, match="motet_ref_t"):
        _native.ref_stop(_native.batch_new(), None)


def test_a_value_that_does_not_fit_its_field_raises_an_error_of_motet():
    @motet.message("system.Counted")
    class Counted:
        count: int

    with motet.System({"remote.enabled": False}) as system, pytest.raises(motet.InvalidError, match="count") as raised:
        system.ref("/user/missing").tell(Counted("many"))
    copy = pickle.loads(pickle.dumps(raised.value))
    assert (copy.code, copy.message) == (motet.Code.TYPE_MISMATCH, raised.value.message)
