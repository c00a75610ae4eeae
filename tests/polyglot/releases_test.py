"""Rolls real processes from a release in Python to one in Go, and back: releases_test.py BUILD_FOLDER

The release in Go (go/payments) adds a parameter and a method. Each host is a caller too. No payment may be lost,
doubled or booked in another currency. After the rollback, the console must say what waits. The store is that of
POSTGRES_URL, or SQLite.
"""

import asyncio
import collections
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv[1]).resolve()
sys.path.insert(0, str(BUILD / "python"))

import motet  # noqa: E402

KEYS, PATIENCE = [f"key{number}" for number in range(20)], 240


class Account(motet.Entity, name="accounts", attempts=1):
    booked: dict[str, str] = {}  # noqa: RUF012

    async def pay(self, name: str) -> str:
        self.booked[name] = self.booked.get(name, "") + "EUR"
        return "EUR"


def run_first_release():
    """Takes lines as the release in Go does."""

    async def pay(system, key, name, _):
        paid = await motet.call(system.entity(Account, key).pay(name), idempotency_key=name, timeout=PATIENCE)
        print(name, paid, flush=True)

    async def main():
        async with motet.System() as system, asyncio.TaskGroup() as calls:
            system.host(Account)
            print("ready", flush=True)
            while line := await asyncio.to_thread(sys.stdin.readline):
                calls.create_task(pay(system, *line.split()))

    asyncio.run(main())


class Cluster(contextlib.AsyncExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder, self.hosts, self.count = folder, [], 0
        self.url = os.environ.get("POSTGRES_URL", f"sqlite:{folder}/store.db")
        self.open, self.expected = {}, collections.defaultdict(dict)

    async def command(self, *words):
        child = await asyncio.create_subprocess_exec(BUILD / "cli/motet", *words, stdout=subprocess.PIPE)
        return (await child.communicate())[0].decode()

    async def until(self, condition):
        async with asyncio.timeout(PATIENCE):
            while not await condition():
                await asyncio.sleep(0.2)

    async def start(self, language):
        self.count += 1
        socket = f"{self.folder}/{self.count}"
        command = [self.folder / "payments"] if language == "go" else [sys.executable, "-B", __file__, BUILD, "host"]
        settings = {"CLUSTER__URL": self.url, "CONTROL__SOCKET": socket, "LOG__LEVEL": "error"}
        settings["CLUSTER__QUORUM_LEASE__DURATION"] = "30s"  # a busy machine must not end a node
        environment, pipe = os.environ | {f"MOTET_{key}": value for key, value in settings.items()}, subprocess.PIPE
        host = await asyncio.create_subprocess_exec(*command, env=environment, stdin=pipe, stdout=pipe)
        self.callback(lambda: host.returncode is None and host.kill())
        assert await host.stdout.readline() == b"ready\n"
        host.socket, host.reader = socket, asyncio.create_task(self.read(host))
        self.hosts.append(host)

        async def are_up():
            return (await self.command("members", "--socket", socket)).lower().count("up") >= len(self.hosts)

        await self.until(are_up)
        return host

    async def read(self, host):
        async for line in host.stdout:
            name, result = line.decode().split()
            assert result == self.open[name], f"{name} was confirmed as {result}"
            del self.open[name]

    async def stop(self, host):
        self.hosts.remove(host)
        host.stdin.close()
        await host.reader
        assert await host.wait() == 0

    def send(self, host, *ways):
        for key in KEYS:
            for how in ways:
                name = f"{how}{len(self.expected[key])}-{key}"
                self.open[name], self.expected[key][name] = how, "JPY" if how == "later" else how
                host.stdin.write(f"{key} {name} {how}\n".encode())

    async def settle(self, but=()):
        async def is_settled():
            for host in self.hosts:
                assert not host.reader.done(), host.reader
            return all(how in but for how in self.open.values())

        await self.until(is_settled)

    async def is_all_booked(self):
        found = {}
        for line in (await self.command("state", "export", "/user/accounts", "--store", self.url)).splitlines():
            state = json.loads(line)
            found[state["key"]] = {name.lower(): value for name, value in state["value"].items()}["booked"]
        assert all(found[key].items() <= self.expected[key].items() for key in found), found
        return found == self.expected


async def story(cluster):
    old = [await cluster.start("python") for _ in range(2)]
    cluster.send(old[0], "EUR")
    await cluster.settle()

    new = [await cluster.start("go")]
    cluster.send(new[0], "EUR", "JPY", "refund")
    cluster.send(old[1], "EUR")
    await cluster.settle(but=("JPY", "refund"))
    assert cluster.open, "some keys are still on the old hosts"
    await cluster.stop(old[0])
    new.append(await cluster.start("go"))
    await cluster.stop(old[1])
    await cluster.settle()
    assert await cluster.is_all_booked()

    old = [await cluster.start("python")]
    cluster.send(old[0], "EUR")
    await cluster.stop(new[0])
    await cluster.settle()
    await cluster.stop(old[0])
    cluster.send(new[1], "later")
    await cluster.settle()
    await cluster.stop(new[1])
    old = await cluster.start("python")

    async def shows_what_waits():
        problems = await cluster.command("stuck", "--socket", old.socket)
        return all(text in problems.lower() for text in ("stored calls", "pay(currency)", "motet state discard"))

    await cluster.until(shows_what_waits)
    assert "\trelease\t" in await cluster.command("state", "messages", "--store", cluster.url)
    cluster.send(old, "EUR")
    await cluster.settle()
    new = await cluster.start("go")
    await cluster.stop(old)
    await cluster.until(cluster.is_all_booked)
    await cluster.stop(new)


async def main():
    with tempfile.TemporaryDirectory() as folder:
        go = {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
        subprocess.run(["go", "build", "-o", folder, "./payments"], cwd=HERE / "go", env=os.environ | go, check=True)
        async with Cluster(pathlib.Path(folder)) as cluster:
            await story(cluster)


if sys.argv[2:] == ["host"]:
    run_first_release()
else:
    asyncio.run(main())
