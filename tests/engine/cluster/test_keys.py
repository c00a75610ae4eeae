"""Encryption keys: created once, and readable only by their owner."""

import asyncio
import logging
import os
import stat
import subprocess
import sys

import pytest
from conftest import LOCAL, script

import motet


def test_keys_are_made_and_never_overwritten(tmp_path):
    secret = tmp_path / "node.key"
    motet.create_keys(secret)
    assert stat.S_IMODE(secret.stat().st_mode) == 0o600
    assert len((tmp_path / "node.key.pub").read_text().strip()) == 64
    with pytest.raises(motet.Error, match="node.key") as refused:
        motet.create_keys(secret)
    assert refused.value.code is motet.Code.ALREADY_EXISTS


def test_keys_of_a_running_system_are_reloaded(tmp_path):
    secret, peers = tmp_path / "node.key", tmp_path / "peers"
    motet.create_keys(secret)
    peers.touch(0o644)
    peers.write_text((tmp_path / "node.key.pub").read_text().strip() + " *\n")
    plain = {**LOCAL, "remote.enabled": True}
    keyed = {"remote.curve.enabled": True, "remote.curve.key-file": secret, "remote.curve.authorized-keys-file": peers}

    async def main():
        async with motet.System({**plain, **keyed}) as system, motet.System(plain) as without:
            system.reload_keys()
            peers.write_text("nonsense\n")
            with pytest.raises(motet.Error, match=r"remote\.curve\.authorized-keys-file.*line 1") as refused:
                system.reload_keys()
            assert refused.value.code is motet.Code.BAD_VALUE
            with pytest.raises(motet.Error, match=r"remote\.curve\.enabled") as refused:
                without.reload_keys()
            assert refused.value.code is motet.Code.INVALID_STATE

    asyncio.run(asyncio.wait_for(main(), 120))


CALLER = """
async def main():
    settings = {"cluster.enabled": False, "log.level": "warning"}
    async with motet.System({**settings, **dict(each.split("=") for each in sys.argv[3:])}) as system:
        echo = system.ref(sys.argv[1])
        os.seteuid(int(sys.argv[2]))
        try:
            print((await echo.ask(motet.Message("test.Word", "hello"), timeout=60)).value)
        except motet.Error as error:
            print(error.code.name)

asyncio.run(main())
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to become another user")
@pytest.mark.parametrize(
    ("user", "settings", "is_accepted"),
    [(0, {}, True), (12345, {}, False), (12345, {"remote.curve.enabled": "off"}, True)],
)
def test_node_without_keys_accepts_only_its_own_user_unless_they_are_turned_off(user, settings, is_accepted):
    received, lines = [], []
    log = logging.Logger("engine")
    log.addHandler(handler := logging.Handler())
    handler.emit = lambda record: lines.append(record.getMessage())

    def echo(context, message):
        received.append(message.value)
        context.reply(message)

    async def main():
        async with motet.System({"cluster.enabled": False, **settings}, log=log) as node:
            arguments = [node.spawn(echo).path, str(user), *(f"{key}={value}" for key, value in settings.items())]
            return await asyncio.to_thread(script, CALLER, arguments=arguments)

    caller = asyncio.run(main())
    assert received == (["hello"] if is_accepted else [])
    assert (caller.stdout == "hello\n") == is_accepted
    assert ("has no keys, so it accepts only its own user" not in caller.stderr) == is_accepted
    assert any("of the user 12345" in line for line in lines) != is_accepted


CALLEE = """
os.seteuid(12345)


async def main():
    async with motet.System({"cluster.enabled": False, "log.level": "off", "remote.curve.enabled": "off"}) as system:
        print(system.spawn(lambda context, message: print(message.value, flush=True)).path, flush=True)
        await asyncio.to_thread(sys.stdin.read)

asyncio.run(main())
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to become another user")
def test_node_without_keys_sends_nothing_to_another_user():
    async def main(path):
        async with motet.System({"cluster.enabled": False, "log.level": "off"}) as node:
            with pytest.raises(motet.Error, match="belongs to the user 12345"):
                await node.ref(path).ask(motet.Message("test.Word", "secret"), timeout=60)

    command = [sys.executable, "-c", "import asyncio, concurrent.futures.thread, os, sys, motet" + CALLEE]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as callee:
        asyncio.run(main(callee.stdout.readline().strip()))
        assert callee.communicate()[0] == ""
