"""The program for plain actors in Python. As a process: python3 -m programs.puppet SOCKET

Its actors are puppets: each hook and handler begins a conversation with actors/script.py, and obeys the commands that
it gets. So the programs in Java and Go know nothing of plans, and all notes have the same clock.

An event, a command and a result are lists of words. A result begins with "OK", or with a code, whether that is
retriable, and the text of the error. A process has one connection to SOCKET for each conversation, and separates the
words of a line by tabs. Each line of its standard input begins the conversation of an order, which no actor runs.
"""

import asyncio
import itertools
import socket
import sys
from collections.abc import Awaitable, Callable, Generator

import motet
from motet import router

type Words = list[str]
#: Yields commands, and is sent their results.
type Conversation = Generator[Words, Words | None]

#: The commands that wait.
SLOW = ("sleep", "ask", "graceful_stop")


@motet.message("whole.Do")
class Do:
    job: int
    load: str


@motet.message("whole.Note")
class Note:
    text: str


class Scripted(Exception):
    """A failure that the plan has asked for."""


def message_of(kind: str, value: str) -> object:
    match kind:
        case "do":
            job, size = map(int, value.split())
            return Do(job, "x" * size)
        case "note":
            return Note(value)
        case "adjust":
            return router.AdjustPoolSize(int(value))
        case "routees":
            return router.GetRoutees()
        case "broadcast_pill":
            return router.Broadcast(motet.PoisonPill())
    return motet.PoisonPill()


class Host:
    def __init__(self, system: motet.System, converse: Callable[[Words], Conversation]) -> None:
        self.system, self.converse, self.tokens = system, converse, itertools.count(1)
        self.spawned: dict[str, motet.ActorRef] = {}  # by path
        system.register_actor("whole.Puppet", motet.Props(Puppet, self))
        system.events.subscribe(system.spawn(motet.Props(Puppet, self, 0), "observer"), motet.DeadLetter)


class Turn:
    """Obeys the commands of one conversation."""

    def __init__(self, host: Host, conversation: Conversation, context: motet.Context | None = None) -> None:
        self.host, self.system, self.conversation, self.context = host, host.system, conversation, context
        self.error: Exception = Scripted()

    def begin(self) -> Awaitable[None] | None:
        """Only a handler that waits is a coroutine, because the binding runs the others in another way."""
        command = self.obey_until_slow(None)
        return self.go_on(command) if command else None

    async def finish(self) -> None:
        await self.go_on(self.obey_until_slow(None))

    async def go_on(self, command: Words | None) -> None:
        while command:
            try:
                result = ["OK", await self.wait(command)]
            except motet.Error as error:
                result = self.refusal(error)
            command = self.obey_until_slow(result)

    def obey_until_slow(self, result: Words | None) -> Words | None:
        while True:
            try:
                command = self.conversation.send(result)
            except StopIteration:
                return None
            if command[0] in SLOW:
                return command
            if command[0] in ("fail", "raise"):
                raise Scripted if command[0] == "fail" else self.error
            try:
                result = ["OK", self.obey(command)]
            except motet.Error as error:
                result = self.refusal(error)

    def refusal(self, error: motet.Error) -> Words:
        self.error = error
        return [error.code.name, str(error.retriable).lower(), str(error)]

    def ref(self, path: str) -> motet.ActorRef:
        return self.context.parent if path == ".." else self.host.spawned.get(path) or self.system.ref(path)

    async def wait(self, command: Words) -> str:
        match command:
            case "sleep", seconds:
                await asyncio.sleep(float(seconds))
            case "graceful_stop", path, seconds:
                await self.ref(path).graceful_stop(float(seconds))
            case "ask", path, kind, value, trace, seconds:
                with self.system.span("send", trace):
                    reply = await self.ref(path).ask(message_of(kind, value), float(seconds))
                return str(len(reply.routees)) if kind == "routees" else ""
        return ""

    def obey(self, command: Words) -> str:
        context = self.context
        match command:
            case "spawn", name, spawn, *properties:
                props = motet.Props.of_type("whole.Puppet", spawn=int(spawn))
                for key, value in itertools.batched(properties, 2, strict=True):
                    props = props.with_setting(key, value)
                ref = (context or self.system).spawn(props, name)
                self.host.spawned[ref.path] = ref
                return ref.path
            case "tell", path, kind, value, trace:
                with self.system.span("send", trace):
                    return self.ref(path).tell(message_of(kind, value)).name
            case "timer", key, kind, value, seconds:
                context.timer(int(key), float(seconds), message_of(kind, value))
            case "periodic_timer", key, kind, value, seconds:
                context.periodic_timer(int(key), float(seconds), float(seconds), message_of(kind, value))
            case "watch", path:
                context.watch(self.ref(path))
            case "unwatch", path:
                context.unwatch(self.ref(path))
            case "stop", path:
                self.ref(path).stop()
            case "child", name:
                return child.path if (child := context.child(name)) else ""
            case ["stash"]:
                context.stash()
            case ["unstash"]:
                context.unstash_all()
            case ["reply"]:
                context.reply(Note("done"))
            case ["alive"]:
                self.system.check_alive()
            case ["ready"]:
                self.system.check_ready()
            case ["metrics"]:
                return self.system.metrics()
            case _:
                raise ValueError(command)
        return ""


class Puppet(motet.Actor):
    def __init__(self, host: Host, spawn: int) -> None:
        self.host, self.spawn, self.token = host, spawn, next(host.tokens)

    def turn(self, context: motet.Context, *event: object) -> Turn:
        return Turn(self.host, self.host.converse([str(each) for each in (self.token, *event)]), context)

    async def pre_start(self, context: motet.Context) -> None:
        await self.turn(context, "start", self.spawn, context.self.path).finish()

    async def pre_restart(self, context: motet.Context, reason: motet.PreRestart) -> None:
        await self.turn(context, "pre_restart", reason.type).finish()

    async def post_stop(self, context: motet.Context) -> None:
        await self.turn(context, "post_stop", "").finish()

    def receive(self, context: motet.Context, message: object) -> Awaitable[None] | None:
        match message:
            case Do(job):
                return self.turn(context, "do", job, context.sender.path if context.sender else "").begin()
            case Note(text):
                return self.turn(context, "note", text).begin()
            case motet.Terminated(ref, is_confirmed, is_lost):
                return self.turn(context, "terminated", ref.path, is_confirmed, is_lost).begin()
            case motet.DeadLetter():
                return self.turn(context, "dead_letter", message.type, message.trace, message.cause.name).begin()
        return None


def converse_by_socket(event: Words) -> Conversation:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(sys.argv[1])
        with connection.makefile("rw") as file:
            words: Words | None = event
            while words:
                print(*(each.replace("\n", " ") for each in words), sep="\t", file=file, flush=True)
                words = (yield line.rstrip("\n").split("\t")) if (line := file.readline()) else None


async def main() -> None:
    async with motet.System(environment=True) as system:
        host, orders = Host(system, converse_by_socket), asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(orders), sys.stdin)

        async def take_orders() -> None:
            async with asyncio.TaskGroup() as group:
                async for line in orders:
                    group.create_task(Turn(host, converse_by_socket([line.decode().strip(), "order"])).finish())

        taking = asyncio.create_task(take_orders())
        print(system.address, flush=True)
        await system.run_until_terminated()
    taking.cancel()


if __name__ == "__main__":
    asyncio.run(main())
