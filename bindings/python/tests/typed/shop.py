"""A program for type checkers. They must reject exactly the lines that end with "wrong"."""

import dataclasses
from typing import Annotated, Any, assert_type

import motet


class Greeter: ...


class Admin(Greeter): ...


class Till: ...


@motet.message("typed.Greeting")
class Greeting:
    text: str


@motet.message("typed.Greet")
class Greet(motet.Request[Greeter, Greeting]):
    name: Annotated[str, motet.field(was="who")]
    times: motet.Int32 = 1


@motet.message("typed.Wave")
class Wave(motet.Command[Greeter]):
    pass


@motet.message("typed.Reset")
class Reset(motet.Command[Admin]):
    pass


@motet.message("typed.Pay")
class Pay(motet.Request[Till, Greeting]):
    back: motet.ActorRef[Greeter]


@motet.register_message("typed.Count")
@dataclasses.dataclass
class Count(motet.Command[Greeter]):
    number: int


class Host(motet.Actor[Greeter]):
    @motet.handles(Greet)
    def greet(self, context: motet.Context[Greeter], message: Greet) -> None:
        assert_type(context.self, motet.ActorRef[Greeter])
        assert_type(context.spawn(Boss), motet.ActorRef[Admin])
        context.reply(Greeting(message.name))


class Boss(motet.Actor[Admin]):
    pass


class Plain(motet.Actor):
    pass


def till(context: motet.Context[Till], message: Pay) -> None:
    context.reply(Greeting("thanks"))


def tell_anything(untyped: motet.ActorRef) -> None:
    untyped.tell(Greeting("any"))


async def right(system: motet.System) -> None:
    host = system.spawn(Host)
    assert_type(host, motet.ActorRef[Greeter])
    assert_type(system.spawn(till), motet.ActorRef[Till])
    assert_type(system.spawn(motet.Props(Host)), motet.ActorRef[Greeter])
    assert_type(system.spawn(motet.pool(Host, motet.routing.RoundRobin(), 2)), motet.ActorRef[Greeter])
    assert_type(motet.singleton(motet.Props(Host).with_mailbox(capacity=5)), motet.Props[Greeter])
    assert_type(motet.partitions(till, 8), motet.Props[Till])
    assert_type(await host.ask(Greet("Ada")), Greeting)
    assert_type([item async for item in host.stream(Greet("Ada"))], list[Greeting])
    host.tell(Wave())
    host.tell(Greet("Ada"))
    count = Count(1)
    count.number += 1
    host.tell(count)

    boss = system.spawn(Boss)
    boss.tell(Reset())
    boss.tell(Wave())
    assert_type(await system.spawn(till).ask(Pay(boss)), Greeting)
    boss.tell(motet.PoisonPill())

    found: motet.ActorRef[Greeter] = system.ref("/user/host")
    tell_anything(found)
    system.spawn(Plain).tell(Greeting("any"))
    echo = system.spawn(lambda context, message: context.reply(message))
    assert_type(await echo.ask(motet.Message("typed.Any", 1)), Any)


async def stored(context: motet.Context, host: motet.ActorRef[Greeter], untyped: motet.ActorRef) -> None:
    assert_type(motet.partitions(motet.durable(Host), 8), motet.Props[Greeter])
    assert_type(context.state_as(Greeting), Greeting | None)
    context.post(host, Wave())
    context.post(untyped, Greeting("any"))
    context.post(host, Pay(host))  # wrong
    await host.post(Wave(), id="first")
    await untyped.post(Greeting("any"))
    await host.post(Reset())  # wrong


async def wrong(system: motet.System, host: motet.ActorRef[Greeter]) -> None:
    host.tell(Pay(host))  # wrong
    await host.ask(Pay(host))  # wrong
    await host.ask(Wave())  # wrong
    host.stream(Wave())  # wrong
    await host.ask(42)  # wrong
    host.tell(Reset())  # wrong
    host.tell(Greeting("no protocol"))  # wrong
    host.tell(motet.Message("typed.Wave"))  # wrong
    number: int = await host.ask(Greet("Ada"))  # wrong
    boss: motet.ActorRef[Admin] = host  # wrong
    system.spawn(till).tell(Wave())  # wrong
    Pay(system.spawn(till))  # wrong
    Greet(5)  # wrong
    print(number, boss)
