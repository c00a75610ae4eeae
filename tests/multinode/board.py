#!/usr/bin/env python3
"""A member with a replicated map. It runs the commands on its standard input and answers each with a line.

board.py <host> <port> [<key> <value>]...

put <key> <text>    answers when all reachable nodes have the entry
here <key> <text>   the same, for an entry that exists only while this node is a member
tell <key> <text>   answers at once
get <key>           prints the text, or - if there is none
members up          prints how many members it knows
"""

import asyncio
import sys

import motet


@motet.message("net.Note")
class Note:
    text: str


async def main(host, port, *settings):
    pairs = {"remote.curve.enabled": "off"} | dict(zip(settings[::2], settings[1::2], strict=True))
    async with motet.System({"remote.host": host, "remote.port": port, "log.level": "error", **pairs}) as system:
        board = system.replicated_map("board", timeout=60)
        print("ready", flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            command, key, *text = line.split()
            if command == "members":
                print(sum(member.status == key for member in system.cluster.state().members), flush=True)
            elif command == "tell":
                board.ref.tell(motet.map.PutEntry(key, Note(*text)))
                print("told", flush=True)
            elif text:
                await board.put(key, Note(*text), ephemeral=command == "here")
                print(*text, flush=True)
            else:
                note = await board.get(key, Note)
                print(note.text if note else "-", flush=True)


asyncio.run(main(*sys.argv[1:]))
