import asyncio
from dataclasses import dataclass

import motet


@dataclass
class Line:
    author: str
    text: str


class Chat(motet.Entity, name="chats"):
    lines: motet.RowList[Line]

    async def say(self, author: str, text: str) -> int:
        return self.lines.append(Line(author, text))

    async def recent(self, count: int) -> list[Line]:
        return [row.value for row in await self.lines.last(count)]


async def main():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Chat)
        lobby = system.entity(Chat, "lobby")
        await lobby.say("ada", "Hello")
        await lobby.say("bob", "Hi")
        print("line", await lobby.say("ada", "Lunch?"))
        for line in await lobby.recent(2):
            print(f"{line.author}: {line.text}")


asyncio.run(main())
