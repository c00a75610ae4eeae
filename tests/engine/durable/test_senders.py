"""A process is a sender: its calls follow its own posts, and it waits for no other sender."""

import asyncio
import contextlib

import pytest

import motet
from motet.testkit import TestKit

SETTINGS = {"cluster.url": "sqlite:test.db", "log.level": "off"}
has_begun = asyncio.Event()  # the first run of add_when_moved


class Counter(motet.Entity, name="counters", partitions=1):
    count: int = 0

    async def add(self, seconds: float) -> None:
        if seconds == 0:
            raise RuntimeError("a bug")
        await asyncio.sleep(seconds)
        self.count += 1

    async def add_when_moved(self) -> None:
        if not has_begun.is_set():
            has_begun.set()
            await asyncio.Event().wait()
        self.count += 1

    async def read(self) -> int:
        return self.count


def host():
    system = motet.System(SETTINGS)
    system.host(Counter)
    return system


def run(story):
    async def scene():
        first_host = host()
        async with motet.System(SETTINGS) as own, motet.System(SETTINGS) as other:
            hosts = [first_host]
            await own.entity(Counter, "a").read()
            await story(kit, hosts, own.entity(Counter, "a"), other.entity(Counter, "a"))
        for each in hosts:
            with contextlib.suppress(motet.Error):
                await each.close()

    kit = TestKit(1)
    kit.run(scene())


async def post_all(counter, count, seconds=0.1):
    await asyncio.gather(*(motet.post(counter.add(seconds), idempotency_key=f"{n} {seconds}") for n in range(count)))


def test_only_the_sender_of_a_backlog_waits_for_it():
    async def story(kit, hosts, own, other):
        await post_all(own, 200)
        mine = asyncio.gather(*(motet.call(own.read()) for _ in range(3)))
        await asyncio.sleep(0.1)
        assert await other.read() < 50
        assert await mine == [200] * 3

    run(story)


def test_a_call_does_not_wait_for_later_posts():
    async def story(kit, hosts, own, other):
        await post_all(own, 50)
        read = asyncio.ensure_future(motet.call(own.read()))
        while not read.done():
            await motet.post(own.add(0.1))
            await asyncio.sleep(0.05)
        assert 50 <= read.result() < 100

    run(story)


@pytest.mark.parametrize("how", ["crash", "close"])
def test_a_call_follows_its_posts_to_their_next_host(how):
    async def story(kit, hosts, own, other):
        await post_all(own, 1000)
        read = asyncio.ensure_future(motet.call(own.read(), timeout=300))
        await asyncio.sleep(5)
        hosts.append(host())
        if how == "crash":
            kit.crash(1)
            with pytest.raises(motet.Error):
                await read
            await asyncio.sleep(30)
            read = asyncio.ensure_future(motet.call(own.read(), timeout=300))
        else:
            await hosts[0].close()
        assert await other.read() < 900
        assert await read == 1000

    run(story)


def test_a_call_that_waits_too_long_times_out_and_holds_up_nothing():
    async def story(kit, hosts, own, other):
        await post_all(own, 100)
        with pytest.raises(motet.Error) as caught:
            await motet.call(own.read(), timeout=4)
        assert caught.value.code is motet.Code.TIMEOUT
        assert await own.read() == 100

    run(story)


def test_repeated_posts_do_not_make_a_call_wait_for_ever():
    async def story(kit, hosts, own, other):
        await post_all(own, 50)
        await post_all(own, 50)
        assert await own.read() == 50

    run(story)


def test_failing_posts_hold_up_only_the_later_posts_of_their_process():
    async def story(kit, hosts, own, other):
        await post_all(own, 10, seconds=0)
        await motet.post(own.add(0.1))
        await post_all(other, 100)
        assert await own.read() < 50
        assert await other.read() == 100

    run(story)


def test_a_post_that_a_move_has_interrupted_keeps_its_place():
    async def story(kit, hosts, own, other):
        await motet.post(own.add_when_moved())
        await has_begun.wait()
        read = asyncio.ensure_future(motet.call(own.read(), timeout=200))
        hosts.append(host())
        with contextlib.suppress(motet.Error):
            await hosts[0].close()
        assert await read == 1

    run(story)
