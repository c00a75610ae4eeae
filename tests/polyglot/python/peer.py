"""The Python peer of the polyglot test. It serves requests, or runs as the active side against a peer of any language.

It joins through MOTET_CLUSTER__SEED_NODES, spawns /user/peer, and prints "ready <address>" when its member is Up.
"""

import asyncio
import sys
from typing import Any

import motet

#: The active side sends these values and a ref to itself, and expects them back unchanged.
VALUES: dict[str, Any] = {
    "nothing": None,
    "truth": [True, False],
    "integers": [0, 1, -1, 127, 128, -129, 2**31, -(2**31) - 1, 2**53, 2**63 - 1, -(2**63)],
    "floats": [0.5, -1.25, 1e300],
    "text": "Grüße, žluťoučký kůň, 日本語, 𝄞",
    "bytes": bytes(range(256)),
    "nested": {"list": [[], [1, [2, [3]]]], "map": {"a": {"b": {}}}},
}


@motet.message("peer.Echo")
class Echo:
    value: Any = None


@motet.message("peer.Written")
class Written:
    by: str


@motet.message("peer.Fail")
class Fail:
    pass


@motet.message("peer.Stop")
class Stop:
    pass


@motet.message("peer.Spawn")
class Spawn:
    pass


@motet.message("peer.Spawned")
class Spawned:
    ref: motet.ActorRef


@motet.message("peer.Run")
class Run:
    target: motet.ActorRef


@motet.message("peer.Report")
class Report:
    ok: bool
    error: str = ""


@motet.message("peer.Finish")
class Finish:
    ticket: str


class Passive(motet.Actor):
    """Serves requests of others."""

    @motet.handles(Echo)
    def echo(self, context: motet.Context, message: Echo) -> None:
        context.reply(message)

    @motet.handles(Fail)
    def fail(self, context: motet.Context, message: Fail) -> None:
        raise RuntimeError("boom-python")

    @motet.handles(Stop)
    def stop(self, context: motet.Context, message: Stop) -> None:
        context.stop()

    @motet.handles(Spawn)
    def spawn(self, context: motet.Context, message: Spawn) -> None:
        context.reply(Spawned(context.spawn(Passive)))

    @motet.handles(Finish)
    def finish(self, context: motet.Context, message: Finish) -> None:
        context.forward(context.system.ref("/system/tickets"), motet.ticket.FinishSpan(message.ticket))


class Peer(Passive):
    """The passive side, which also starts an active side for each requested run."""

    @motet.handles(Run)
    def run(self, context: motet.Context, message: Run) -> None:
        context.forward(context.spawn(motet.Props(Active, message.target)))


class Active(motet.Actor):
    """One run against one target. Replies and the end of the child arrive as messages, in the order of the requests."""

    def __init__(self, target: motet.ActorRef) -> None:
        self.target = target
        self.arrived: asyncio.Queue[Any] = asyncio.Queue()

    @motet.handles(Echo, motet.Terminated)
    def keep(self, context: motet.Context, message: Any) -> None:
        self.arrived.put_nowait(message)

    @motet.handles(Run)
    def run(self, context: motet.Context, message: Run) -> None:
        # A task, because this actor must receive messages during the run.
        self.running = asyncio.ensure_future(self.report(context))

    async def report(self, context: motet.Context) -> None:
        try:
            async with asyncio.timeout(50):
                await self.tell_ask_and_watch(context)
        except Exception as error:
            context.reply(Report(False, f"{type(error).__name__}: {error}"))
        else:
            context.reply(Report(True))
        context.stop()

    async def tell_ask_and_watch(self, context: motet.Context) -> None:
        values = {**VALUES, "ref": context.self}
        self.target.tell(Echo(values), sender=context.self)
        expect("the reply to tell", await self.arrived.get(), Echo(values))
        expect("the answer to ask", await self.target.ask(Echo(values), timeout=50), Echo(values))
        child = (await self.target.ask(Spawn(), timeout=50)).ref
        context.watch(child)
        child.tell(Stop())
        ended = await self.arrived.get()
        expect("the end of the child", (type(ended), ended.ref), (motet.Terminated, child))


def expect(what: str, got: Any, wanted: Any) -> None:
    if got != wanted:
        raise AssertionError(f"{what}: {got!r}, not {wanted!r}")


async def main(arguments: list[str]) -> None:
    async with motet.System(motet.parse_arguments(arguments), environment=True) as system:
        peer = system.spawn(Peer, "peer")
        system.register_actor("peer.Peer", Peer)
        board = system.replicated_map("board")
        await system.cluster.wait_up(60)
        await system.topic("peers").subscribe(peer)
        await board.put("languages/python", Written("python"))
        await board.counter("sum").add(50000)
        print(f"ready {system.address}", flush=True)
        await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:]))
