"""A node that stores each kind of thing, or finishes what such a node has left: shop.py write|finish URL FOLDER

With `write`, it prints a line when it has made all its calls, and runs until it is killed. Its work then waits, because
its class has no host, its time has not come, or its method fails while WRITES is true.

With `finish`, it runs that work. At the end of its input, it checks that each piece has taken effect exactly once.

Every later release must finish the recorded stores with this program. So add to it, and change nothing that is stored.
"""

import asyncio
import collections
import dataclasses
import datetime
import decimal
import enum
import sys
import uuid
from collections.abc import AsyncIterator, Awaitable

import motet

WRITES = sys.argv[1:2] == ["write"]
PATIENCE = 180  # seconds
SOON = 120  # seconds; longer than a node needs to write, and shorter than PATIENCE
CENTURY = datetime.timedelta(days=36500)
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
runs: collections.Counter[str] = collections.Counter()  # of tasks


class Declined(motet.Refusal): ...


class Plan(enum.Enum):
    FREE = "free"
    PAID = "paid"


@dataclasses.dataclass
class Profile:
    plan: Plan
    age: int
    score: float
    photo: bytes
    id: uuid.UUID
    credit: decimal.Decimal
    born: datetime.date
    seen: datetime.datetime
    pause: datetime.timedelta
    tags: dict[str, list[int]]
    fax: str | None


PROFILE = Profile(
    Plan.PAID,
    -36,
    0.5,
    b"\0\xff",
    uuid.UUID(int=7),
    decimal.Decimal("1.10"),
    datetime.date(1815, 12, 10),
    datetime.datetime(2020, 1, 2, 3, 4, 5, 6000, datetime.UTC),
    datetime.timedelta(seconds=90),
    {"größe": [1, 2]},
    None,
)


def fail_while_writing() -> None:
    if WRITES:
        raise RuntimeError("not yet")


class Mailer(motet.Tasks, name="mailers"):
    """No node serves it while the store is written."""

    async def send(self, what: str) -> str:
        runs[what] += 1
        if what == "declined":
            raise Declined(what)
        return what

    async def spell(self, what: str) -> AsyncIterator[str]:
        runs[what] += 1
        for letter in what:
            yield letter


class Printer(motet.Tasks, name="printers"):
    async def print(self, what: str) -> str:
        if WRITES:
            match what:
                case "running":
                    await asyncio.Event().wait()
                case "failing":
                    fail_while_writing()
                case "put off":
                    raise motet.RetryAfter(SOON)
                case "parked task" | "refused":
                    raise Declined(what)
        runs[what] += 1
        return what


class Wallet(motet.Entity, name="wallets", partitions=2):
    """No node hosts it while the store is written."""

    balance: int = 100

    async def withdraw(self, amount: int) -> str:
        if amount > self.balance:
            raise Declined(f"only {self.balance} left")
        self.balance -= amount
        return f"{self.balance} left"

    async def get_balance(self) -> int:
        return self.balance


class Till(motet.Entity, name="till"):
    total: int = 0

    async def add(self, amount: int) -> int:
        self.total += amount
        return self.total


class Order(motet.Entity, name="orders", partitions=3, attempts=1000, remember_ids=CENTURY, open_to_sql=["note_later"]):
    events: list[str] = dataclasses.field(default_factory=list)

    async def note(self, what: str) -> int:
        self.events.append(what)
        return len(self.events)

    async def note_later(self, what: str) -> int:
        fail_while_writing()
        return await self.note(what)

    async def echo(self, what: str) -> str:
        return what

    async def refuse(self, what: str) -> None:
        if WRITES:
            raise Declined(what)
        self.events.append(what)

    async def done(self, what: str, outcome: str) -> None:
        await self.note_later(f"{what}: {outcome}")

    async def spelled(self, outcome: list[str]) -> None:
        await self.note_later("-".join(outcome))

    async def failed(self, what: str, outcome: motet.Failure) -> None:
        await self.note_later(f"{what}: {'declined' if outcome.is_refusal(Declined) else outcome.code.name}")

    async def ring(self, name: str) -> None:
        if not WRITES:
            self.events.append(name)
            self.context.cancel_reminder(name)

    def _post(self, what: str, call: Awaitable[object]) -> None:
        self.context.post(call, done=self.done(what, motet.OUTCOME), failed=self.failed(what, motet.OUTCOME))

    def _start(self, what: str, call: Awaitable[object], **options: object) -> None:
        done, failed = self.done("task", motet.OUTCOME), self.failed(what, motet.OUTCOME)
        self.context.start_task(what, call, done=done, failed=failed, **options)

    async def leave_posts(self) -> None:
        wallet = self.context.entity(Wallet, "ada")
        self._post("first", wallet.withdraw(70))
        self._post("second", wallet.withdraw(70))
        self.context.post(wallet.withdraw(5))

    async def leave_outcomes(self) -> None:
        self._post("post", self.context.entity(Order, "peer").echo("echo"))
        self.context.post(self.context.entity(Order, "peer").refuse("no"), failed=self.failed("post", motet.OUTCOME))
        for what in "printed", "refused":
            self._start(what, motet.task(Printer).print(what))

    async def leave_reminders(self) -> None:
        self.context.remind("after", self.note("after"), after=SOON)
        self.context.remind("every", self.ring("every"), every=SOON)
        self.context.remind("cron", self.ring("cron"), cron="* * * * *", zone="Europe/Berlin")
        self.context.remind("on start", self.ring("on start"), on_start=True)
        self.context.remind("far", self.note("far"), at=datetime.datetime(2200, 1, 1, tzinfo=datetime.UTC))

    async def leave_tasks(self) -> None:
        mailer = motet.task(Mailer)
        self._start("waiting", mailer.send("waiting"), group="tenant", attempts=3, timeout=CENTURY)
        self._start("declined", mailer.send("declined"))
        self._start("delayed", mailer.send("delayed"), delay=SOON)
        self._start("late", mailer.send("late"), delay=2 * SOON, timeout=SOON)
        self.context.start_task("silent", mailer.send("silent"))
        self.context.start_task("stream", mailer.spell("abc"), done=self.spelled(motet.OUTCOME))
        for what in "running", "failing", "put off":
            self._start(what, motet.task(Printer).print(what))

    async def leave_parked(self) -> None:
        self.context.post(self.context.entity(Order, "parked").refuse("parked post"))
        self.context.start_task(
            "parked", motet.task(Printer).print("parked task"), done=self.done("task", motet.OUTCOME)
        )

    async def get_events(self) -> list[str]:
        return self.events


class User(motet.Entity, name="users", partitions=2, version=2, indexes=["unique lower(email)"], followed=["lines"]):
    email: str = ""
    profile: Profile | None = None
    wallet: Wallet | None = None
    lines: motet.RowList[str]
    cart: motet.RowMap[int]

    async def register(self, email: str) -> None:
        self.email, self.profile, self.wallet = email, PROFILE, self.context.entity(Wallet, "ada")
        for line in "one", "two", "three":
            self.lines.append(line)
        self.lines.trim(1)
        self.cart.put("tea", 2)

    async def say(self, line: str) -> int:
        return self.lines.append(line)

    async def check(self) -> None:
        same(self.profile, PROFILE)
        same(await self.wallet.get_balance(), 25)
        same([(row.id, row.value) for row in await self.lines.last(9)], [(2, "two"), (3, "three"), (4, "four")])
        same(await self.cart.get("tea"), 2)


EVENTS = {
    "posts": ["first: 30 left", "second: declined"],
    "outcomes": ["post: declined", "post: echo", "refused: declined", "task: printed"],
    "peer": [],
    "reminders": ["after", "cron", "every", "on start"],
    "tasks": ["a-b-c", "declined: declined", "late: TIMEOUT"]
    + [f"task: {what}" for what in ("delayed", "failing", "put off", "running", "waiting")],
    "parked": ["parked post", "task: parked task"],
    "outside": ["first", "second"],
    "answered": ["once"],
    "inbox": ["background", "inserted", "moved"],
    "ключ/" + "k" * 400: ["long key"],
}
RUNS = ["abc", "declined", "delayed", "failing", "parked task", "put off", "running", "silent", "waiting"]


def same(found: object, expected: object) -> None:
    assert found == expected, f"found {found!r}, expected {expected!r}"


async def error_of(call: Awaitable[object]) -> motet.Error:
    try:
        await call
    except motet.Error as error:
        return error
    raise AssertionError("the call has succeeded")


def call(method: Awaitable[object], key: str | None = None) -> Awaitable[object]:
    return motet.call(method, idempotency_key=key, timeout=PATIENCE)


async def repeatable_calls(system: motet.System) -> None:
    """Both nodes make these calls, which take effect only in the first."""
    answered = system.entity(Order, "answered")
    same(await call(answered.note("once"), "reply"), 1)
    same(type(await error_of(call(answered.refuse("never"), "refusal"))), Declined)
    await motet.post(system.entity(Order, "outside").note_later("first"), idempotency_key="post")


async def write(system: motet.System, till: Till) -> None:
    with system.span("write", TRACE, "shop=1"):
        for key in "posts", "outcomes", "reminders", "tasks", "parked":
            await call(getattr(system.entity(Order, key), f"leave_{key}")())
    await repeatable_calls(system)
    await motet.post(system.entity(Order, "outside").note("second"))
    await call(system.entity(Order, list(EVENTS)[-1]).note("long key"))
    await call(till.add(3))
    await call(system.entity(User, "ada").register("ada@example.com"))
    async for row in motet.follow(system.entity(User, "ada").lines, after=2):
        await call(system.entity(Order, "cursor").note(row.cursor))
        break
    print("written", flush=True)
    await asyncio.to_thread(sys.stdin.read)


async def finish(system: motet.System, till: Till) -> None:
    system.host(Wallet)
    system.serve(Mailer, limit=10)
    await repeatable_calls(system)
    same(await call(system.entity(Order, "outside").note_later("first"), "post"), 1)
    await error_of(call(system.entity(Order, "answered").note("another argument"), "reply"))
    same(await call(till.add(1)), 4)
    ada = system.entity(User, "ada")
    same(await call(ada.say("four")), 4)
    [cursor] = await call(system.entity(Order, "cursor").get_events())
    async for row in motet.follow(ada.lines, after=cursor):
        same((row.id, row.value), (4, "four"))
        break
    error = await error_of(call(system.entity(User, "twin").register("ADA@example.com")))
    assert isinstance(error, motet.Refusal), error

    await asyncio.to_thread(sys.stdin.read)
    await call(ada.check())
    same({key: sorted(await call(system.entity(Order, key).get_events())) for key in EVENTS}, EVENTS)
    same(sorted(runs.elements()), RUNS)


async def main(url: str, folder: str) -> None:
    settings = {
        "system.name": "shop",
        "cluster.url": url,
        "remote.tcp": False,  # so the addresses in a recorded store name no port of the machine that opens it
        "remote.ipc.directory": folder,
        "log.level": "off" if WRITES else "warning",
    }
    async with motet.System(settings) as system:
        system.host(Order)
        system.host(User)
        system.serve(Printer, limit=10)
        till = system.spawn(Till, "till")
        await system.cluster.wait_up(PATIENCE)
        await (write if WRITES else finish)(system, till)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[2:]))
