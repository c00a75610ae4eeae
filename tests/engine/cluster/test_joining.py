"""A node that has begun alone gets a second one, and the log explains a join. All in simulated time."""

import asyncio
import logging
import re

import pytest
from conftest import with_options

import motet
from motet.testkit import TestKit, await_until

QUIET = {"log.level": "off"}
FIRST, SECOND, THIRD = (f"motet.tcp://motet@10.0.0.{number}:2551" for number in (1, 2, 3))
SEEDED = {**QUIET, "cluster.seed-nodes": FIRST}
KEYS = range(12)
ADDRESS = r"motet\.tcp://motet@10\.0\.0\.(\d):2551"


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance

    async def node(self) -> str:
        return self.context.system.address

    async def pay_later(self, key: int, seconds: float) -> None:
        self.context.remind("payment", self.pay(key), after=seconds)

    async def pay(self, key: int) -> None:
        self.context.post(self.context.system.entity(Account, key).deposit(10))


def simulate(story, seed=1):
    kit = TestKit(seed)
    kit.run(story(kit))


def host(settings=QUIET, partitions=None, **options):
    system = motet.System(settings)
    system.host(with_options(Account, partitions=partitions), **options)
    return system


async def deposit(system, amount=1):
    """Returns the balances, without duplicates."""
    return set(await asyncio.gather(*(system.entity(Account, key).deposit(amount) for key in KEYS)))


async def nodes(system):
    return set(await asyncio.gather(*(system.entity(Account, key).node() for key in KEYS)))


def by_setting(first):
    return host(SEEDED)


def by_join(first):
    second = motet.System(QUIET)
    second.cluster.join(first.address)
    second.host(Account)
    return second


def after_the_first_has_joined_itself(first):
    first.cluster.join(first.address)
    return by_join(first)


@pytest.mark.parametrize("add", [by_setting, by_join, after_the_first_has_joined_itself])
def test_a_second_node_gets_its_keys_while_they_are_called(add):
    async def story(kit):
        first = host()
        assert await deposit(first) == {1}
        second, total = add(first), 1
        for _ in range(100):  # each of them is confirmed, and counts once
            total += 1
            assert await deposit(first) == {total}
            await asyncio.sleep(0.05)
        assert await nodes(second) == {FIRST, SECOND}
        second.check_ready()
        await first.close()
        assert await deposit(second) == {total + 1}

    simulate(story)


def test_reminders_and_posts_of_idle_keys_move_to_a_second_node():
    async def story(kit):
        first = host(passivate_after=1)
        await asyncio.gather(*(first.entity(Account, key).pay_later((key + 1) % len(KEYS), 20) for key in KEYS))
        await asyncio.sleep(5)
        second = host(SEEDED, passivate_after=1)
        await asyncio.sleep(25)
        assert (await deposit(second, 0), await nodes(second)) == ({10}, {FIRST, SECOND})

    simulate(story)


@pytest.mark.parametrize("ends", ["first", "second"])
def test_the_others_take_over_after_a_crash(ends):
    async def story(kit):
        systems = {"first": host()}
        assert await deposit(systems["first"]) == {1}
        systems |= {"second": host(SEEDED), "third": host(SEEDED)}
        await asyncio.sleep(10)
        assert (await deposit(systems["third"]), len(await nodes(systems["third"]))) == ({2}, 3)
        kit.crash(1 if ends == "first" else 2)
        await asyncio.sleep(30)
        assert await deposit(systems["third"]) == {3}

    simulate(story)


@pytest.mark.parametrize("is_host", [True, False])
def test_a_join_changes_nothing_between_nodes_that_their_store_has_joined(is_host):
    async def story(kit):
        first = host()
        assert await deposit(first) == {1}
        second = host() if is_host else motet.System(QUIET)
        assert await deposit(second) == {2}
        second.cluster.join(first.address)
        await asyncio.sleep(10)
        assert (await deposit(second), await nodes(second)) == ({3}, {FIRST, SECOND} if is_host else {FIRST})

    simulate(story)


def test_a_node_with_a_seed_is_refused_by_several_that_their_store_has_joined():
    async def story(kit):
        first, second = host(), host()
        assert await deposit(second) == {1}
        with pytest.raises(motet.Error, match="has no seed nodes.* or none if they have none"):
            await host(SEEDED).cluster.wait_up()
        assert await deposit(first) == {2}

    simulate(story)


# The second node hosts nothing, so all claims in the store are from the time before it came.
@pytest.mark.parametrize("partitions", [1, 50])
def test_the_cluster_that_a_seed_node_has_left_is_a_rival(partitions):
    async def story(kit):
        first = host(partitions=partitions)
        assert await deposit(first) == {1}
        await motet.System(SEEDED).cluster.wait_up()
        rival = host(partitions=partitions)
        await asyncio.sleep(30)
        with pytest.raises(motet.Error, match=f"another cluster runs /user/accounts .* on {FIRST}"):
            rival.check_ready()
        assert await deposit(first) == {2}

    simulate(story)


class Log(logging.Handler):
    """The lines of the category cluster, with each address cut to its last number. A real thread writes them, so they
    are complete only when their system is closed."""

    text = ""

    def emit(self, record):
        self.text += re.sub(ADDRESS, r"\1", record.getMessage()) + "\n"

    def start(self, settings):
        logger = logging.Logger("engine")
        logger.addHandler(self)
        return motet.System({**QUIET, "log.category.cluster": "debug", **settings}, log=logger)

    def expect(self, *texts):
        """Checks that it has these texts, in this order."""
        assert re.search(".*".join(map(re.escape, texts)), self.text, re.DOTALL), self.text


def test_host_and_port_name_a_seed_node_of_the_own_system():
    class Fixed(motet.Discovery):
        def lookup(self):
            return ["10.0.0.1:2551"]

    async def story(kit):
        shop = {**QUIET, "system.name": "shop"}
        systems = [motet.System({"cluster.seed-nodes": "10.0.0.1:2551,", **shop}) for _ in range(2)]
        systems += [
            motet.System(shop),
            motet.System(shop),
            motet.System({**shop, "cluster.discovery.method": "Custom"}),
        ]
        systems[2].cluster.join("10.0.0.1:2551")
        systems[3].cluster.join_seeds(["10.0.0.1:2551"])
        systems[4].cluster.set_discovery(Fixed())
        await await_until(lambda: [len(system.cluster.state().members) for system in systems] == [5] * 5, 30)

    simulate(story)


def test_the_debug_log_explains_a_join_by_a_seed_node():
    seed, joiner = Log(), Log()

    async def story(kit):
        async with seed.start({}) as first:
            first.host(Account)
            await first.cluster.wait_up()
            async with joiner.start({"cluster.seed-nodes": FIRST}) as second:
                await second.cluster.wait_up()

    simulate(story)
    seed.expect(
        "joins the programs that use its store",
        "is the oldest one in the table",
        "leaves the cluster of its store, in which it is alone, to be the seed node of 2",
        "starts a cluster, because it joins only itself",
        "2 asks for a cluster, and this node offers its own",
        "this node admits 2",
    )
    joiner.expect("asks for a cluster at 1", "1 offers the cluster", "asks 1 to admit", "1 has admitted")


def test_the_debug_log_explains_a_join_by_a_table():
    joiner, table = Log(), {"cluster.url": "sqlite:shop.db"}

    async def story(kit):
        await motet.System(QUIET | table).cluster.wait_up()
        async with joiner.start(table) as second:
            await second.cluster.wait_up()

    simulate(story)
    joiner.expect("adds its row to the table", "asks 1 to admit it, which is older", "1 has admitted")


def test_the_debug_log_says_once_a_minute_why_a_node_waits():
    log = Log()

    async def story(kit):
        async with log.start({"cluster.seed-nodes": f"{FIRST},{SECOND},{THIRD},motet.tcp://motet@10.0.0.4:2551"}):
            motet.System(QUIET)
            await asyncio.sleep(170)

    simulate(story)
    log.expect("2 has no cluster")
    for text in "asks for a cluster at 2, 3, 4", "because 3 of the 4 seed nodes must", "cannot reach 3: ":
        assert log.text.count(text) == 3, log.text
    assert log.text.count("\n") < 25
