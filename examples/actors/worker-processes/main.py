import asyncio
import sys

import motet


@motet.message("text.Line")
class Line:
    text: str


class Shouter(motet.Actor):
    def receive(self, context, line):
        context.reply(Line(line.text + "!"))


async def main():
    async with motet.System({"log.level": "error"}) as system:
        if len(sys.argv) > 1:  # in the worker
            system.register_actor("text.Shouter", Shouter)
            await system.run_until_terminated()
            return
        command = [sys.executable, __file__, "worker"]
        props = motet.worker_process(motet.Props.of_type("text.Shouter"), command)
        shouter = system.spawn(props, "shouter")
        print((await shouter.ask(Line("hello"))).text)


asyncio.run(main())
