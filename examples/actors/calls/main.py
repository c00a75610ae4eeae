import asyncio

import motet


@motet.message("text.Line")
class Line:
    text: str


@motet.message("text.Word")
class Word:
    text: str


class Splitter(motet.Actor):
    @motet.handles(Line)
    async def split(self, context, line):
        for text in line.text.split():
            yield Word(text)


async def main():
    async with motet.System({"log.level": "error"}) as system:
        splitter = system.spawn(Splitter, "splitter")
        async with splitter.stream(Line("one by one"), timeout=60) as words:
            async for word in words:
                print(word.text)


asyncio.run(main())
