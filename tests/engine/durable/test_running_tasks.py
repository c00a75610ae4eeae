"""The names and places of tasks, and the close of a node that runs some."""

import asyncio

import pytest
from conftest import PATIENCE, until

import motet
from motet.testkit import TestKit, await_until

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}


class Provider(motet.Tasks, name="providers"):
    def __init__(self, log=None):
        self.log = [] if log is None else log

    async def work(self, task: str) -> str:
        self.log.append((motet.attempt().task_id, motet.attempt().number))
        if task == "call":
            for _ in range(10):
                await asyncio.sleep(1)
                await motet.attempt().system.entity(Order, "other").look()
        try:
            await asyncio.sleep({"hang": 1000, "deaf": 1000, "slow": 10}.get(task, 0))
        except asyncio.CancelledError:
            self.log.append("canceled")
            await asyncio.sleep(10 if task == "deaf" else 0)
            raise
        return motet.attempt().task_id


#: For each name of a task, its id and outcome.
outcomes = {}


class Order(motet.Entity, name="orders", partitions=1):
    async def begin(self, name: str, task: str) -> str:
        return self.context.start_task(name, motet.task(Provider).work(task), done=self.worked(name, motet.OUTCOME))

    async def look(self) -> None: ...

    async def stop(self, name: str) -> None:
        self.context.cancel_task(name)

    async def worked(self, name: str, outcome: str) -> None:
        assert name not in outcomes.get("bugs", ())
        outcomes[name] = self.context.task_id, outcome


@pytest.fixture(autouse=True)
def forget_outcomes():
    outcomes.clear()


def outcome_of(name):
    return await_until(lambda: outcomes.pop(name, None), PATIENCE)


def simulate(story):
    """The tasks run on another node than their entity."""

    async def whole():
        async with motet.System(MEMBER) as system, motet.System(MEMBER) as worker:
            system.host(Order)
            worker.serve(motet.Props(Provider, log := []), limit=2)
            order = system.entity(Order, "first")
            await motet.call(order.begin("first", ""), timeout=60)
            await outcome_of("first")
            log.clear()
            await story(order, log)

    TestKit(1).run(whole())


def test_entities_answer_the_tasks_of_a_closing_node():
    async def whole():
        async with motet.System(MEMBER) as system:
            system.host(Order)
            system.serve(motet.Props(Provider, log := []), limit=1)
            id = await motet.call(system.entity(Order, "first").begin("import", "call"), timeout=60)
            await await_until(lambda: log)
            began = asyncio.get_running_loop().time()
        assert asyncio.get_running_loop().time() - began < 15
        async with motet.System(MEMBER) as system:  # which does not serve the task
            system.host(Order)
            assert await outcome_of("import") == (id, id)

    TestKit(1).run(whole())


def test_entities_move_while_a_closing_node_waits_for_its_tasks():
    class Room(motet.Entity, name="rooms", partitions=4):
        async def where(self) -> str:
            return str(self.context.system.address)

    async def whole():
        async with motet.System(MEMBER) as staying, motet.System(MEMBER) as closing:

            async def hosts():
                return {await staying.entity(Room, key).where() for key in range(12)}

            for system in staying, closing:
                system.host(Room)
            staying.host(Order)
            closing.serve(motet.Props(Provider, log := []), limit=1)
            await motet.call(staying.entity(Order, "first").begin("long", "hang"), timeout=60)
            await asyncio.sleep(10)
            assert len(await hosts()) == 2
            close = asyncio.ensure_future(closing.close())
            await asyncio.sleep(5)
            assert await hosts() == {str(staying.address)} and len(log) == 1
            await close

    TestKit(1).run(whole())


def test_a_node_that_only_serves_tasks_joins_the_default_cluster():
    async def whole():
        async with motet.System({"log.level": "off"}) as host, motet.System({"log.level": "off"}) as server:
            server.serve(Provider, limit=1)
            host.host(Order)
            await server.cluster.wait_up(60)
            await await_until(lambda: len(host.cluster.state().members) == 2, 60)

    TestKit(1).run(whole())


@pytest.mark.parametrize("limits", [{"limit": 1}, {"limit": 3, "cluster_limit": 1}, {"limit": 3, "group_limit": 1}])
def test_a_canceled_task_keeps_its_place_for_five_seconds(limits):
    async def whole():
        async with motet.System(MEMBER) as system:
            system.host(Order)
            system.serve(motet.Props(Provider, log := []), **limits)
            order = system.entity(Order, "ada")
            first, second = await order.begin("first", "deaf"), await order.begin("second", "")
            await asyncio.sleep(3)
            await order.stop("first")
            await asyncio.sleep(4.5)
            assert log == [(first, 1), "canceled"]
            await asyncio.sleep(3)
            assert log[2:] == [(second, 1)]

    TestKit(1).run(whole())


def test_the_log_names_the_oldest_task_when_none_has_ended_for_five_minutes(caplog):
    async def whole():
        async with motet.System({**MEMBER, "log.level": "warning"}) as system:
            system.host(Order)
            system.serve(Provider, limit=1)
            for name in "oldest", "next":
                await system.entity(Order, "ada").begin(name, "hang")
            await asyncio.sleep(290)
            assert "wait for a place" not in caplog.text
            await asyncio.sleep(30)

    TestKit(1).run(whole())
    wanted = 'for 5 minutes: the task "oldest" of orders/ada has run for'
    asyncio.run(until(lambda: wanted in caplog.text, "the warning"))  # another thread brings the log


async def test_a_second_task_of_one_name_refuses_only_its_own_step():
    async with motet.System({"cluster.url": "memory", "log.level": "off"}) as system:
        system.host(Order)
        ada, bob = (system.entity(Order, key) for key in ("ada", "bob"))
        calls = ada.begin("charge", ""), ada.begin("charge", ""), ada.begin("mail", ""), bob.begin("other", "")
        results = await asyncio.gather(*(motet.call(each, timeout=PATIENCE) for each in calls), return_exceptions=True)
        refusal = results.pop(1)
        assert isinstance(refusal, motet.ConstraintViolation)
        assert 'orders/ada already has a task "charge" that has not ended' in str(refusal)
        system.serve(Provider, limit=1)
        assert [(await outcome_of(name))[1] for name in ("charge", "mail", "other")] == results


def test_a_task_keeps_its_name_until_its_outcome_is_handled():
    async def story(order, log):
        outcomes["bugs"] = {"charge"}
        id = await order.begin("charge", "")
        await asyncio.sleep(5)
        with pytest.raises(motet.ConstraintViolation):
            await order.begin("charge", "")
        outcomes.clear()
        assert await outcome_of("charge") == (id, id)
        await order.begin("charge", "")

    simulate(story)


def test_a_name_is_free_after_its_task_and_in_its_outcome():
    class Poller(motet.Entity, name="pollers", partitions=1):
        async def poll(self, left: int) -> None:
            if left:
                self.context.start_task("poll", motet.task(Provider).work(""), done=self.poll(left - 1))

        async def send(self) -> None:
            self.context.start_task("silent", motet.task(Provider).work("slow"))

    async def whole():
        async with motet.System(MEMBER) as system:
            system.host(Poller)
            system.serve(motet.Props(Provider, log := []), limit=1)
            poller = system.entity(Poller, "a")
            await motet.call(poller.poll(3), timeout=60)
            await await_until(lambda: len(log) == 3, 60)
            await poller.send()
            with pytest.raises(motet.ConstraintViolation):
                await poller.send()
            await asyncio.sleep(20)
            await poller.send()

    TestKit(1).run(whole())


def test_a_bug_in_one_done_holds_up_no_other_outcome():
    async def story(order, log):
        outcomes["bugs"] = {"mended", "canceled"}
        for name in "mended", "a", "canceled", "b":
            await order.begin(name, "")
        await asyncio.sleep(5)
        assert set(outcomes) == {"bugs", "a", "b"}
        await order.stop("canceled")
        outcomes.clear()
        await asyncio.sleep(20)
        assert set(outcomes) == {"mended"} and len(log) == 4

    simulate(story)


def test_an_attempt_that_cleans_up_after_its_timeout_spends_no_further_attempts():
    class Mailer(motet.Tasks, name="mailers"):
        async def send(self) -> int:
            try:
                await asyncio.sleep(1000 if motet.attempt().number == 1 else 0)
            finally:
                await asyncio.sleep(2)
            return motet.attempt().number

    class Signup(motet.Entity, name="signups", partitions=1):
        async def register(self) -> None:
            done, failed = self.sent(motet.OUTCOME), self.gave_up(motet.OUTCOME)
            self.context.start_task("mail", motet.task(Mailer).send(), done=done, failed=failed, attempts=3)

        async def sent(self, outcome: int) -> None:
            seen.append(outcome)

        async def gave_up(self, outcome: motet.Failure) -> None:
            seen.append(outcome)

    async def story():
        async with motet.System(MEMBER) as system:
            system.host(Signup)
            system.serve(Mailer, limit=4, attempt_timeout=5)
            await system.entity(Signup, "ada").register()
            assert await await_until(lambda: seen, 30) == [2]

    seen = []
    TestKit().run(story(), within=1e9)
