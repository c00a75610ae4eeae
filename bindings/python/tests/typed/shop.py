"""A program for type checkers. They must reject exactly the lines that end with "wrong"."""

import dataclasses
from collections.abc import AsyncIterator, Iterator
from typing import Annotated, Any, assert_type

import motet


@motet.message("typed.Greeting")
class Greeting:
    name: Annotated[str, motet.field(was="who")]
    times: motet.Int32 = 1


@motet.register_message("typed.Count")
@dataclasses.dataclass
class Count:
    number: int


class NoFunds(motet.Refusal): ...


class Account(motet.Entity, name="typed-accounts", durable=False):
    balance: int = 0

    def __init__(self, bank: str = "") -> None:
        self._bank = bank

    async def pre_start(self) -> None:
        assert_type(self.context.key, str)

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance

    async def count(self, up_to: int) -> AsyncIterator[int]:
        yield up_to

    @motet.blocking
    def report(self, title: str) -> str:
        return title

    @motet.blocking
    def lines(self) -> Iterator[str]:
        yield "line"

    async def transfer(self, to: str, amount: int) -> None:
        other = self.context.entity(Account, to)
        self.context.post(other.deposit(amount), failed=self.deposit(amount))
        self.context.remind("again", self.deposit(1), after=5)
        assert_type(await self.context.self.deposit(1), int)
        assert_type(self.context.actor.spawn(Account), Account)
        assert_type(self.context.actor.spawn(Plain), motet.ActorRef)
        self.context.actor.timer("soon", 1, self.deposit(1))
        self.context.timer("soon", 1, self.deposit(1))  # wrong
        self.context.save(Greeting("any"))  # wrong
        self.context.reply(Greeting("any"))  # wrong
        self.context.actor.remind("again", self.deposit(1), after=5)  # wrong
        self.context.remind("again", Greeting("any"), after=5)  # wrong
        self.context.post(Greeting("any"))  # wrong
        self.context.post(other.deposit(to))  # wrong
        self.context.post(other.deposit(1), failed=self.deposit)  # wrong
        self.context.post(other.count(1))  # wrong
        raise NoFunds("no")


class Bank(motet.Tasks, name="typed-banks", retired=["fax()"]):
    async def deposit(self, amount: int) -> str:
        print(motet.attempt().key)  # wrong
        return motet.attempt().task_id

    async def count(self, up_to: int) -> AsyncIterator[int]:
        yield motet.attempt().number


class Chat(motet.Entity, name="typed-chats", followed=["lines"], remember_ids=3600, partitions=64):
    title: str = ""
    lines: motet.RowList[Greeting]
    counts: motet.RowMap[int]

    async def use_rows(self) -> None:
        assert_type(self.lines.append(Greeting("ada")), int)
        assert_type(await self.lines.last(5), list[motet.Row[int, Greeting]])
        assert_type(await self.counts.range(after="a"), list[motet.Row[str, int]])
        assert_type(await self.counts.get("a"), int | None)
        self.lines.append("text")  # wrong
        self.counts.put(1, 1)  # wrong

    async def use_tasks(self) -> None:
        assert_type(self.context.start_task("pay", motet.task(Bank).deposit(1), done=self.use_rows()), str)
        self.context.start_task("count", motet.task(Bank).count(3), timeout=60)
        assert_type(await self.context.progress("count", int), list[int])
        self.context.start_task("pay", motet.task(Bank).deposit("ten"))  # wrong


async def followed(system: motet.System, chat: Chat) -> None:
    system.serve(Bank, limit=4)
    motet.task(Account)  # wrong
    assert_type(await anext(motet.follow(chat.lines, after=5)), motet.FollowedRow[Greeting])
    assert_type((await anext(motet.follow_state(chat))).title, str)
    assert_type((await anext(motet.follow_progress(chat, "count", int))).value, int | None)
    motet.follow(chat.counts)  # wrong


class Plain(motet.Actor):
    pass


def echo(context: motet.Context, message: Any) -> None:
    context.reply(message)


async def right(system: motet.System) -> None:
    account = system.spawn(Account)
    assert_type(account, Account)
    assert_type(system.spawn(motet.Props(Account, "bank")), Account)
    assert_type(system.spawn(motet.pool(Account, motet.routing.RoundRobin(), 2)), Account)
    assert_type(motet.singleton(motet.Props(Account).with_mailbox(capacity=5)), motet.Props[Account])
    assert_type(await account.deposit(1), int)
    assert_type(await motet.call(account.deposit(amount=1), timeout=60), int)
    assert_type(await account.report("title"), str)
    assert_type([line async for line in account.lines()], list[str])
    assert_type([number async for number in motet.stream(account.count(3), timeout=60)], list[int])
    assert_type(motet.typed(Account, motet.untyped(account)), Account)
    motet.tell(account.deposit(1))

    assert_type(system.spawn(Plain), motet.ActorRef)
    assert_type(system.spawn(motet.Props(Plain)), motet.ActorRef)
    assert_type(system.spawn(motet.pool(echo, motet.routing.RoundRobin(), 2)), motet.ActorRef)
    assert_type(system.spawn(lambda context, message: None), motet.ActorRef)
    count = Count(1)
    count.number += 1
    assert_type(await system.spawn(echo).ask(count), Any)


async def hosted(system: motet.System) -> None:
    system.host(Account, weight=200)
    system.host(motet.Props(Account, "bank"), passivate_after=60)
    system.host("plain", motet.entities(Plain, partitions=8))
    system.serve(motet.Props(Bank), limit=4, rate=0.5)
    assert_type(system.entity(Account, "ada"), Account)
    assert_type(system.entity("plain", "ada"), motet.ActorRef)
    await motet.post(system.entity(Account, "ada").deposit(1), idempotency_key="first")


async def wrong(system: motet.System, ada: Account) -> None:
    await ada.deposit("ten")  # wrong
    await ada.deposit()  # wrong
    await ada.depositt(10)  # wrong
    await ada.report(5)  # wrong
    ada.deposit(10)  # wrong
    ada.report("title")  # wrong
    text: str = await ada.deposit(10)  # wrong
    other: str = await motet.call(ada.deposit(10))  # wrong
    await ada.count(3)  # wrong
    motet.stream(ada.deposit(10))  # wrong
    await motet.post(await ada.deposit(10))  # wrong
    ada.balanec = 1  # wrong
    await system.spawn(Plain).deposit(10)  # wrong
    system.host(Plain)  # wrong
    system.host(Account, partitions=8)  # wrong
    system.serve(Account, limit=1)  # wrong
    Greeting(5)  # wrong

    class Many(Account, partitions="many"): ...  # wrong

    print(text, other, Many)


def of_a_subclass(
    row: motet.Row[int, bool],
    followed: motet.FollowedRow[bool],
    event: motet.ProgressEvent[bool],
    stream: motet.Stream[bool],
) -> tuple[motet.Row[int, int], motet.FollowedRow[int], motet.ProgressEvent[int], motet.Stream[int]]:
    return row, followed, event, stream


def of_any_entity(
    props: motet.Props[Account], context: motet.EntityContext[Account]
) -> tuple[motet.Props[motet.Entity], motet.EntityContext]:
    return props, context
