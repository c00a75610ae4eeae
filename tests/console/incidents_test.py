"""`motet stuck` names node, actor and cause of each staged incident, and nothing in a healthy cluster. See README.md.

incidents_test.py BUILD_FOLDER LANGUAGE
"""

import asyncio
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
BUILD, LANGUAGE = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
sys.path[:0] = [str(BUILD / "python"), str(HERE / "python")]

from incidents import Do  # noqa: E402

import motet  # noqa: E402

PATIENCE = 120
ENTITIES = 30_000
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


def program(folder):
    if LANGUAGE == "go":
        variables = {
            **os.environ,
            "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
            "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib",
        }
        subprocess.run(["go", "build", "-o", folder / "incidents", "."], cwd=HERE / "go", env=variables, check=True)
    return {
        "cpp": [BUILD / "tests/console/incidents_cpp"],
        "python": ["python3", "-B", HERE / "python/incidents.py"],
        "java": [BUILD / "java/bin/incidents"],
        "go": [folder / "incidents"],
    }[LANGUAGE]


class Member:
    def __init__(self, command, seed, folder):
        self.socket, self.log = folder.with_suffix(".socket"), folder.with_suffix(".log")
        variables = {
            "PYTHONPATH": BUILD / "python",
            "MOTET_CLUSTER__SEED_NODES": seed,
            "MOTET_CONTROL__SOCKET": self.socket,
            "MOTET_ACTOR__SLOW_HANDLER_AFTER": "3s",
            "MOTET_HEALTH__STALLED_AFTER": "3s",
            "MOTET_ACTOR__BLOCKING_THREADS": "64",
            "JAVA_TOOL_OPTIONS": "-Xmx256m -XX:+UseG1GC",
            "GOMEMLIMIT": "256MiB",
        }
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                command, env={**os.environ, **variables}, stdout=subprocess.PIPE, stderr=log, text=True
            )

    async def started(self):
        self.address = (await asyncio.to_thread(self.process.stdout.readline)).strip()
        assert self.address, self.log.read_text()

    def close(self):
        self.process.kill()
        self.process.communicate()

    async def motet(self, *arguments):
        command = [BUILD / "cli/motet", *arguments, "--socket", self.socket]
        return await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)

    async def snapshot(self, *key):
        return json.loads((await self.motet("top", "--json", *key)).stdout)

    async def problems(self):
        ended = await self.motet("stuck", "--json")
        problems = json.loads(ended.stdout)["problems"]
        assert ended.returncode == (1 if problems else 0), ended
        return problems


async def until(what, look):
    """Returns the first result of look() that is true."""
    begun = time.monotonic()
    while not (found := await look()):
        assert time.monotonic() < begun + PATIENCE, f"never: {what}"
        await asyncio.sleep(0.2)
    print(f"{time.monotonic() - begun:4.1f} s  {what}", flush=True)
    return found


class Cluster:
    def __init__(self, system, first, second):
        self.system, self.first, self.second = system, first, second

    def tell(self, do):
        self.system.entity("accounts", do.key).tell(do)

    async def ask(self, do):
        await self.system.entity("accounts", do.key).ask(do, timeout=PATIENCE)

    async def named(self, kind, member, *texts, **fields):
        """Waits until the first member names a problem of a member (None: any), and returns it."""

        async def look():
            self.seen = await self.first.problems()
            return next(
                (
                    each
                    for each in self.seen
                    if each["kind"] == kind
                    and each.items() >= fields.items()
                    and (member is None or member.address in each["nodes"])
                    and all(text in each["text"] for text in texts)
                ),
                None,
            )

        return await until(f"{kind} {fields or texts}", look)

    async def keys_on(self, member, prefix, count):
        keys = []
        for number in itertools.count():
            key = f"{prefix}{number}"
            await self.ask(Do(key, "reply", "", 0))
            if any(place["node"] == member.address for place in (await self.first.snapshot(key))["places"]):
                keys.append(key)
            if len(keys) == count:
                return keys

    def relay(self, member, name, action, count):
        self.system.ref(member.address + "/user/front").tell(Do(name, "relay", action, count))

    async def ask_all(self, messages):
        async def ask():
            for message in messages:
                await self.ask(message)

        await asyncio.gather(*(ask() for _ in range(64)))


def metric_values(snapshot, group, field):
    return sum(each[field] for node in snapshot["nodes"] for each in node.get("groups", ()) if each["name"] == group)


async def healthy_load(cluster):
    async def is_spread():
        nodes = (await cluster.first.snapshot())["nodes"]
        shares = [len(each["here"]) for node in nodes for each in node.get("partitions", ()) if each["count"] == 10]
        return [share for share in shares if share] == [5, 5]

    await until("the partitions are spread", is_spread)
    load = asyncio.ensure_future(cluster.ask_all(Do(f"c{number}", "reply", "", 0) for number in range(ENTITIES)))
    while not load.done():
        problems = [
            each for each in await cluster.first.problems() if each["kind"] not in ("silent", "paused")
        ]  # a loaded machine
        assert not problems, problems
        await asyncio.wait([load], timeout=0.5)
    await load
    cluster.relay(cluster.second, "back", "none", 5000)

    async def is_counted():
        snapshot = await cluster.first.snapshot()
        return [
            metric_values(snapshot, *each)
            for each in (("/user/accounts", "actors"), ("/user/accounts", "messages"), ("/user/back", "messages"))
        ] == [ENTITIES, ENTITIES, 5000]

    await until("each entity and each message is counted", is_counted)
    assert {node["language"] for node in (await cluster.first.snapshot())["nodes"]} == {"python", LANGUAGE}


async def direct_ask_without_a_reply(cluster):
    (mute,) = await cluster.keys_on(cluster.second, "m", 1)
    cluster.system.ref(cluster.second.address + "/user/front").tell(Do("", "ask", mute, 0))
    await cluster.named("waits", cluster.second, f"accounts/{mute} ", "still owes the reply")


async def full_heap(cluster):
    async def has_room():
        return all(each["kind"] != "memory" for each in await cluster.first.problems())

    if setting := {"java": "-Xmx", "go": "GOMEMLIMIT"}.get(LANGUAGE):
        back = cluster.system.ref(cluster.second.address + "/user/back")
        back.tell(Do("", "hoard", "", 93))
        await cluster.named("memory", cluster.second, "of its 256 MiB", setting)
        back.tell(Do("", "hoard", "", 0))
        await until("the heap has room again", has_room)


async def overload_and_faults(cluster):
    first, second = cluster.first, cluster.second
    (hot,), (near,), (far, failing) = [
        await cluster.keys_on(*each) for each in ((second, "hot", 1), (first, "a", 1), (second, "b", 2))
    ]
    is_hot = True
    load = asyncio.ensure_future(
        cluster.ask_all(itertools.takewhile(lambda _: is_hot, itertools.repeat(Do(hot, "work", "reply", 0))))
    )
    cluster.relay(first, "orphans", "none", 5)
    cluster.tell(Do(near, "ask", far, 2))
    for _ in range(20):
        cluster.tell(Do(failing, "fail", "", 0))
    cluster.relay(first, "small", "work", 1000)
    await cluster.named("failing", second, "no money", key=failing)
    await cluster.named("full", first, actor="/user/small", type="incident.Do")
    await cluster.named("hot", second, group="/user/accounts", key=hot)
    is_hot = False
    await load
    await cluster.named("cycle", None, near, far, first.address, second.address)
    await cluster.named("partition", first, '"nobody"', actor="/user/orphans")


async def stuck_handlers(cluster):
    first, second = cluster.first, cluster.second
    *waiting, blocked = await cluster.keys_on(second, "w", 41)
    for key in waiting:
        cluster.tell(Do(key, "ask", "mute", 0))
    cluster.relay(first, "back", "block", 500)
    await cluster.named("stuck", first, "messages wait", actor="/user/back", type="incident.Do")

    async def is_dead():
        ended = await first.motet("alive")
        return ended.returncode != 0 and "/user/back with incident.Do" in ended.stderr

    await until("the node whose handlers all hang is not alive", is_dead)

    async def all_await():
        node = next(node for node in (await first.snapshot())["nodes"] if node["address"] == second.address)
        return sum(each["waits"] and each["age"] >= 4 for each in node["handlers"]) >= len(waiting)

    await until("40 handlers await", all_await)
    assert (await second.motet("alive")).returncode == 0, "to await an ask is no reason for a restart"

    with cluster.system.span("pay", traceparent=f"00-{TRACE}-00f067aa0ba902b7-00"):
        cluster.tell(Do(blocked, "block", "", 0))
    await cluster.named("stuck", second, group="/user/accounts", key=blocked, trace=TRACE)
    problem = next(each for each in cluster.seen if each["kind"] == "stuck" and each["node"] == second.address)
    assert problem["key"] == blocked, f"the culprit comes first: {cluster.seen}"

    frame = "eu-stack" if LANGUAGE == "cpp" else "forever"
    for member, texts in ((first, ["/user/back"]), (second, [f"accounts/{blocked} ", TRACE])):

        async def has_stack(member=member, texts=texts):
            lines = member.log.read_text().lower().splitlines()
            return any(
                all(text.lower() in line for text in ["slow handler", "incident.Do", frame, *texts]) for line in lines
            ) and any(
                each["node"] == member.address and frame in each["stack"].lower() for each in await first.problems()
            )

        await until(f"the log and the command have the stack of {texts[0]}", has_stack)


async def main():
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        folder = pathlib.Path(name)
        command = program(folder)
        async with motet.System({"log.level": "off"}) as system:
            system.cluster.join(system.address)
            members = [
                stack.enter_context(contextlib.closing(Member(command, system.address, folder / each))) for each in "ab"
            ]
            for member in members:
                await member.started()
            cluster = Cluster(system, *members)
            try:
                for stage in (healthy_load, direct_ask_without_a_reply, full_heap, overload_and_faults, stuck_handlers):
                    await stage(cluster)
            except BaseException:
                print(
                    json.dumps(await members[0].problems(), indent=1),
                    *(member.log.read_text()[-3000:] for member in members),
                    sep="\n",
                )
                raise
            finally:
                stack.close()  # so that this member does not wait for their handlers


asyncio.run(main())
