"""Where a node listens, and what its encrypted connections carry."""

import asyncio
import logging
import logging.handlers
import socket

import pytest

import motet

OWN_NAME = "127.0.257"  # the resolver reads it as 127.0.1.1, which Debian gives the name of a machine


class Mirror(motet.Entity, name="mirrors", partitions=1):
    async def reflect(self, content: bytes) -> bytes:
        return content


def reflect(settings, contents):
    async def main():
        async with motet.System(settings) as host, motet.System(settings) as caller:
            host.host(Mirror)
            for content in contents:
                assert await motet.call(caller.entity(Mirror, "a").reflect(content), timeout=60) == content

    asyncio.run(main())


@pytest.fixture
def with_keys(tmp_path):
    return {"cluster.url": f"sqlite:{tmp_path}/test.db", "log.level": "off", "remote.unix-socket": "off"}


@pytest.mark.parametrize("frame", [4096, 5001, 192 << 10, 64 << 20])
def test_every_size_of_frames_carries_large_calls_with_keys(with_keys, frame):
    reflect(with_keys | {"remote.max-frame-size": frame}, [bytes(range(250)) * count for count in (8, 17, 4000)])


def test_nodes_reach_each_other_under_the_name_of_their_machine(with_keys):
    reflect(with_keys | {"remote.host": OWN_NAME}, [b"hello"])


@pytest.mark.parametrize("has_keys", [True, False])
def test_the_name_of_the_machine_opens_other_addresses_only_with_keys(with_keys, has_keys):
    log, lines = logging.Logger("node"), logging.handlers.BufferingHandler(1000)
    log.addHandler(lines)
    settings = (with_keys if has_keys else {"cluster.enabled": False}) | {
        "remote.host": OWN_NAME,
        "log.level": "warning",
    }
    with motet.System(settings, log=log) as system, socket.socket() as probe:
        is_reached = probe.connect_ex(("127.0.0.1", int(system.address.rsplit(":", 1)[1]))) == 0
    is_warned = any("leads to 127.0.1.1" in line.getMessage() for line in lines.buffer)
    assert (is_reached, is_warned) == (has_keys, not has_keys)
