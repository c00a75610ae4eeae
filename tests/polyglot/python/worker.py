"""The Python program of workers_test.py.

worker.py worker TEXT      registers test.Worker, whose replies contain TEXT
worker.py parent COMMAND   spawns test.Worker in a process of COMMAND, and prints its reply
"""

import asyncio
import os
import sys
import time

import motet


@motet.message("test.Request")
class Request:
    action: str = os.environ.get("DEFAULT_ACTION", "")


@motet.message("test.Reply")
class Reply:
    text: str
    pid: int


class Worker(motet.Actor):
    def __init__(self, text: str = "") -> None:
        self.text = text or sys.argv[2]

    def pre_start(self, context: motet.Context) -> None:
        if (mark := os.environ.get("FAIL_ONCE")) and not os.path.exists(mark):
            open(mark, "x").close()
            raise RuntimeError("no model file")

    def post_stop(self, context: motet.Context) -> None:
        print("the actor has stopped")

    async def receive(self, context: motet.Context, request: Request) -> None:
        if request.action == "exit":
            os._exit(7)
        elif request.action == "raise":
            raise RuntimeError("the handler fails")
        elif request.action == "close":
            await context.system.close()
        elif request.action == "stop":
            context.stop()
        context.reply(Reply(f"python {self.text}", os.getpid()))


async def main(role: str, argument: str) -> None:
    async with motet.System(environment=True) as system:
        if role == "parent":
            worker = system.spawn(motet.Props.of_type("test.Worker").with_setting("process.command", argument))
            reply = await worker.ask(Request(), timeout=60)
            print(reply.text, reply.pid, flush=True)
            sys.stdin.read()
        else:
            system.register_actor("test.Worker", Worker)
            await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
    if sys.argv[2] == "stubborn":
        time.sleep(3600)
