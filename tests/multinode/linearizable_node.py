"""A member of linearizable_test.py: linearizable_node.py NUMBER

It hosts registers and lists as durable entities. It also makes the calls that arrive as lines of JSON on its standard
input, and prints their outcomes. No split affects these pipes, so a member that is cut off still has callers.
"""

import asyncio
import dataclasses
import json
import signal
import sys

import motet


@dataclasses.dataclass
class Reply:
    found: list[str]
    owner: int


class Key(motet.Entity, name="keys", partitions=12):
    words: list[str] = []  # noqa: RUF012

    async def perform(self, kind: str, value: str, expected: list[str], freezes: bool) -> Reply:
        found = self.words
        if freezes:
            signal.raise_signal(signal.SIGSTOP)
        if kind == "append":
            self.words = [*found, value]
        elif kind == "write" or (kind == "compare-and-set" and found == expected):
            self.words = [value]
        return Reply(found, int(sys.argv[1]))


async def call(system, key, way, timeout, kind, value, expected, freezes, **_):
    operation = system.entity(Key, key).perform(kind, value, expected, freezes)
    try:
        reply = await motet.call(operation, idempotency_key=value if way == "keyed" else None, timeout=timeout)
    except motet.Error as error:
        return {"error": error.code.name}
    return {"found": reply.found, "owner": reply.owner}


async def answer(system, number, request):
    if request == "members":
        outcome = {"statuses": [member.status for member in system.cluster.state().members]}
        try:
            system.check_ready()
        except motet.Error as error:
            outcome["unready"] = str(error)
    else:
        outcome = await call(system, **request)
    print(json.dumps([number, outcome]), flush=True)


async def main():
    requests = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(requests), sys.stdin)
    async with motet.System(environment=True) as system, asyncio.TaskGroup() as tasks:
        system.host(Key)
        async for line in requests:
            tasks.create_task(answer(system, *json.loads(line)))


asyncio.run(main())
