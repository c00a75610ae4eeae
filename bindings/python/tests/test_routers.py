"""Routers: pools by code, by type and by configuration, and groups. Every routee is a separate instance.

How each logic chooses a routee is tested with the engine, in tests/unit/features/router.
"""

import asyncio
import collections

import pytest
from conftest import LOCAL, PATIENCE, until

import motet
from motet import routing
from motet.testkit import Probe


@motet.message("test.Job")
class Job:
    name: str


@motet.message("test.Done")
class Done:
    name: str
    worker: int
    instance: int


class Worker(motet.Actor):
    """Replies with its name. Fails or waits on request."""

    instances = 0
    stopped: collections.Counter = collections.Counter()
    latch: asyncio.Event | None = None

    def __init__(self):
        Worker.instances += 1
        self.instance = Worker.instances
        self.handled = 0

    async def receive(self, context, message):
        self.handled += 1
        if message.name == "fail":
            raise RuntimeError("as told")
        if message.name == "wait":
            await Worker.latch.wait()
        context.reply(Done(message.name, self.handled, self.instance))

    def post_stop(self, context):
        Worker.stopped[self.instance] += 1


@pytest.fixture(autouse=True)
def fresh():
    Worker.instances, Worker.stopped, Worker.latch = 0, collections.Counter(), None


def pool_of(routee=Worker, logic=None, instances=3):
    return motet.pool(routee, logic or routing.RoundRobin(), instances)


async def routees_of(router):
    return (await router.ask(motet.router.GetRoutees())).routees


async def has_routees(router, count):
    while len(await routees_of(router)) != count:
        await asyncio.sleep(0.005)


async def ask_each(router, names):
    return [await router.ask(Job(name)) for name in names]


async def test_each_routee_of_a_pool_by_code_has_an_instance_of_its_own(system):
    pool = system.spawn(pool_of(), "pool")
    done = await ask_each(pool, "abcdef")
    assert [said.instance for said in done[:3]] == [said.instance for said in done[3:]]
    assert {said.instance for said in done} == {1, 2, 3} and [said.worker for said in done] == [1, 1, 1, 2, 2, 2]
    with pytest.raises(motet.FailedError, match="as told"):
        await pool.ask(Job("fail"))
    done = await ask_each(pool, "abcdef")
    assert {said.instance for said in done} == {2, 3, 4}, "the one that failed was restarted alone"
    pool.stop()
    await until(lambda: len(Worker.stopped) == 4, "all instances ended")
    assert set(Worker.stopped.values()) == {1}
    await until(lambda: not system._node.scheduler.cells, "nothing is kept of the pool")


async def test_what_a_routee_escalates_restarts_the_pool(system):
    props = pool_of().supervised(directive=motet.Directive.ESCALATE)
    pool = system.spawn(props, "pool")
    await ask_each(pool, "abc")
    pool.tell(Job("fail"))
    await until(lambda: Worker.instances == 6 and len(Worker.stopped) == 3, "three new ones took their place")
    await has_routees(pool, 3)  # now all have started before the pool sends to them
    assert {said.instance for said in await ask_each(pool, "abc")} == {4, 5, 6}


async def test_routees_of_a_registered_type_share_the_mailbox_of_a_balancing_pool(system):
    Worker.latch = asyncio.Event()
    system.register_actor("test.Worker", Worker)
    pool = system.spawn(pool_of(motet.Props.of_type("test.Worker"), routing.Balancing()), "pool")
    waiting = [asyncio.ensure_future(pool.ask(Job("wait"), timeout=60)) for _ in range(2)]
    done = await ask_each(pool, "abcdef")
    assert len({said.instance for said in done}) == 1, "the only one that is free does it all"
    with pytest.raises(motet.FailedError):
        await pool.ask(Job("fail"))
    assert (await pool.ask(Job("a"))).instance == 4, "it takes the next as a new instance"
    Worker.latch.set()
    assert len({said.instance for said in await asyncio.gather(*waiting)}) == 2


@pytest.mark.settings(
    {
        'actor.deployment."/pool"."router"': "round-robin-pool",
        'actor.deployment."/pool"."router.instances"': "3",
        'actor.deployment."/group"."router"': "round-robin-group",
        'actor.deployment."/group"."router.paths"': "/user/member",
    }
)
async def test_routers_by_configuration(system):
    for name, instances in (("pool", {1, 2, 3}), ("group", {4})):
        if name == "group":
            system.spawn(Worker, "member")
        router = system.spawn(Worker, name)
        assert {said.instance for said in await ask_each(router, "abcdef")} == instances
    router.stop()
    await until(
        lambda: len(system._node.scheduler.cells) == 5, "nothing is kept of the group"
    )  # 3, the pool, the member


async def test_a_router_that_is_refused_leaves_nothing(system):
    system.spawn(Worker, "taken")
    with pytest.raises(motet.Error, match="taken"):
        system.spawn(pool_of(), "taken")
    with pytest.raises(motet.Error, match="no-such"):
        system.spawn(pool_of(motet.Props(Worker).with_mailbox(name="no-such")), "pool")
    with pytest.raises(motet.Error, match="virtual-nodes-factor"):
        system.spawn(pool_of(logic=routing.ConsistentHashing(virtual_nodes_factor=0)))
    with pytest.raises(motet.Error, match="router.paths"):
        system.spawn(motet.group(routing.RoundRobin(), []))
    await until(lambda: len(system._node.scheduler.cells) == 1, "nothing is kept of what was refused")


class Far(Worker):
    """The routee that another node creates from the type name."""

    def receive(self, context, message):
        context.reply(Done("far", self.handled, self.instance))


async def test_the_routees_of_a_pool_are_spread_over_nodes():
    settings = {**LOCAL, "remote.enabled": True, "remote.host": "127.0.0.1"}
    async with motet.System(settings) as here, motet.System(settings) as there:
        here.register_actor("test.Worker", Worker)
        there.register_actor("test.Worker", Far)
        props = pool_of(motet.Props.of_type("test.Worker"), instances=4)
        pool = here.spawn(props.across_nodes([here.address, there.address]), "pool")
        done = await ask_each(pool, "abcdabcd")
        assert {said.instance for said in done} == {1, 2, 3, 4}
        assert [said.name for said in done].count("far") == 4
        pool.stop()
        await until(lambda: len(Worker.stopped) == 4, "all ended, on both nodes")


async def test_the_engine_accepts_every_logic_and_a_resizer(system):
    system.spawn(Worker, "member")
    for logic in (
        routing.Random(),
        routing.SmallestMailbox(),
        routing.Broadcasting(),
        routing.ScatterGather(within=60),
        routing.TailChopping(within=60, interval=0.001),
        routing.ConsistentHashing(hash_key="name", virtual_nodes_factor=50),
        routing.Affinity("name"),
    ):
        for props in (pool_of(logic=logic), motet.group(logic, ["/user/member"])):
            assert (await system.spawn(props).ask(Job("x"), PATIENCE)).name == "x"
    await has_routees(system.spawn(pool_of(instances=routing.Pressure(lower_bound=2, upper_bound=2))), 2)


async def test_a_router_understands_its_messages(system):
    pool, guest = system.spawn(pool_of(logic=routing.ConsistentHashing())), Probe(system)
    for key in ("a", b"a", 7):
        assert (await pool.ask(motet.router.ConsistentHashableEnvelope(key, Job("x")))).name == "x"
    pool.tell(motet.router.AdjustPoolSize(-2))
    pool.tell(motet.router.AddRoutee(guest.ref))
    await has_routees(pool, 2)
    pool.tell(motet.router.Broadcast(Job("all")))
    await guest.expect(Job("all"))
    pool.tell(motet.router.RemoveRoutee(guest.ref))
    await has_routees(pool, 1)
    pool.tell(motet.router.Broadcast(motet.PoisonPill()))
    await until(lambda: len(system._node.scheduler.cells) == 1, "the end of the routees and the pool")


def test_the_routee_of_a_pool_is_a_plain_actor():
    plain, logic = motet.Props(motet.Actor), routing.Random()
    for routee in motet.pool(plain, logic, 3), motet.group(logic, ["/user/a"]), motet.singleton(plain):
        with pytest.raises(motet.InvalidError, match="must be a plain actor"):
            motet.pool(routee, logic, 2)
