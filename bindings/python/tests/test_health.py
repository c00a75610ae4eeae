"""Whether a node is alive and ready, by reports of the program and by the state of its event loop."""

import asyncio
import contextlib
import http.client
import locale
import re
import socket
import subprocess
import threading
import time
from collections.abc import AsyncIterator

import pytest
from conftest import PATIENCE, until

import motet
from motet.testkit import TestKit


async def test_the_program_says_what_is_not_ready(system):
    system.check_ready()
    system.report_health("catalogue", "is being loaded")
    with pytest.raises(motet.Error, match="catalogue: is being loaded") as refused:
        system.check_ready()
    assert refused.value.code is motet.Code.INVALID_STATE
    system.report_health("catalogue", None)
    system.check_ready()


def is_alive(system):
    try:
        system.check_alive()
    except motet.Error:
        return False
    return True


@pytest.mark.settings({"health.stalled-after": "50ms"})
async def test_a_blocked_event_loop_is_noticed(system):
    """The handler blocks the loop until another thread has noticed it. Meanwhile, messages wait for another actor."""
    begun, seen, errors = threading.Event(), threading.Event(), []

    def watch(system):
        begun.wait(PATIENCE)
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline and not seen.is_set():
            try:
                system.check_alive()
            except motet.Error as error:
                errors.append(str(error))
                if "/user/blocker with test.Block" in str(error):  # the engine knows the type after a second
                    seen.set()
            time.sleep(0.01)

    neighbour = system.spawn(lambda context, message: None, "neighbour")

    def block(context, message):
        neighbour.tell(motet.Message("test.Wait"))
        begun.set()
        seen.wait(PATIENCE)

    watcher = threading.Thread(target=watch, args=(system,))
    watcher.start()
    system.spawn(block, "blocker").tell(motet.Message("test.Block"))
    await until(seen.is_set, "that the loop was blocked")
    watcher.join()
    assert all('"polled"' in each and "/user/blocker" in each for each in errors), errors
    await until(lambda: is_alive(system), "the recovery")


@pytest.mark.parametrize("durable", [True, False])
async def test_a_method_that_ignores_its_cancel_fails_the_check_and_is_not_committed(durable):
    release = threading.Event()

    class Door(motet.Entity, name="doors", durable=durable):
        pushes: int = 0

        @motet.blocking
        def push(self) -> None:
            self.pushes += 1
            release.wait(PATIENCE)

        async def count(self) -> int:
            return self.pushes

    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    settings = {"cluster.url": "memory", "log.level": "off", "health.stalled-after": "1s"}
    async with motet.System({**settings, "http.enabled": True, "http.port": port}) as system:
        system.host(Door)
        push = asyncio.ensure_future(motet.call(system.entity(Door, "front").push(), timeout=PATIENCE))
        await until(lambda: not is_alive(system), "that the method blocks its key")
        with pytest.raises(motet.Error, match="doors.push of doors/front was canceled, but has not stopped"):
            system.check_alive()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, PATIENCE)) as probe:
            probe.request("GET", "/alive", headers={"X-Forwarded-For": "192.0.2.1"})
            assert probe.getresponse().read() == b"canceled work has not stopped\n", "a stranger sees no key"
        release.set()
        with pytest.raises(motet.Error):
            await push
        assert await system.entity(Door, "front").count() == 0
        await until(lambda: is_alive(system), "the recovery")


@pytest.mark.parametrize("outage", [8, 18])
def test_a_method_has_its_whole_time_after_an_outage_of_the_store(outage):
    class Till(motet.Entity, name="tills"):
        count: int = 0

        async def add(self, seconds: float = 0) -> int:
            await asyncio.sleep(seconds)
            self.count += 1
            return self.count

    async def main():
        async with motet.System({"cluster.url": "memory", "log.level": "off", "health.stalled-after": "10s"}) as system:
            till = system.spawn(Till, "till")
            await till.add()
            kit.store_away()
            motet.tell(till.add())
            slow = asyncio.ensure_future(motet.call(till.add(outage + 8), timeout=100))
            await asyncio.sleep(outage)
            kit.store_away(False)
            assert await slow == 3

    kit = TestKit(1)
    kit.run(main())


@pytest.mark.parametrize("durable", [True, False])
def test_a_stream_is_canceled_only_when_its_items_stop_and_so_is_a_hook(durable):
    hangs = [True]

    class Chat(motet.Entity, name="chats", durable=durable):
        async def pre_start(self):
            await asyncio.sleep(3600 if hangs and hangs.pop() else 0)

        async def talk(self) -> AsyncIterator[int]:
            for pause in 400, 400, 400, 3600, 0:
                yield pause
                await asyncio.sleep(pause)

    async def main():
        async with motet.System({"cluster.url": "sqlite:kit.db", "log.level": "off"}) as system:
            system.host(Chat)
            with contextlib.suppress(motet.Error):
                await motet.untyped(system.entity(Chat, "ada")).ask(motet.Message("test.Wake"), timeout=700)
            items, begun = [], kit.now
            with pytest.raises(motet.FailedError):
                async for item in motet.stream(system.entity(Chat, "ada").talk(), timeout=9000):
                    items.append(item)
            assert items == [400, 400, 400, 3600] and 1800 <= kit.now - begun < 1810

    kit = TestKit(1)
    kit.run(main())


def test_metrics_have_a_point_in_every_locale(tmp_path, monkeypatch):
    made = subprocess.run(
        ["localedef", "-i", "de_DE", "-f", "UTF-8", tmp_path / "de_DE.UTF-8"], capture_output=True, text=True
    )
    assert made.returncode == 0, made.stderr
    monkeypatch.setenv("LOCPATH", str(tmp_path))
    before = locale.setlocale(locale.LC_ALL)
    locale.setlocale(locale.LC_ALL, "de_DE.UTF-8")
    try:
        assert locale.localeconv()["decimal_point"] == ","
        with motet.System({"log.level": "off", "remote.enabled": False}) as system:
            begun, release = threading.Event(), threading.Event()

            def block(context, message):
                begun.set()
                release.wait(PATIENCE)

            system.spawn(block, "slow").tell(motet.Message("test.Block"))
            assert begun.wait(PATIENCE)
            system.spawn(lambda context, message: None, "next").tell(motet.Message("test.Wait"))
            deadline = time.monotonic() + PATIENCE
            while not (fraction := re.search(r'stalled_seconds\{dispatcher="polled"\} 0\D\d', system.metrics())):
                assert time.monotonic() < deadline
            release.set()
        assert fraction[0][-2] == "."
    finally:
        locale.setlocale(locale.LC_ALL, before)
