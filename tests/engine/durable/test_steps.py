"""Posts under faults and beside calls, the entities that stay in memory, and the store of a node that has closed."""

import asyncio
import contextlib
import sqlite3
import time

import pytest
from conftest import LOCAL, PATIENCE, with_options

import motet
from motet import Code
from motet.testkit import Probe, TestKit, await_until

MEMBER = {"system.name": "Kit", "cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551", "log.level": "off"}


@motet.message("durable.Note")
class Note:
    text: str


class Counter(motet.Entity, name="counters", partitions=4):
    total: int = 0

    async def add(self, amount: int, then: str = "", seconds: float = 0) -> int:
        """then: the key that gets the same amount by a post."""
        await asyncio.sleep(seconds)
        self.total += amount
        if then:
            self.context.post(self.context.entity(Counter, then).add(amount))
        return self.total

    async def get(self) -> int:
        return self.total


def patiently(call):
    return motet.call(call, timeout=PATIENCE)


def simulate(story, seed=1, settings=LOCAL):
    """Runs a coroutine function with a kit, its first system and a probe."""
    kit = TestKit(seed)

    async def whole():
        system = motet.System(settings)
        await story(kit, system, Probe(system))

    kit.run(whole())


async def restart(kit, system, settings=LOCAL):
    kit.crash(1)
    await system.wait_closed()
    return motet.System(settings)


def test_posts_to_entities_count_once_under_faults():
    async def post(system, number):
        while True:
            try:
                call = system.entity(Counter, "a").add(1 << number, then="b")
                return await motet.post(call, idempotency_key=str(number), timeout=300)
            except motet.Error as error:  # a claim that arrives late takes the partition away
                assert error.code in (Code.NOT_STORED, Code.OUTCOME_UNKNOWN)

    async def story(kit, system, _):
        async def have_all():
            return [await patiently(system.entity(Counter, key).get()) for key in "ab"] == [0x100FFF] * 2

        kit.store_faults(0.3)
        for last in (4, 8, 12):  # each round repeats all earlier posts
            system.host(Counter)
            for number in range(last):
                await post(system, number)
            system = await restart(kit, system, MEMBER)
        kit.store_faults(0)
        system.host(Counter)
        await post(system, 20)
        await await_until(have_all, 300)
        with pytest.raises(motet.InvalidError, match="use 0 to 1"):
            kit.store_faults(2)

    simulate(story, settings=MEMBER)


@pytest.mark.parametrize("seconds", [0, 0.005, 0.3])
def test_a_call_sees_all_confirmed_posts_while_further_ones_arrive(seconds):
    async def story(_, system, __):
        system.host(Counter)

        async def caller(key):
            counter = system.entity(Counter, key)
            for number in range(1, 6):
                for _ in range(number):
                    await motet.post(counter.add(1, seconds=seconds), timeout=PATIENCE)
                asked = asyncio.ensure_future(patiently(counter.get()))
                await motet.post(counter.add(1, seconds=seconds), timeout=PATIENCE)
                assert await asked >= number * (number + 3) // 2 - 1
                await patiently(counter.get())

        await asyncio.gather(*map(caller, range(20)))

    simulate(story, settings=MEMBER)


def test_a_call_sees_the_post_that_a_passivated_instance_has_left(tmp_path):
    """The instance must end between the read of the post and its turn, which needs real threads."""

    async def caller(counter):
        for number in range(1, 51):
            await motet.post(counter.add(1), timeout=PATIENCE)
            assert await patiently(counter.get()) == number

    async def story():
        async with motet.System({"log.level": "off", "store.url": f"sqlite:{tmp_path}/motet.db"}) as system:
            system.host(with_options(Counter, partitions=2), passivate_after=0.002)
            await asyncio.gather(*(caller(system.entity(Counter, key)) for key in range(40)))

    asyncio.run(story())


def test_the_outcome_of_a_post_wakes_its_sender_on_a_node_with_other_entities():
    """Without a wake-up, each outcome would wait for the next poll of the store, a simulated second later."""

    async def story(_, system, probe):
        class Order(motet.Entity, name="orders", partitions=4):
            async def place(self) -> None:
                self.context.post(self.context.entity(Counter, "a").get(), done=self.placed())

            async def placed(self) -> None:
                probe.ref.tell(Note("placed"))

        system.host(Order)
        motet.System(MEMBER).host(Counter)
        for within in (60, 60, 0.5, 0.5, 0.5):  # during the first ones, the nodes find each other's entities
            motet.tell(system.entity(Order, 1).place())
            await probe.expect(Note("placed"), within=within)

    simulate(story, settings=MEMBER)


def test_a_post_that_is_parked_brings_its_last_failure():
    class Saga(motet.Entity, name="sagas", attempts=2):
        async def begin(self) -> None:
            self.context.post(self.connect(), failed=self.give_up(motet.OUTCOME))

        async def connect(self) -> None:
            raise ConnectionError(f"away in attempt {self.context.attempt}")

        async def give_up(self, outcome: motet.Failure) -> None:
            failures.append(outcome)

    async def story(_, system, __):
        await system.spawn(Saga, "saga").begin()
        [failure] = await await_until(lambda: failures)
        assert failure.code is Code.FAILED and "away in attempt 2" in failure.error

    failures = []
    simulate(story)


@pytest.mark.parametrize(("options", "left"), [({}, 0), ({"passivate_after": 0}, 200)])
def test_durable_entities_leave_the_memory_when_idle_or_too_many(options, left):
    running = set()

    class Resident(Counter):
        def pre_start(self):
            running.add(self)

        def post_stop(self):
            running.discard(self)

    async def story(_, system, __):
        system.host(Resident, **options)
        await patiently(system.entity(Counter, "hot").add(1))
        [hot] = running
        for key in range(1, 200):
            for each in key, "hot":
                await patiently(system.entity(Counter, each).add(1))
        assert hot in running and (len(running) == 200 if left else 40 < len(running) < 70)
        await asyncio.sleep(1800)
        assert len(running) == left
        assert await patiently(system.entity(Counter, 1).get()) == 1

    simulate(story, settings={**MEMBER, "store.cache-size": "100KiB"})


@pytest.mark.parametrize(("reads", "staying"), [(False, range(20, 21)), (True, range(1, 6))])
def test_rows_in_memory_count_toward_the_size_of_the_cache(reads, staying):
    running = set()

    class Album(motet.Entity, name="albums"):
        photos: motet.RowList[bytes]

        def pre_start(self):
            running.add(self)

        def post_stop(self):
            running.discard(self)

        async def add(self) -> None:
            if reads:
                await self.photos.last(1)
            self.photos.append(bytes(25_000))

    async def story(_, system, __):
        system.host(Album)
        for key in range(20):
            await patiently(system.entity(Album, key).add())
        await asyncio.sleep(2)
        assert len(running) in staying

    simulate(story, settings={**MEMBER, "store.cache-size": "100KiB"})


async def test_the_next_cluster_need_not_wait_for_a_node_that_has_closed(tmp_path):
    """While its heartbeat is fresh, other clusters leave its partitions alone."""
    async with motet.System({"store.url": f"sqlite:{tmp_path}/store.db", "log.level": "off"}) as system:
        system.host(Counter)
        assert await patiently(system.entity(Counter, "a").add(1)) == 1
    with contextlib.closing(sqlite3.connect(tmp_path / "store.db")) as file:
        [(expires,)] = file.execute("SELECT expires FROM nodes")
    assert expires / 1000 <= time.time()


def test_a_malformed_url_is_blamed_on_the_setting_that_was_made():
    for setting in ("cluster.url", "store.url"):
        with pytest.raises(motet.Error, match=f"{setting}: unknown kind"):
            motet.System({setting: "shop.db"})
