"""A node without keys talks only with the processes of its own user."""

import asyncio
import logging
import os
import subprocess
import sys

import pytest
from conftest import script

import motet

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
