"""Entities as classes with methods: their fields, each use of a call, refusals, and the traps of Python."""

import asyncio
import contextlib
import contextvars
import dataclasses
import json
import logging
import pickle
import threading
from collections.abc import AsyncIterator, Iterator
from typing import Annotated, ClassVar

import pytest
from conftest import LOCAL, PATIENCE, script, with_options

import motet
from motet import Code, _native
from motet.testkit import Probe, TestKit, await_until

MEMBER = {"cluster.url": "sqlite:kit.db", "log.level": "off"}


class NoFunds(motet.Refusal):
    def __init__(self, left):
        super().__init__(f"only {left} left")


@motet.message("methods.Bonus")
class Bonus:
    amount: int


class Teller(motet.Entity, name="accounts"):
    """All that a caller knows."""

    async def deposit(self, amount: int, *, note: Annotated[str, motet.field(was="memo")] = "") -> int: ...
    def count(self, up_to: int) -> AsyncIterator[int]: ...


class Account(Teller):
    balance: int = 0
    notes: list[str] = []
    friend: Account | None = None
    _seen: motet.Transient[list[str]] = []

    async def deposit(self, amount: int, *, note: str = "") -> int:
        self.balance += amount
        self.notes += [note] if note else []
        return self.balance

    async def withdraw(self, amount: int) -> int:
        self._seen.append("withdraw")
        self.notes.append("withdraw")
        self.balance -= amount
        if self.balance < 0:
            raise NoFunds(self.balance + amount)
        return self.balance

    async def look(self) -> Statement:
        return Statement(self.balance, self.notes, self._seen)

    async def count(self, up_to: int) -> AsyncIterator[int]:
        for number in range(up_to):
            yield number
            await asyncio.sleep(1)
        if up_to == 2:
            raise NoFunds(0)
        if up_to == 1:
            raise RuntimeError("broken")

    async def spend(self) -> AsyncIterator[int]:
        self.balance -= 1
        yield self.balance

    async def run(self, action: str) -> None:
        self._seen.append("run")
        await ACTIONS[action](self)

    async def run_in_stream(self, action: str) -> AsyncIterator[int]:
        yield 0
        await ACTIONS[action](self)

    async def deposited(self, outcome: int) -> None: ...

    async def befriend(self, friend: Account) -> None:
        self.friend = friend

    async def give(self, amount: int) -> int:
        return await self.friend.deposit(amount)

    async def receive(self, message):
        if not isinstance(message, Bonus):
            return None
        return Bonus(await self.deposit(message.amount))


class InMemory(Account, durable=False): ...


@dataclasses.dataclass
class Statement:
    balance: int
    notes: list[str]
    seen: list[str]


ACTIONS = {}


async def run(account, action, **options):
    """Runs a coroutine function as a method of an account."""
    ACTIONS[action.__name__] = action
    await motet.call(account.run(action.__name__), **options)


async def run_in_stream(account, action):
    ACTIONS[action.__name__] = action
    return [item async for item in account.run_in_stream(action.__name__)]


def simulate(story, settings=MEMBER, log=None):
    kit = TestKit(1)

    async def whole():
        async with motet.System(settings, log=log) as system:
            await story(kit, system)

    kit.run(whole())


async def hosted(system, cls=Account, **options):
    system.host(with_options(cls, **options))
    await system.cluster.wait_up()
    await asyncio.sleep(10)
    return system.entity(cls, "ada")


@contextlib.asynccontextmanager
async def account_of(kind, system):
    if kind == "plain":
        yield system.spawn(InMemory)
    elif kind == "singleton":
        account = system.spawn(motet.singleton(Account), "account")
        await motet.call(account.look(), timeout=60)
        yield account
    elif kind == "remote":
        await hosted(system)
        async with motet.System(MEMBER) as caller:
            await motet.call(caller.entity(Account, "ada").look(), timeout=60)
            yield caller.entity(Account, "ada")
    else:
        yield await hosted(system, durable=kind == "durable")


every_kind = pytest.mark.parametrize("kind", ["durable", "remote", "singleton", "in memory", "plain"])


@every_kind
def test_a_refusal_undoes_the_stored_fields_and_keeps_the_instance(kind, caplog):
    async def nested(self):
        self.balance += 1
        async with asyncio.TaskGroup() as group:
            group.create_task(self.withdraw(50))

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            with pytest.raises(NoFunds):
                await ada.withdraw(1)
            assert await ada.deposit(10, note="first") == 10
            with pytest.raises(NoFunds, match="^only 10 left$") as caught:
                await ada.withdraw(11)
            assert (caught.value.code, caught.value.name) == (Code.REFUSAL, "NoFunds")
            with pytest.raises(NoFunds, match="only 11 left"):
                await run(ada, nested)
            assert await ada.look() == Statement(10, ["first"], ["withdraw", "withdraw", "run", "withdraw"])

    simulate(story, MEMBER | {"log.level": "error"})
    assert not [record for record in caplog.records if record.levelno >= logging.ERROR]


@pytest.mark.parametrize("mistake", ["typo", "wrong type"])
def test_a_bug_leaves_no_trace_and_does_not_use_its_key(mistake):
    async def fail(self):
        self.balance += 1
        if mistake == "typo":
            self.balanec = 1
        else:
            self.notes.append(5)

    async def story(kit, system):
        ada = await hosted(system)
        await ada.deposit(10)
        text = {"typo": "no field 'balanec'", "wrong type": r"notes\[0\]"}
        with pytest.raises(motet.Error, match=text[mistake]):
            await run(ada, fail, idempotency_key="k", timeout=2)
        assert await ada.look() == Statement(10, [], [])
        assert [await motet.call(ada.deposit(1), idempotency_key="k") for _ in range(2)] == [11, 11]

    simulate(story)


@every_kind
@pytest.mark.parametrize("use", ["reply", "forward", "stash", "become", "sender"])
def test_the_actor_beneath_a_method_cannot_answer_or_divert_its_call(kind, use):
    async def divert(self):
        actor = self.context.actor
        arguments = {"reply": [Bonus(1)], "forward": [actor.self], "become": [print]}.get(use, [])
        with pytest.raises(motet.Error, match="Account.run is a method.*return the result") as refused:
            getattr(actor, use)(*arguments)
        assert refused.value.code is Code.INVALID_STATE
        self.balance += 1

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            await run(ada, divert)
            assert await ada.deposit(0) == 1

    simulate(story)


def test_neither_a_constructor_nor_other_code_with_its_context_diverts_a_class():
    kept = []

    class Usher(motet.Entity, name="greeters"):
        def __init__(self):
            kept.append(self.context.actor)
            with pytest.raises(motet.Error, match="a constructor has no state to delete"):
                self.context.delete_state()

        def pre_start(self):
            with pytest.raises(motet.Error, match="a hook has none"):
                self.context.actor.forward(self.context.actor.self)

        async def greet(self) -> None: ...

    async def story(kit, system):
        usher = system.spawn(Usher, "usher")
        await usher.greet()
        for divert in (lambda: kept[-1].become(print), kept[-1].stash):
            with pytest.raises(motet.Error, match="not for a class with methods"):
                divert()
        await usher.greet()

    simulate(story)


def test_each_context_has_only_what_works_there():
    def names(cls):
        return {name for name in dir(cls) if name[0] != "_"}

    shared = {"key", "self", "entity", "system", "time_left", "canceled", "interruptible"}
    assert names(motet.EntityContext) & names(motet.Context) == shared
    assert names(motet.Attempt) == {"task_id", "number", "canceled", "system"}


def test_fields_survive_a_crash_and_reads_write_nothing(monkeypatch):
    saves, save = [], _native.step_save
    monkeypatch.setattr(_native, "step_save", lambda *arguments: saves.append(arguments) or save(*arguments))

    async def story(kit, system):
        early = asyncio.create_task(motet.call(system.entity(Teller, "ada").deposit(0), timeout=60))
        ada, bob = await hosted(system), system.entity(Account, "bob")
        assert (await early, saves, (await system.stored_keys(Account)).keys) == (0, [], ())
        await ada.deposit(5, note="own list")
        await ada.befriend(bob)
        kit.crash(1)
        async with motet.System(MEMBER) as second:
            second.host(Account)
            ada, bob = second.entity(Account, "ada"), second.entity(Account, "bob")
            assert await motet.call(ada.look(), timeout=600) == Statement(5, ["own list"], [])
            assert len(saves) == 2
            assert await ada.give(3) == 3
            assert await bob.look() == Statement(3, [], [])

    simulate(story)


def test_fields_follow_the_engine_if_it_drops_a_step_after_its_method():
    async def hide_error(self):
        self.balance += 500
        with contextlib.suppress(motet.Error):
            self.context.remind("", self.deposit(1), after=1)

    async def too_large(self):
        self.notes.append("x" * 17_000_000)

    async def story(kit, system):
        ada = await hosted(system)
        await ada.deposit(1)
        for action in hide_error, too_large:
            with pytest.raises(motet.Error):
                await run(ada, action)
        assert await ada.look() == Statement(1, [], ["run", "run"])

    simulate(story)


def test_a_call_whose_result_is_too_large_for_its_idempotency_key_has_no_effect():
    class Printer(motet.Entity, name="printers"):
        jobs: int = 0

        async def render(self, size: int) -> str:
            self.jobs += 1
            return str(self.jobs) * size

    async def story(kit, system):
        system.host(Printer)
        printer = system.entity(Printer, "a")
        with pytest.raises(motet.Error, match="at most 1 MiB") as failure:
            await motet.call(printer.render(2 << 20), idempotency_key="k")
        assert failure.value.code is motet.Code.FAILED
        assert await motet.call(printer.render(1), idempotency_key="k") == "1"

    simulate(story)


@every_kind
def test_a_method_whose_caller_has_given_up_is_stored_unless_it_fails(kind):
    async def look_and_return(self):
        self.balance += 1
        while not self.context.canceled:
            await asyncio.sleep(0.1)

    async def interrupted(self):
        self.balance += 100
        with self.context.interruptible():
            await asyncio.sleep(1000)

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            for action in look_and_return, interrupted:
                with pytest.raises(TimeoutError):
                    await run(ada, action, timeout=1)
            assert await ada.look() == Statement(1, [], ["run", "run"])

    simulate(story)


@every_kind
def test_a_stream_ends_with_the_error_of_its_method(kind):
    async def story(kit, system):
        async with account_of(kind, system) as ada:
            assert [number async for number in ada.count(3)] == [0, 1, 2]
            for up_to, error in (2, NoFunds), (1, motet.FailedError):
                with pytest.raises(error):
                    [number async for number in ada.count(up_to)]
            async for _ in ada.count(100):
                break
            assert await ada.deposit(1) == 1
            with pytest.raises(motet.Error, match="stream"):
                await motet.untyped(ada).ask(motet.Message("accounts.count", {"up_to": 3}))

    simulate(story)


def test_a_stream_that_changes_a_durable_field_fails():
    async def story(kit, system):
        ada = await hosted(system)
        await ada.deposit(5)
        with pytest.raises(motet.Error, match="stream"):
            [number async for number in ada.spend()]
        assert (await ada.look()).balance == 5

    simulate(story)


def test_a_callback_must_be_an_own_call_with_the_placeholder():
    async def wrong_receiver(self):
        bob = self.context.entity(Account, "bob")
        self.context.post(bob.deposit(1), done=bob.deposit(1))

    async def own_outcome(self):
        self.context.post(self.deposit(1), done=self.deposited(5))

    async def story(kit, system):
        ada = await hosted(system)
        with pytest.raises(motet.Error, match="done is a call on accounts/bob, but must be one on this entity"):
            await run(ada, wrong_receiver)
        with pytest.raises(motet.Error, match="pass motet.OUTCOME for it"):
            await run(ada, own_outcome)

    simulate(story)


@pytest.mark.parametrize("kind", ["durable", "plain"])
def test_told_calls_timers_and_other_messages_make_no_dead_letters(kind):
    async def tell_itself(self):
        motet.tell(self.deposit(10))
        self.context.actor.timer("timer", 1, self.deposit(100))

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            probe = Probe(system)
            system.events.subscribe(probe.ref, motet.DeadLetter)
            motet.tell(ada.deposit(1))
            await run(ada, tell_itself)
            await asyncio.sleep(5)
            assert await motet.untyped(ada).ask(Bonus(1000)) == Bonus(1111)
            with pytest.raises(NoFunds, match="only 1111 left"):
                await ada.withdraw(5000)
            motet.untyped(ada).tell(motet.Message("accounts.unknown"))
            assert "accounts.unknown" in repr(await probe.expect(motet.DeadLetter))

    simulate(story)


def test_a_task_that_outlives_its_method_cannot_act_in_a_later_one():
    tasks = []

    async def start(self):
        async def late():
            await asyncio.sleep(1)
            self.context.post(self.deposit(1))

        tasks.append(asyncio.create_task(late()))

    async def wait(self):
        await asyncio.sleep(2)

    async def story(kit, system):
        ada = await hosted(system)
        await run(ada, start)
        await run(ada, wait)
        assert tasks[0].exception().code is Code.INVALID_STATE

    simulate(story)


@pytest.mark.parametrize("kind", ["durable", "plain"])
@pytest.mark.parametrize("balance", [1, 2, "not a number"])
def test_a_refusal_leaves_no_field_shared(kind, balance):
    async def refuse(self):
        self._cache, self.balance = self.notes, balance
        raise NoFunds(0)

    async def use_cache(self):
        self._cache.append("cached")

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            await ada.deposit(1, note="first")
            with pytest.raises(NoFunds):
                await run(ada, refuse)
            await run(ada, use_cache)
            assert await ada.look() == Statement(1, ["first"], ["run", "run"])

    simulate(story)


@pytest.mark.parametrize("kind", ["durable", "remote", "plain"])
def test_an_error_of_motet_in_a_method_reaches_the_caller_as_failed(kind):
    async def time_out(self):
        await self.context.actor.spawn(lambda context, message: None).ask(Bonus(1), 1)

    async def bad_name(self):
        self.context.actor.spawn(InMemory, "a/b")

    async def bad_reminder(self):
        self.context.cancel_reminder("")

    async def with_key(account, action):
        await run(account, action, idempotency_key=None if kind == "plain" else "k")

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            for action in time_out, bad_name, bad_reminder:
                for way in run, with_key, run_in_stream:
                    with pytest.raises(motet.FailedError):
                        await way(ada, action)
                    await motet.call(ada.look(), timeout=60)

    simulate(story)


async def test_a_default_that_json_can_show_is_declared_and_still_copied(system):
    class Tagger(motet.Entity, name="taggers", durable=False):
        async def tag(self, tags: list[str] = ["a"], seals: list[bytes] = [b"a"]) -> list[str]:  # noqa: B006
            tags.append("b")
            return tags

    tagger = system.spawn(Tagger)
    assert [await tagger.tag(), await tagger.tag()] == [["a", "b"]] * 2
    schema = next(each for each in json.loads(system.schemas())["types"] if each["name"] == "taggers.tag")
    [(tags, seals)] = schema["records"].values()
    assert (tags.get("default"), seals.get("computed-default")) == (["a"], True)


@pytest.mark.parametrize("kind", ["durable", "plain"])
@pytest.mark.parametrize("ending", ["returns", "refuses"])
def test_a_task_that_outlives_its_method_cannot_set_a_field(kind, ending):
    tasks = []

    async def start(self):
        async def late(delay):
            await asyncio.sleep(delay)
            self._free = True
            self.balance += 1000

        tasks.extend(asyncio.create_task(late(delay)) for delay in (1, 3))
        if ending == "refuses":
            raise NoFunds(0)

    async def wait(self):
        await asyncio.sleep(2)
        contextvars.Context().run(setattr, self, "balance", 1)  # as a thread of an executor does

    async def story(kit, system):
        async with account_of(kind, system) as ada:
            with contextlib.suppress(NoFunds):
                await run(ada, start)
            await asyncio.sleep(2)
            assert await ada.deposit(0) == 0
            await run(ada, wait)
            assert await ada.deposit(0) == 1
            for task in tasks:
                assert task.exception().code is Code.INVALID_STATE
                assert ".balance is set outside" in str(task.exception())

    simulate(story)


def test_a_durable_method_cannot_post_outside_its_step_without_a_key():
    async def pay(self):
        await motet.post(self.context.entity(Account, "bob").deposit(1))

    async def pay_once(self):
        await motet.post(self.context.entity(Account, "bob").deposit(10), idempotency_key="k")

    async def story(kit, system):
        ada = await hosted(system)
        with pytest.raises(motet.FailedError, match=r"self\.context\.post"):
            await run(ada, pay)
        await run(ada, pay_once)
        await run(system.spawn(InMemory), pay)
        assert await system.entity(Account, "bob").deposit(0) == 11

    simulate(story)


@pytest.mark.filterwarnings("ignore:coroutine '_send_call' was never awaited")
@pytest.mark.parametrize("kind", ["durable", "plain"])
def test_a_forgotten_call_fails_its_step(kind):
    class Hasty(Account):
        async def withdraw(self, amount: int) -> int:
            self.balance += 1
            self.deposit(-amount)
            return 0

        async def settle(self, label: str) -> None:
            self.balance += 1
            return self.deposit(1)

        def receive(self, message):
            self.deposit(1)

    async def other(self):
        self.balance += 1
        _call = self.context.entity(Account, "bob").deposit(1)

    async def with_timeout(self):
        self.balance += 1
        motet.call(self.context.entity(Account, "bob").deposit(1), timeout=1)

    async def story(kit, system):
        ada = await hosted(system, Hasty) if kind == "durable" else system.spawn(with_options(Hasty, durable=False))
        ways = [way(ada, action) for way in (run, run_in_stream) for action in (other, with_timeout)]
        for work in ada.withdraw(1), ada.settle(""), motet.untyped(ada).ask(Bonus(1)), *ways:
            with pytest.raises(motet.FailedError, match="a call of Teller.deposit was never used"):
                await work
            assert await motet.call(ada.deposit(0), timeout=60) == 0

    simulate(story)


def test_a_call_that_a_task_has_is_not_forgotten():
    async def use(self):
        bob = self.context.entity(Account, "bob")
        await asyncio.gather(self.deposit(1), bob.deposit(1), motet.call(bob.deposit(1)))
        for call in bob.deposit(100), motet.call(bob.deposit(100)):
            asyncio.create_task(call).cancel()
        await asyncio.sleep(1)
        self._tasks = asyncio.create_task(bob.deposit(1)), asyncio.create_task(motet.post(bob.deposit(1)))

    async def story(kit, system):
        ada = await hosted(system)
        await run(ada, use)
        await asyncio.sleep(5)
        assert (await ada.deposit(0), await system.entity(Account, "bob").deposit(0)) == (1, 4)

    simulate(story)


class Room(motet.Entity, name="rooms"):
    events: list[str] = dataclasses.field(default_factory=lambda: ["made"])
    LIMIT = 5
    shared: ClassVar[list[str]] = []

    def __init__(self, prefix):
        self._name = f"{prefix} {self.context.key}"

    async def pre_start(self):
        self.events.append(f"start {self._name}")

    def post_stop(self):
        if self.context.key == "closed":
            self.context.delete_state()
        self.events.append("stop")

    async def fail(self) -> None:
        self.events.append("failed")
        raise RuntimeError("broken")

    async def look(self) -> list[str]:
        return self.events


def test_hooks_save_their_changes_unless_a_method_has_failed():
    async def story(kit, system):
        system.host(motet.Props(Room, "room"), passivate_after=10)
        room, closed = system.entity(Room, 1), system.entity(Room, "closed")
        await asyncio.gather(*(motet.call(each.look(), timeout=60) for each in (room, closed)))
        await asyncio.sleep(60)
        assert await closed.look() == ["made", "stop", "start room closed"]
        with pytest.raises(motet.FailedError):
            await room.fail()
        assert await room.look() == ["made", "start room 1", "stop", "start room 1", "start room 1"]

    simulate(story)


def test_an_outcome_that_its_method_cannot_read_is_logged(caplog):
    class Small(motet.Entity, name="smalls"):
        async def begin(self) -> None:
            self.context.post(self.large(), done=self.got(motet.OUTCOME))

        async def large(self) -> int:
            return 300

        async def got(self, outcome: motet.Int8) -> None: ...

    async def story(kit, system):
        await (await hosted(system, Small)).begin()
        await asyncio.sleep(5)

    simulate(story, MEMBER | {"log.level": "warning"})
    assert "smalls.got.outcome: an integer from -128 to 127 is expected" in caplog.text


def test_calls_take_effect_once_while_keys_move_and_the_store_fails():
    async def deposits(account):
        return [await motet.call(account.deposit(1), idempotency_key=str(number), timeout=600) for number in range(20)]

    async def story(kit, first):
        await hosted(first)
        kit.store_faults(0.2)
        async with motet.System(MEMBER) as second:
            calls = asyncio.gather(*(deposits(second.entity(Teller, key)) for key in range(4)))
            await motet.call(second.entity(Teller, 0).deposit(0), idempotency_key="begun", timeout=600)
            second.host(Account)
            await first.close()
            assert await calls == [list(range(1, 21))] * 4

    simulate(story)


def test_a_client_reaches_only_the_open_methods():
    async def story(kit, system):
        with pytest.raises(motet.InvalidError, match="no method 'depositt'.*: deposit, count, withdraw"):
            system.host(with_options(Account, open_to_clients=["look", "depositt"]))
        await hosted(system, open_to_clients=["deposit", "runInStream", "methods.Bonus"])
        async with motet.System(MEMBER | {"cluster.client.enabled": True}) as client:
            ada = client.entity(Account, "ada")
            assert await motet.call(ada.deposit(5), timeout=60) == 5
            with pytest.raises(motet.Error, match="not open to clients"):
                await ada.withdraw(1)
            assert await ada.deposit(0) == 5

    simulate(story)


async def test_calls_are_ordinary_messages_with_schemas(system):
    def declared():
        return {each["name"]: each for each in json.loads(system.schemas())["types"]}

    assert "accounts" not in declared()
    raw = motet.untyped(system.spawn(InMemory))
    reply = await raw.ask(motet.Message("accounts.deposit", {"amount": 2, "memo": "old"}))
    assert system._node.codec.encode(reply)[1] == b"\x81\xa5value\x02"
    deposit, count, state = (declared()[name] for name in ("accounts.deposit", "accounts.count", "accounts"))
    assert (deposit["method"], deposit["reply"]) == ("Teller.deposit", "accounts.deposit.reply")
    assert (deposit.get("stream"), count["stream"]) == (None, True)
    assert [field["name"] for field in state["records"]["InMemory"]] == ["balance", "notes", "friend"]
    echo = motet.typed(Account, system.spawn(lambda context, message: context.reply(message)))
    with pytest.raises(motet.Error, match="accounts.look.reply is expected, not accounts.look"):
        await echo.look()


async def test_misuse_of_a_reference_or_call_says_what_to_do(system):
    ada = system.spawn(InMemory)
    with pytest.raises(AttributeError, match="has no 'balance', but only the methods deposit, .*add a method"):
        _ = ada.balance
    with pytest.raises(AttributeError):
        ada.balance = 5
    with pytest.raises(AttributeError, match=r"motet.untyped\(reference\)"):
        ada.stop()
    with pytest.raises(TypeError, match="amount"):
        ada.deposit()
    with pytest.raises(motet.InvalidError, match="accounts.deposit.amount: an integer is expected"):
        await ada.deposit("ten")
    with pytest.raises(TypeError, match="Teller.count is a stream"):
        await motet.call(ada.count(1))
    with pytest.raises(TypeError, match="without await, not 0"):
        await motet.call(await ada.deposit(0))
    with pytest.warns(RuntimeWarning, match="Teller.deposit was never awaited"):
        ada.deposit(1)
    with pytest.raises(TypeError, match="has its own name"):
        system.host("other", Account)
    with pytest.raises(motet.Error, match="raise a motet.Refusal"):
        await system.spawn(lambda context, message: context.reply(motet.Failure("no"))).ask(Bonus(1))


@pytest.mark.parametrize(
    ("body", "advice"),
    [
        (
            "def get(self) -> int: ...",
            "Wrong.get is a plain function: make it `async def`, mark it with @motet.blocking",
        ),
        ("size: int = 0\n async def size(self): ...", "Wrong.size is a field, but also the name of a method"),
        ("notes = []", "Wrong.notes has no hint"),
        ("size: int", "Wrong.size has no default"),
        ("size: complex = 0j", "Wrong.size: complex cannot be part of a message"),
        ("async def get(self, size: complex): ...", "Wrong.get.size: complex cannot be part of a message"),
        ("async def get(self, *sizes: int): ...", "Wrong.get takes \\*sizes"),
        ("async def get_a(self): ...\n async def geta(self): ...", "the same name in calls"),
        ("async def context(self): ...", "would hide the context"),
        ("async def preStart(self): ...", "name it pre_start"),
        ("async def deposit(self, sum: int): ...", "Wrong.deposit differs from Teller.deposit"),
    ],
)
def test_a_wrong_class_is_refused_where_it_is_defined(body, advice):
    with pytest.raises(TypeError, match=advice):
        exec(f"class Wrong(Teller):\n {body}", {"Teller": Teller, "__name__": __name__})


async def test_an_object_works_without_a_system_and_only_a_method_that_waits_has_a_task(system):
    class Watcher(motet.Entity, name="watchers", durable=False):
        async def at_once(self) -> bool:
            return asyncio.current_task() is not None

        async def waiting(self) -> bool:
            async with asyncio.timeout(PATIENCE):
                return await self.at_once()

    watcher = system.spawn(Watcher)
    assert await asyncio.gather(watcher.at_once(), watcher.waiting()) == [False, True]
    assert (await Account().deposit(1, note="a"), Account().notes) == (1, [])


async def test_direct_calls_can_be_refused(system):
    ada = system.spawn(InMemory)
    await ada.deposit(1)  # it has started, so later calls are direct
    results = await asyncio.gather(ada.withdraw(5), ada.deposit(1), return_exceptions=True)
    assert list(map(type, results)) == [NoFunds, int]
    assert await ada.look() == Statement(2, [], ["withdraw"])


def test_a_refusal_arrives_as_each_class_with_its_name():
    others = [type("Closed", (motet.Refusal,), {"__module__": module}) for module in ("shop", "bank")]

    async def story(kit, system):
        ref = system.spawn(lambda context, message: context.reply(motet.Failure(Code.REFUSAL, message.value)))
        with pytest.raises(motet.Refusal) as caught:
            await ref.ask(motet.Message("methods.Text", "Unknown: a: b"))
        unknown = pickle.loads(pickle.dumps(caught.value))
        assert (type(unknown), unknown.name, unknown.text, str(unknown)) == (
            motet.Refusal,
            "Unknown",
            "a: b",
            "Unknown: a: b",
        )
        for cls in others:
            with pytest.raises(cls, match="^$"):
                await ref.ask(motet.Message("methods.Text", "Closed"))

    simulate(story, LOCAL)


class Report(motet.Entity, name="reports"):
    lines: list[str] = []

    def __init__(self, entered, released):
        self._entered, self._released = entered, released

    @motet.blocking
    def write(self, line: str) -> str:
        self._entered.set()
        assert self._released.wait(PATIENCE)
        self.lines.append(line)
        if not line:
            raise NoFunds(0)
        self.context.post(self.append(f"posted by {self.context.key}"))
        self.context.system.run(self.append("own"))
        return threading.current_thread().name

    @motet.blocking
    def read(self) -> Iterator[str]:
        yield from self.lines

    async def append(self, line: str) -> None:
        self.lines.append(line)

    async def give_up(self) -> list[str]:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(0):
                asyncio.get_running_loop().call_later(0.05, self._released.set)
                await self.write("late")
        return self.lines[-2:]


def test_a_blocking_method_has_its_context_and_does_not_block_the_loop(tmp_path):
    async def lines_of(report):
        return [line async for line in report.read()]

    async def main():
        entered, released = threading.Event(), threading.Event()
        async with motet.System(LOCAL | {"store.url": f"sqlite:{tmp_path}/store.db"}) as system:
            report = system.spawn(motet.Props(Report, entered, released), "report")
            writing = asyncio.create_task(motet.call(report.write("first"), timeout=PATIENCE))
            await await_until(entered.is_set)
            assert await system.spawn(InMemory).deposit(1) == 1
            released.set()
            assert await writing != threading.current_thread().name
            with pytest.raises(NoFunds):
                await motet.call(report.write(""), timeout=PATIENCE)
            await await_until(lambda: has_three(report))
            assert await lines_of(report) == ["first", "own", "posted by report"]
            released.clear()
            assert await motet.call(report.give_up(), timeout=PATIENCE) == ["late", "own"]

    async def has_three(report):
        return len(await lines_of(report)) == 3

    asyncio.run(main())


def test_a_cell_can_define_tasks_while_a_class_is_hosted():
    result = script("""
from motet.testkit import TestKit

class Cart(motet.Entity, name="carts"):
    async def size(self) -> int: return 0

async def story():
    async with motet.System({"log.level": "error"}) as system:
        system.host(Cart)
        exec('class Mailer(motet.Tasks, name="mailers"):\\n    async def send(self) -> None: ...', globals())
        print(await system.entity(Cart, "a").size())

TestKit().run(story())
""")
    assert (result.stdout, result.stderr) == ("0\n", "")


def test_a_cell_that_runs_again_replaces_its_class():
    result = script('''
from motet.testkit import TestKit

CELL = """
class Cart(motet.Entity, name="carts"):
    count: int = 0
    {field}
    def __init__(self, shop):
        self._shop = shop
    async def add(self{parameter}) -> str:
        self.count += 1
        return f"{code}, {{self._shop}}, {{self.count}}"
"""

async def story():
    async with motet.System({"log.level": "error"}) as system:
        exec(CELL.format(field="", parameter="", code="old"), globals())
        system.host(motet.Props(Cart, "north"))
        old = system.entity(Cart, "a")
        print(await motet.call(old.add(), timeout=60))
        exec(CELL.format(field="", parameter="", code="new"), globals())
        print(await old.add())
        exec(CELL.format(field="size: int = 7", parameter=", more: int = 0", code="{self.size + more}"), globals())
        system.host(motet.Props(Cart, "south"))
        print(await system.entity(Cart, "a").add(1), await old.add(), sep="\\n")

TestKit().run(story())
''')
    assert (result.stdout, result.stderr) == ("old, north, 1\nnew, north, 2\n8, south, 3\n7, south, 4\n", "")
