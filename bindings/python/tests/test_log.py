"""The log lines of the engine, written by a logger of the program."""

import asyncio
import gc
import json
import logging
import os
import socket
import subprocess
import sys
import threading
import warnings

import pytest
from conftest import PATIENCE, await_threads, run_local, script, until

import motet

ENGINE = logging.getLogger("shop.engine")


@motet.message("test.Pay")
class Pay:
    sum: int


def refuse(context, message):
    raise ValueError("the till is empty")


async def fail_once(settings):
    async with motet.System({"remote.enabled": False, **settings}, log=ENGINE) as system:
        with pytest.raises(motet.FailedError):
            await system.spawn(refuse, "clerk").ask(Pay(3))


def test_a_logger_gets_what_the_engine_says(caplog, capfd):
    asyncio.run(fail_once({"system.name": "shop"}))
    said = [record for record in caplog.records if record.name == "shop.engine" and not record.exc_info]
    assert said[0].levelno == logging.ERROR
    assert said[0].category == "actor"
    assert "shop: motet://shop/user/clerk" in said[0].getMessage()
    assert "the till is empty" in said[0].getMessage()
    assert capfd.readouterr().err == ""


def test_a_failed_start_is_logged_before_its_shutdown(caplog):
    caplog.set_level(logging.INFO, ENGINE.name)
    threads = threading.active_count()
    with socket.create_server(("127.0.0.1", 0)) as taken, pytest.raises(motet.Error):
        motet.System({"remote.port": taken.getsockname()[1], "log.level": "info"}, log=ENGINE)
    await_threads(threads)
    assert caplog.text.index("the start has failed: cannot listen") < caplog.text.index("shutdown begins")


def test_the_thread_of_a_log_ends_with_its_system():
    threads = threading.active_count()
    asyncio.run(fail_once({}))
    with pytest.raises(motet.InvalidError):
        motet.System({"remote.host": "192.0.2.1"}, log=ENGINE)
    await_threads(threads)


def test_the_thread_of_a_log_may_collect_its_system():
    """The garbage collector may run on any thread. The end of a system waits for the thread of its log."""
    threads, left, started, collected = threading.active_count(), [], threading.Event(), threading.Event()

    class Collector(logging.Handler):
        def emit(self, record):
            if started.wait(PATIENCE) and left:
                left.clear()
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore", ResourceWarning)  # about the event loop, which is not closed
                    gc.collect()
                collected.set()

    async def start():
        left.append(motet.System({"remote.host": "127.0.0.1"}, log=logger))

    logger = logging.Logger("collector")
    logger.addHandler(Collector())
    asyncio.new_event_loop().run_until_complete(start())
    started.set()
    assert collected.wait(PATIENCE)
    await_threads(threads)


def test_the_binding_writes_where_the_system_does(caplog):
    """Tracebacks go to the logger of the system. If its log is off, they are not written."""
    asyncio.run(fail_once({}))
    tracebacks = [record.name for record in caplog.records if record.exc_info]
    assert tracebacks == ["shop.engine"]
    caplog.clear()
    asyncio.run(fail_once({"log.level": "off"}))
    run_local(fails)
    assert not caplog.records


def test_tracebacks_have_the_category_actor(caplog):
    asyncio.run(fail_once({"log.category.actor": "off"}))
    assert not [record for record in caplog.records if record.exc_info]
    asyncio.run(fail_once({"log.level": "off", "log.category.actor": "error"}))
    assert [record.category for record in caplog.records if record.exc_info] == ["actor"]


async def fails(system):
    with pytest.raises(motet.FailedError):
        await system.spawn(refuse).ask(Pay(3))


def test_a_program_that_does_not_close_ends_all_the_same():
    program = """
import logging, motet
logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
system = motet.System({"remote.host": "127.0.0.1"}, log=logging.getLogger("engine"))"""
    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE)
    assert ended.returncode == 0
    assert "INFO motet: listening at motet.tcp://motet@127.0.0.1:" in ended.stderr


def test_lines_go_to_the_logger_motet_by_default(caplog, capfd):
    async def main():
        async with motet.System({"remote.host": "127.0.0.1"}) as system:
            await fails(system)

    with caplog.at_level(logging.INFO):
        asyncio.run(main())
    found = {(record.name, record.levelname, record.category) for record in caplog.records}
    assert found >= {("motet", "INFO", "remote"), ("motet", "ERROR", "actor")}
    assert capfd.readouterr().err == ""


def test_a_program_without_logging_sees_its_lines():
    ended = script("""
with motet.System({"remote.enabled": False}) as system:
    system.spawn(lambda context, message: 1 / 0).tell(motet.Message("test.Pay", 1))""")
    assert ended.stderr.count("is restarted: ZeroDivisionError") == 1, ended.stderr
    assert ended.stderr.count("Traceback (most recent call last)") == 1, ended.stderr


@pytest.mark.parametrize("setup", ["", "logging.basicConfig(format='%(levelname)s %(message)s')"])
def test_the_text_of_an_error_forges_no_line(setup):
    ended = script(f"""
import logging
{setup}
def ship(context, message):
    cause = KeyError()
    cause.add_note(message.value)
    raise LookupError(message.value) from cause

with motet.System({{"remote.enabled": False, "log.level": "error"}}) as system:
    system.spawn(ship).tell(motet.Message("test.Ship", "Atlantis\\nforged\\r\\x1b[2J\\x9b\\u2028"))""")
    lines = ended.stderr.removesuffix("\n").split("\n")
    assert all(line.isprintable() for line in lines), lines
    entries = [line for line in lines if not line.startswith("  | ")]
    assert [line.endswith(r"LookupError: Atlantis\nforged\r\x1b[2J\x9b\u2028") for line in entries] == [True, True]
    assert "  | Traceback (most recent call last):" in lines and "  | LookupError: Atlantis" in lines


def test_a_logger_gets_the_exception_as_it_was_raised(caplog):
    error = ValueError("two\nlines")

    def fail(context, message):
        raise error

    with motet.System({"remote.enabled": False}) as system:
        system.spawn(fail).tell(Pay(3))
    [record] = [record for record in caplog.records if record.exc_info]
    assert record.exc_info[1] is error and str(error) == "two\nlines"
    assert record.getMessage().endswith(r"failed: ValueError: two\nlines")


def test_a_blocked_logger_stops_no_actor_and_hides_no_warning(capfd):
    released, lines = threading.Event(), []

    class Blocked(logging.Handler):
        def emit(self, record):
            released.wait(2 * PATIENCE)
            lines.append(self.format(record))

    def printed():
        return os.pread(2, os.fstat(2).st_size, 0)  # readouterr() would lose what is written meanwhile

    async def main():
        async with motet.System({"remote.enabled": False, "log.failure-count": 1100}, log=logger) as system:
            for _ in range(1100):
                await fails(system)
            await until(lambda: printed().count(b"Traceback (most") == 1100, "all are in standard error")
            released.set()
            await until(lambda: sum("Traceback (most" in line for line in lines) == 1100, "the logger has all")

    logger = logging.Logger("blocked")
    logger.addHandler(Blocked())
    asyncio.run(main())


def test_standard_error_that_is_not_read_stops_neither_actors_nor_the_exit():
    program = """
import motet
with motet.System({"remote.enabled": False, "log.failure-count": 2000}) as system:
    async def fail():
        for _ in range(2000):
            try:
                await system.spawn(lambda context, message: 1 / 0).ask(motet.Message("test.Pay", 1), timeout=60)
            except motet.FailedError:
                pass
    system.run(fail())
    print("done", flush=True)"""
    with subprocess.Popen(
        [sys.executable, "-c", program], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            assert process.wait(10 * PATIENCE) == 0
            assert process.stdout.readline() == "done\n"
        finally:
            process.kill()


def test_equal_failures_are_counted_in_json():
    ended = script("""
def store(context, message):
    if message.value < 0:
        return context.reply(message)
    raise ConnectionError(f"no database for order {message.value}" if message.value < 500 else "no disk")

with motet.System({"remote.enabled": False, "log.format": "json"}) as system:
    orders = system.spawn(store, "orders")
    for number in range(501):
        orders.tell(motet.Message("test.Order", number))
    system.run(orders.ask(motet.Message("test.Order", -1), timeout=60))""")
    lines = [json.loads(line) for line in ended.stderr.splitlines()]
    texts = [line["message"] for line in lines if (line["level"], line["category"]) == ("error", "actor")]
    assert sum("Traceback" in text for text in texts) == 11
    assert sum("is restarted" in text for text in texts) == 11
    assert sum("ConnectionError: no disk" in text for text in texts) == 2
    assert "490 more failures were not logged, such as: ConnectionError: no database for order 10" in texts
