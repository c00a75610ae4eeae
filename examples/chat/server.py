"""A chat server for ws://127.0.0.1:PORT/ROOM?after=NUMBER. Its argument is the port."""

import asyncio
import contextlib
import dataclasses
import functools
import json
import re
import sys

from websockets import CloseCode, ConnectionClosed
from websockets.asyncio.server import serve

import motet

KEPT_LINES = 100  # of each room
QUIET_SECONDS = 5  # without a line, after which a connection checks that it has missed none


@motet.message("chat.Say")
class Say:
    id: str
    user: str
    text: str


@motet.message("chat.Line")
class Line:
    number: int
    id: str
    user: str
    text: str


@motet.message("chat.Read")
class Read:
    after: int


@motet.message("chat.History")
class History:
    lines: list[Line]


def chat_room(context, message):
    lines = context.state.lines if context.state else []
    match message:
        case Say(id, user, text):
            line = Line(lines[-1].number + 1 if lines else 1, id, user, text)
            context.save(History([*lines, line][-KEPT_LINES:]))
            context.system.topic(context.self.path).publish(line)  # leaves after the commit
        case Read(after):
            context.reply(History([line for line in lines if line.number > after]))


async def receive_lines(socket, room):
    while True:
        say = Say(**json.loads(await socket.recv()))
        await room.post_for_reply(say, id=f"{say.user}/{say.id}")


async def send_lines(socket, room, news, last):
    async def send(line):
        nonlocal last
        if line.number > last:
            await socket.send(json.dumps(dataclasses.asdict(line)))
            last = line.number

    while True:
        with contextlib.suppress(motet.Error):  # the room's node may die; the next round asks again
            for line in (await room.ask(Read(last))).lines:
                await send(line)
        while (line := await next_line(news)) and line.number <= last + 1:
            await send(line)


async def next_line(news):
    """Returns the next line of the topic, or None if that stays quiet."""
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(QUIET_SECONDS):
            return await news.get()


async def connection(system, socket):
    path = re.fullmatch(r"/([\w-]{1,64})(?:\?after=(\d{1,18}))?", socket.request.path, re.ASCII)
    if not path:
        await socket.close(CloseCode.POLICY_VIOLATION, "connect to /ROOM or /ROOM?after=NUMBER")
        return
    room = system.entity("rooms", path[1])
    news = asyncio.Queue(KEPT_LINES)
    listener = system.spawn(lambda context, line: None if news.full() else news.put_nowait(line))
    try:
        await system.topic(room.path).subscribe(listener)
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(receive_lines(socket, room))
            tasks.create_task(send_lines(socket, room, news, int(path[2] or 0)))
    except* ConnectionClosed:
        pass
    except* (TypeError, ValueError):
        await socket.close(CloseCode.POLICY_VIOLATION, "send JSON with the strings id, user, text")
    except* motet.Error as errors:
        code = errors.exceptions[0].code
        if code == motet.Code.ALREADY_EXISTS:
            await socket.close(CloseCode.POLICY_VIOLATION, "give each line an id of its own")
        else:
            await socket.close(CloseCode.TRY_AGAIN_LATER, code.name)
    finally:
        listener.stop()  # this also ends its subscription


async def main(port):
    async with motet.System() as system:
        system.host("rooms", motet.durable(chat_room), passivate_after=60)
        handler = functools.partial(connection, system)
        async with serve(handler, "127.0.0.1", port, max_size=2048) as server:
            print(f"listening at ws://127.0.0.1:{server.sockets[0].getsockname()[1]}", flush=True)
            await system.run_until_terminated()


asyncio.run(main(int(sys.argv[1])))
