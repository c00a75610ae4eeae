"""A member of linearizable_test.py: linearizable_node.py NUMBER

It hosts registers and lists as durable entities. It also makes the calls that arrive as lines of JSON on its standard
input, and prints their outcomes. No split affects these pipes, so a member that is cut off still has callers.
"""

import asyncio
import json
import signal
import sys

import motet


@motet.message("linearizable.Operation")
class Operation:
    kind: str
    value: str
    expected: list[str]
    freezes: bool


@motet.message("linearizable.Content")
class Content:
    words: list[str]


@motet.message("linearizable.Reply")
class Reply:
    found: list[str]
    owner: int


def handle(context, operation):
    found = context.state.words if context.state else []
    if operation.freezes:
        signal.raise_signal(signal.SIGSTOP)
    if operation.kind == "append":
        context.save(Content([*found, operation.value]))
    elif operation.kind == "write" or (operation.kind == "compare-and-set" and found == operation.expected):
        context.save(Content([operation.value]))
    context.reply(Reply(found, int(sys.argv[1])))


async def call(system, key, way, timeout, kind, value, expected, freezes, **_):
    entity, operation = system.entity("keys", key), Operation(kind, value, expected, freezes)
    try:
        if way == "ask":
            reply = await entity.ask(operation, timeout=timeout)
        else:
            reply = await entity.post_for_reply(operation, id=value, timeout=timeout)
    except motet.Error as error:
        return {"error": error.code.name}
    return {"found": reply.found, "owner": reply.owner}


async def answer(system, number, request):
    if request == "members":
        outcome = {"statuses": [member.status for member in system.cluster.state().members]}
    else:
        outcome = await call(system, **request)
    print(json.dumps([number, outcome]), flush=True)


async def main():
    requests = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(requests), sys.stdin)
    async with motet.System(environment=True) as system, asyncio.TaskGroup() as tasks:
        system.host("keys", motet.durable(handle), partitions=12)
        async for line in requests:
            tasks.create_task(answer(system, *json.loads(line)))


asyncio.run(main())
