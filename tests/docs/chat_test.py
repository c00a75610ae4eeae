"""Runs servers of examples/apps/chat, and makes the requests of a browser. PYTHONPATH must have Motet and FastAPI."""

import asyncio
import json
import os
import pathlib
import socket
import sys
import tempfile
import unittest

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "examples/apps/chat"
PATIENCE = 120


async def read(events, count):
    """Returns the fields of the next events."""
    found = []
    async with asyncio.timeout(PATIENCE):
        while len(found) < count:
            lines = (await events.readuntil(b"\n\n")).decode().strip().splitlines()
            if not lines[0].startswith(":"):  # a comment keeps the connection alive
                found.append(dict(line.split(": ", 1) for line in lines))
    return found


def numbers(events):
    return [int(event["id"].partition(".")[0]) for event in events]


class Chat(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="motet-chat-"))

    async def start(self):
        environment = os.environ | {"MOTET_CLUSTER__URL": "sqlite:chat.db", "MOTET_LOG__LEVEL": "warning"}
        with socket.create_server(("127.0.0.1", 0)) as listener:
            command = [sys.executable, "-B", "-m", "uvicorn", "server:app", f"--app-dir={EXAMPLE}"]
            command += [f"--fd={listener.fileno()}", "--log-level=critical", "--timeout-graceful-shutdown=1"]
            server = await asyncio.create_subprocess_exec(
                *command, cwd=self.folder, env=environment, pass_fds=[listener.fileno()]
            )
            server.address = listener.getsockname()
        self.addAsyncCleanup(self.kill, server)
        return server

    async def kill(self, server):
        if server.returncode is None:
            server.kill()
        await server.wait()

    async def request(self, server, line, headers, body=""):
        """Returns the status, and the reader of the body."""
        reader, writer = await asyncio.open_connection(*server.address)
        self.addCleanup(writer.close)
        head = "".join(f"{name}: {value}\r\n" for name, value in (headers | {"Content-Length": len(body)}).items())
        writer.write(f"{line} HTTP/1.0\r\n{head}\r\n{body}".encode())
        return int((await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), PATIENCE)).split()[1]), reader

    async def listen(self, server, room="lobby", last=None):
        headers = {} if last is None else {"Last-Event-ID": last}
        status, events = await self.request(server, f"GET /{room}/lines", headers)
        self.assertEqual(status, 200)
        return events

    async def post(self, server, room, key, line):
        headers = {"Content-Type": "application/json", "Idempotency-Key": key}
        return (await self.request(server, f"POST /{room}/lines", headers, json.dumps(line)))[0]

    async def say(self, server, user, texts, room="lobby"):
        for text in texts:
            async with asyncio.timeout(PATIENCE):
                line = {"user": user, "text": str(text)}
                while (status := await self.post(server, room, f"{user}-{text}", line)) == 503:
                    pass
            self.assertEqual(status, 200)

    async def test_a_line_reaches_both_servers_and_outlives_them(self):
        servers = [await self.start() for _ in range(2)]
        tabs = [await self.listen(server) for server in servers]
        await self.say(servers[0], "Ada", ["Hello"])
        for tab in tabs:
            (event,) = await read(tab, 1)
            self.assertEqual((numbers([event]), json.loads(event["data"])), ([1], {"user": "Ada", "text": "Hello"}))
        await self.say(servers[1], "Bob", range(24))
        for server in servers:
            server.terminate()
            await asyncio.wait_for(server.wait(), PATIENCE)
        server = await self.start()
        self.assertEqual(numbers(await read(await self.listen(server), 20)), list(range(6, 26)))
        self.assertEqual(numbers(await read(await self.listen(server, last=1), 24)), list(range(2, 26)))

    async def test_a_kill_loses_no_line_and_repeats_none(self):
        """The victim has all rooms at first, and keeps about half of them."""
        rooms = [f"room-{number}" for number in range(16)]
        victim = await self.start()
        adas = [await self.listen(victim, room) for room in rooms]
        for room in rooms:
            await self.say(victim, "Ada", [0], room)
        survivor = await self.start()
        bobs = [await self.listen(survivor, room) for room in rooms]
        for room in rooms:
            await asyncio.gather(self.say(victim, "Ada", range(1, 4), room), self.say(survivor, "Bob", range(4), room))
        seen = [await read(ada, 3) for ada in adas]
        await self.kill(victim)

        for room, bob, events in zip(rooms, bobs, seen, strict=True):
            ada = await self.listen(survivor, room, last=events[-1]["id"])
            await self.say(survivor, "Ada", range(5), room)  # only the last one is new
            events += await read(ada, 6)
            self.assertEqual(numbers(events), list(range(1, 10)))
            self.assertEqual([event["data"] for event in await read(bob, 9)], [event["data"] for event in events])
            lines = [json.loads(event["data"]) for event in events]
            for user, texts in ("Ada", "01234"), ("Bob", "0123"):
                self.assertEqual("".join(line["text"] for line in lines if line["user"] == user), texts)

    async def test_a_wrong_request_is_not_worth_repeating(self):
        server = await self.start()
        await self.say(server, "Ada", ["Hello"])
        line = {"user": "Ada", "text": "other"}
        for key, body, status in ("Ada-Hello", line, 400), ("x" * 300, line, 400), ("new", {}, 422):
            self.assertEqual(await self.post(server, "lobby", key, body), status, key)
        self.assertEqual((await read(await self.listen(server, last=2), 1))[0]["event"], "gap")
        status, page = await self.request(server, "GET /lobby", {})
        self.assertEqual((status, await page.read()), (200, (EXAMPLE / "room.html").read_bytes()))


if __name__ == "__main__":
    unittest.main()
