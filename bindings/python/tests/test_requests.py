"""Requests of the engine to a program: for a lease that decides a split, and for the addresses of other nodes."""

import asyncio

import pytest
from conftest import until

import motet
from motet.testkit import TestKit

FAST = {
    "log.level": "off",
    "remote.host": "127.0.0.1",
    "cluster.gossip-interval": "50ms",
    "cluster.leader-interval": "50ms",
}
LEASE = {
    "log.level": "error",
    "cluster.downing.strategy": "lease-majority",
    "cluster.downing.lease-name": "the-lease",
    "cluster.downing.lease-release-after": "1s",
}


class Keeper(motet.Lease):
    """Gives all requests the same answer and records them."""

    def __init__(self, answer):
        self.answer = answer
        self.asked = []

    def acquire(self, name, owner):
        return self._take("acquire", name, owner)

    def check(self, name, owner):
        return self._take("check", name, owner)

    def release(self, name, owner):
        return self._take("release", name, owner)

    def _take(self, *request):
        self.asked.append(request)
        return self.answer()


async def lose_the_other(kit, lease):
    """Starts a node with a lease whose only peer has crashed."""
    first, second = motet.System(LEASE), motet.System(LEASE)
    first.cluster.set_lease(lease)
    for node in (first, second):
        node.cluster.join(first.address)
        await node.cluster.wait_up(60)
    await until(lambda: len(first.cluster.state().members) == 2, "both")
    kit.crash(2)
    return first


def stays(answer, asks=1):
    async def story():
        lease = Keeper(answer)
        first = await lose_the_other(kit, lease)
        operations = ["acquire"] * asks + ["check", "release"]
        await until(lambda: len(lease.asked) == len(operations), "the lease is given back")
        owner = f"{first.address}#{first.uid}"
        assert lease.asked == [(operation, "the-lease", owner) for operation in operations]
        assert [member.address for member in first.cluster.state().members] == [first.address]
        await first.close()

    kit = TestKit()
    kit.run(story())


def asks_again(after):
    answers = iter([after])
    stays(lambda: next(answers, lambda: True)(), asks=2)


def goes(answer):
    async def story():
        lease = Keeper(answer)
        first = await lose_the_other(kit, lease)
        await first.wait_closed()
        assert first.shutdown.reason is motet.ShutdownReason.CLUSTER_DOWNING
        assert [operation for operation, _, _ in lease.asked] == ["acquire"]

    kit = TestKit()
    kit.run(story())


def test_a_lease_decides_which_side_continues(caplog):
    async def later(answer):
        await asyncio.sleep(0)
        return answer

    def fail():
        raise OSError("the register is gone")

    stays(lambda: True)
    stays(lambda: later(True))
    goes(lambda: False)
    goes(lambda: later(False))
    asks_again(after=fail)
    asks_again(after=lambda: None)  # without an answer
    asks_again(after=lambda: asyncio.Event().wait())  # an answer that never comes
    assert "OSError: the register is gone" in caplog.text
    assert "acquire() of the lease returned None; expected True or False" in caplog.text


class Register(motet.Discovery):
    """Knows the nodes of a test. The first requests fail."""

    def __init__(self):
        self.addresses = []
        self.bad = [None, "motet.tcp://motet@127.0.0.1:1", ["nonsense"]]

    async def lookup(self):
        await asyncio.sleep(0)
        return self.bad.pop() if self.bad else list(self.addresses)


async def test_nodes_find_each_other():
    register = Register()
    settings = {**FAST, "cluster.discovery.method": "custom", "cluster.discovery.interval": "50ms"}
    nodes = [motet.System(settings) for _ in range(3)]
    register.addresses = [node.address for node in nodes]
    for node in nodes:
        node.cluster.set_discovery(register)
    for node in nodes:
        await node.cluster.wait_up(60)
        await until(lambda node=node: len(node.cluster.state().members) == 3, "one cluster")
    assert not register.bad
    for node in nodes:
        await node.close()


async def test_what_is_neither_is_refused():
    async with motet.System(FAST) as system:
        with pytest.raises(TypeError, match="a motet.Lease was expected, not None"):
            system.cluster.set_lease(None)
        with pytest.raises(TypeError, match="a motet.Discovery was expected, not 7"):
            system.cluster.set_discovery(7)
        with pytest.raises(TypeError, match="abstract"):
            motet.Lease()
    with pytest.raises(motet.ClosedError):
        system.cluster.set_lease(Keeper(lambda: True))
    with pytest.raises(motet.ClosedError):
        system.cluster.set_discovery(Register())
    async with motet.System({"log.level": "off", "remote.enabled": False}) as alone:
        with pytest.raises(motet.Error, match="cluster") as refused:
            alone.cluster.set_lease(Keeper(lambda: True))
        assert refused.value.code is motet.Code.INVALID_STATE
