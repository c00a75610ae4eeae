"""Requests of the engine to a program for the addresses of other nodes."""

import asyncio

import pytest
from conftest import until

import motet

FAST = {
    "log.level": "off",
    "remote.host": "127.0.0.1",
    "cluster.gossip-interval": "50ms",
    "cluster.leader-interval": "50ms",
}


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


async def test_what_is_not_a_discovery_is_refused():
    async with motet.System(FAST) as system:
        with pytest.raises(TypeError, match="a motet.Discovery was expected, not 7"):
            system.cluster.set_discovery(7)
        with pytest.raises(TypeError, match="abstract"):
            motet.Discovery()
    with pytest.raises(motet.ClosedError):
        system.cluster.set_discovery(Register())
    async with motet.System({"log.level": "off", "remote.enabled": False}) as alone:
        with pytest.raises(motet.Error, match="cluster") as refused:
            alone.cluster.set_discovery(Register())
        assert refused.value.code is motet.Code.INVALID_STATE
