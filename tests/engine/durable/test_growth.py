"""A system that has grown works like a small one, and one bad neighbor stays small."""

import asyncio
import collections
import random
import types

import pytest

import motet
from motet.testkit import TestKit

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}


class Shelf(motet.Entity, name="shelves", partitions=1):
    jobs: motet.RowList[int]
    names: motet.RowMap[int]

    async def fill(self, count: int) -> None:
        for number in range(count):
            self.jobs.append(number)

    async def drain(self) -> int:
        taken = 0
        while first := await self.jobs.range(limit=1):
            taken += 1
            self.jobs.delete(first[0].id)
            self.jobs.append(0)
            self.jobs.delete((await self.jobs.last(1))[0].id)
        return taken

    async def mix(self, seed: int) -> None:
        """Compares many reads between the writes of one step with a model."""
        chance = random.Random(seed)
        model = {row.id: row.value for row in await self.names.range()}
        for turn in range(400):
            name = f"{chance.randrange(40):02}"
            if chance.random() < 0.4:
                self.names.put(name, turn)
                model[name] = turn
            after, before = chance.choice([None, None, "05", "20"]), chance.choice([None, None, "15", "30"])
            limit, expected = chance.randint(1, 3), sorted(each for each in model.items())
            expected = [each for each in expected if (after or "") < each[0] < (before or "z")]
            if chance.random() < 0.5:
                found, expected = await self.names.range(after=after, before=before, limit=limit), expected[:limit]
            else:
                found = await self.names.last(limit, before=before)
                expected = [each for each in sorted(model.items()) if each[0] < (before or "z")][-limit:]
            assert [(row.id, row.value) for row in found] == expected
            if found and chance.random() < 0.35:
                self.names.delete(name := chance.choice(found).id)
                del model[name]


def on_a_shelf(story):
    async def run():
        async with motet.System(MEMBER) as system:
            system.host(Shelf)
            await story(system.entity(Shelf, "a"))

    TestKit(1).run(run())


def test_a_method_drains_a_long_list_row_by_row():
    async def story(shelf):
        await shelf.fill(3000)
        assert await motet.call(shelf.drain(), timeout=500) == 3000

    on_a_shelf(story)


def test_reads_between_writes_agree_with_a_model():
    async def story(shelf):
        for seed in range(12):
            await shelf.mix(seed)

    on_a_shelf(story)


def test_a_group_with_long_tasks_gets_half_of_a_rate():
    begun = collections.Counter()

    class Model(motet.Tasks, name="models"):
        async def run(self, seconds: float) -> None:
            begun[seconds] += 1
            await asyncio.sleep(seconds)

    class Tenant(motet.Entity, name="tenants", partitions=1):
        async def submit(self, seconds: float) -> None:
            for number in range(50):
                self.context.start_task(str(number), motet.task(Model).run(seconds))

    async def story():
        async with motet.System(MEMBER) as system:
            system.host(Tenant)
            for seconds in 0.1, 25:
                await system.entity(Tenant, str(seconds)).submit(seconds)
            system.serve(Model, limit=100, rate=2)
            await asyncio.sleep(20)
            assert begun[0.1] > 15 and abs(begun[0.1] - begun[25]) <= 1

    TestKit(1).run(story())


@pytest.mark.parametrize("way", ["post", "reminder", "task"])
def test_work_that_ends_its_process_backs_off(way):
    crashing = asyncio.Queue()

    async def crash(system):
        crashing.put_nowait(int(system.address.rpartition(".")[2].partition(":")[0]))
        await asyncio.Event().wait()

    class Renderer(motet.Tasks, name="renderers"):
        async def render(self) -> None:
            await crash(motet.attempt().system)

    class Report(motet.Entity, name="reports", partitions=1):
        async def order(self) -> None:
            if way == "post":
                self.context.post(self.render())
            elif way == "reminder":
                self.context.remind("render", self.render(), after=1)
            else:
                self.context.start_task("render", motet.task(Renderer).render(), timeout=3600)

        async def render(self) -> None:
            await crash(self.context.system)

    def start():
        system = motet.System(MEMBER)
        system.host(Report)
        system.serve(Renderer, limit=1)
        return system.entity(Report, "a")

    async def story():
        await motet.call(start().order(), timeout=60)
        times = []
        for number in range(7):
            kit.crash(await crashing.get())
            times.append(asyncio.get_running_loop().time())
            if number < 6:
                start()
        assert times[3] - times[0] > 60 and times[6] - times[0] > 600

    kit = TestKit(1)
    kit.run(story(), within=3600)


class Counter(motet.Entity, name="counters", partitions=2):
    count: int = 0

    async def add(self) -> int:
        self.count += 1
        return self.count


@motet.message("jobs.Run")
class Run:
    number: int


def echo():
    return motet.singleton(lambda context, message: context.reply(message))


def test_hundreds_of_classes_run_and_move():
    classes = [types.new_class("Counter", (Counter,), {"name": f"counters{each}"}) for each in range(200)]

    def start():
        system = motet.System(MEMBER)
        for each in classes:
            system.host(each)
        return system

    async def add(system):
        return set(await asyncio.gather(*(motet.call(system.entity(each, "a").add(), timeout=60) for each in classes)))

    async def story():
        async with start() as first:
            assert await add(first) == {1}
            second = start()
            assert await add(second) == {2}
        async with second:
            assert await add(second) == {3}

    TestKit(1).run(story())


def test_a_node_has_any_number_of_singletons_but_refuses_too_many_at_a_time():
    async def story():
        async with motet.System(MEMBER) as system:
            await system.cluster.wait_up(60)
            for number in range(1700):
                job = system.spawn(echo(), f"job-{number}")
                assert await job.ask(Run(number), timeout=30) == Run(number)
                job.stop()
                await asyncio.sleep(0.01)
            jobs = [system.spawn(echo(), f"lasting-{number}") for number in range(511)]
            system.host(Counter)
            with pytest.raises(motet.Error, match="512 classes, singletons and partitions") as refusal:
                system.spawn(echo(), "further")
            assert refusal.value.code is motet.Code.TOO_LARGE
            assert await jobs[-1].ask(Run(1), timeout=30) == Run(1)
            assert await system.entity(Counter, "a").add() == 1

    TestKit(1).run(story())
