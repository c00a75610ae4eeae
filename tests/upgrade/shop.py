"""A node that stores each kind of thing, or finishes what such a node has left: shop.py MODE URL FOLDER

With the modes `begin` and then `write`, it leaves work that waits, because its class has no host, its time has not
come, or its method fails or hangs while WRITES is true. The second is a rollback, which lacks some methods. Each mode
prints a line when it has made its first calls. record.py runs these two, and acts as the operator.

With `finish`, it runs that work. At the end of its input, it checks that each piece has taken effect exactly once.

Every later release must finish the recorded stores with this program. So add to it, and change nothing that is stored.
"""

import asyncio
import collections
import dataclasses
import datetime
import decimal
import enum
import json
import sys
import uuid
from collections.abc import AsyncIterator, Awaitable

import motet

MODE, URL, FOLDER = sys.argv[1:]
WRITES, IS_ROLLBACK = MODE != "finish", MODE == "write"
PATIENCE = 180  # seconds
SOON = 120  # seconds; longer than a node needs to write, and shorter than PATIENCE
CENTURY = datetime.timedelta(days=36500)
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
EXPORTED_TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
LONG = 2003  # rows; one commit deletes at most 2000
runs: collections.Counter[str] = collections.Counter()  # of tasks
seen: dict[str, str] = {}  # ids and cursors, which are random but must outlast an upgrade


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


async def hang_while_writing() -> None:
    if WRITES:
        await asyncio.Event().wait()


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
        if what == "running":
            seen["task"] = motet.attempt().task_id
        if WRITES:
            match what:
                case "running" | "canceled":
                    await hang_while_writing()
                case "failing":
                    fail_while_writing()
                case "put off":
                    raise motet.RetryAfter(SOON)
                case "parked task" | "refused":
                    raise Declined(what)
        runs[what] += 1
        return what


class Engraver(motet.Tasks, name="engravers"):
    """The rollback gives its task back, and then the operator pauses the kind."""

    async def polish(self) -> None: ...

    if not IS_ROLLBACK:

        async def engrave(self, what: str) -> str:
            if WRITES:
                raise motet.RetryAfter(1)
            runs[what] += 1
            return what


class Courier(motet.Entity, name="couriers", partitions=1, remember_ids=CENTURY):
    """It is hosted after its first post, so the store notes the start of that."""

    delivered: list[str] = dataclasses.field(default_factory=list)

    async def deliver(self, what: str) -> list[str]:
        if what == "interrupted":
            seen["post"] = self.context.call_id
        await hang_while_writing()
        self.delivered.append(what)
        return self.delivered


class Archive(motet.Entity, name="archives", partitions=1, remember_ids=CENTURY):
    """The node is killed between the two commits that `tidy` needs."""

    log: motet.RowList[int]
    index: motet.RowMap[int]

    async def fill(self) -> None:
        for number in range(1, LONG + 1):
            self.log.append(number)
            self.index.put(f"{number:04}", number)

    async def tidy(self) -> int:
        self.log.trim(LONG - 1)
        self.index.clear()
        self.index.put(f"{LONG}", 0)
        return self.log.append(0)

    async def check(self) -> None:
        same([(row.id, row.value) for row in await self.log.last(9)], [(LONG, LONG), (LONG + 1, 0)])
        same([(row.id, row.value) for row in await self.index.last(9)], [(f"{LONG}", 0)])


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

    async def leave_task(self) -> None:
        self.context.start_task("report", motet.task(Mailer).send("report"), done=self.add(10))


class Order(
    motet.Entity,
    name="orders",
    partitions=3,
    attempts=1000,
    remember_ids=CENTURY,
    open_to_clients=["note"],
    open_to_sql=["note_later"] if IS_ROLLBACK else ["note_later", "note_anew"],
):
    events: list[str] = dataclasses.field(default_factory=list)

    async def note(self, what: str) -> int:
        self.events.append(what)
        return len(self.events)

    async def note_later(self, what: str) -> int:
        fail_while_writing()
        return await self.note(what)

    if not IS_ROLLBACK:

        async def note_anew(self, what: str) -> None:
            self.events.append(what)

        async def leave_before_fork(self) -> None:
            self._start("forked", motet.task(Mailer).send("forked"))
            self._start("traced", motet.task(Printer).print("traced"))
            self._start("engraved", motet.task(Engraver).engrave("engraved"))
            self.context.remind("forked", self.note("forked reminder"), after=SOON)

    async def identify(self) -> None:
        """Its error leaves the idempotency key unused, and the repetition must get the same ids."""
        seen["call"] = self.context.call_id
        seen["task of a call"] = self.context.start_task("unwanted", motet.task(Mailer).send("unwanted"))
        self.context.cancel_task("unwanted")
        fail_while_writing()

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
        self._post("discarded", self.context.entity(Wallet, "bob").withdraw(1))
        self.context.post(self.context.entity(Courier, "busy").deliver("interrupted"))

    async def leave_erased(self) -> None:
        self.events.append("personal")
        self._post("anonymous", self.context.entity(Wallet, "eve").withdraw(1))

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
        for what in "running", "failing", "put off", "canceled":
            self._start(what, motet.task(Printer).print(what), group=what)
        self._start("ready", motet.task(Printer).print("ready"), group="running")

    async def leave_parked(self) -> None:
        self.context.post(self.context.entity(Order, "parked").refuse("parked post"))
        self.context.start_task(
            "parked", motet.task(Printer).print("parked task"), done=self.done("task", motet.OUTCOME)
        )
        self.context.post(self.context.entity(Order, "peer").echo("echo"), done=self.refuse("parked outcome"))
        for name in "parked reminder", "retried reminder":
            self.context.remind(name, self.refuse(name), after=0.001)

    async def get_events(self) -> list[str]:
        return self.events


class User(
    motet.Entity,
    name="users",
    partitions=2,
    version=2,
    indexes=["unique lower(email)", "profile.plan, profile.age"],
    followed=["lines"],
):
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
    "posts": ["discarded: FAILED", "first: 30 left", "second: declined"],
    "outcomes": ["post: declined", "post: echo", "refused: declined", "task: printed"],
    "peer": [],
    "reminders": ["after", "cron", "every", "on start"],
    "tasks": ["a-b-c", "canceled: CANCELED", "declined: declined", "late: TIMEOUT"]
    + [f"task: {what}" for what in ("delayed", "failing", "put off", "ready", "running", "waiting")],
    "parked": ["parked call", "parked outcome", "parked post", "parked reminder", "retried reminder"]
    + ["task: parked task"],
    "forked": ["forked reminder", "task: engraved", "task: forked", "task: traced"],
    "rollback": ["anew"],
    "erased": [],
    "repaired": ["right"],
    "client": ["from a client"],
    "outside": ["first", "second"],
    "answered": ["once"],
    "inbox": ["background", "inserted", "moved"],
    "ключ/" + "k" * 400: ["long key"],
}
RUNS = ["abc", "declined", "delayed", "engraved", "failing", "forked", "parked task", "put off", "ready", "report"]
RUNS += ["running", "silent", "waiting"]
USERS = "ada", "bob\0"  # SQL cannot have the second key as it is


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


async def register(system: motet.System, name: str) -> None:
    user = system.entity(User, name)
    await call(user.register(f"{name[:3]}@example.com"))
    async for row in motet.follow(user.lines, after=2):
        await call(system.entity(Order, "seen").note(json.dumps({name: row.cursor})))
        break


async def report_and_wait() -> None:
    print("written", flush=True)
    await asyncio.to_thread(sys.stdin.readline)


async def begin(system: motet.System, till: Till) -> None:
    with system.span("begin", EXPORTED_TRACE):
        await call(system.entity(Order, "forked").leave_before_fork())
    await register(system, USERS[1])
    await report_and_wait()


async def write(system: motet.System, till: Till) -> None:
    with system.span("write", TRACE, "shop=1"):
        for key in "posts", "outcomes", "reminders", "tasks", "parked":
            await call(getattr(system.entity(Order, key), f"leave_{key}")())
    await repeatable_calls(system)
    await motet.post(system.entity(Order, "outside").note("second"))
    await motet.post(system.entity(Order, "parked").refuse("parked call"), idempotency_key="parked")
    await call(system.entity(Order, "erased").leave_erased(), "erased")
    await call(system.entity(Order, list(EVENTS)[-1]).note("long key"))
    await error_of(call(system.entity(Order, "peer").identify(), "identify"))
    await call(till.add(3))
    await call(till.leave_task())
    await register(system, USERS[0])
    await call(system.entity(Archive, "old").fill())
    async with motet.System(SETTINGS | {"cluster.client.enabled": True}) as client:
        await call(client.entity(Order, "client").note("from a client"), "client")

    system.host(Courier)
    while not {"post", "task"} <= seen.keys():
        await asyncio.sleep(0.05)
    await call(system.entity(Order, "seen").note(json.dumps(seen)))
    with system.span("wait", TRACE) as span:
        span.set_baggage("tenant", "acme")
        waiting = asyncio.ensure_future(call(system.entity(Courier, "busy").deliver("awaited"), "awaited"))
    await report_and_wait()
    await asyncio.gather(waiting, call(system.entity(Archive, "old").tidy(), "tidy"))  # neither returns


async def finish(system: motet.System, till: Till) -> None:
    system.host(Wallet)
    system.host(Courier)
    system.serve(Mailer, limit=10)
    await repeatable_calls(system)
    same(await call(system.entity(Order, "outside").note_later("first"), "post"), 1)
    await error_of(call(system.entity(Order, "answered").note("another argument"), "reply"))
    await call(system.entity(Order, "peer").identify(), "identify")
    same(await call(system.entity(Archive, "old").tidy(), "tidy"), LONG + 1)
    error = await error_of(call(system.entity(Order, "erased").leave_erased(), "erased"))
    assert "has erased" in str(error), error
    error = await error_of(call(system.entity(Order, "parked").refuse("parked call"), "parked"))
    assert "is parked" in str(error), error
    error = await error_of(call(system.entity(User, "twin").register("ADA@example.com")))
    assert isinstance(error, motet.Refusal), error
    notes = await call(system.entity(Order, "seen").get_events())
    earlier = {name: value for note in notes for name, value in json.loads(note).items()}
    for name in USERS:
        same(await call(system.entity(User, name).say("four")), 4)
        async for row in motet.follow(system.entity(User, name).lines, after=earlier.pop(name)):
            same((row.id, row.value), (4, "four"))
            break
    await report_and_wait()

    # The caller comes back only now, so its post has run without it.
    same(await call(system.entity(Courier, "busy").deliver("awaited"), "awaited"), ["interrupted", "awaited"])
    same(await call(system.entity(Courier, "busy").deliver("last")), ["interrupted", "awaited", "last"])
    await call(system.entity(Order, "parked").refuse("parked call"), "parked")
    await call(system.entity(Order, "client").note("from a client"), "client")
    same(await call(till.add(1)), 14)
    for entity in system.entity(Archive, "old"), *(system.entity(User, name) for name in USERS):
        await call(entity.check())
    same([await call(system.entity(Wallet, key).get_balance()) for key in ("bob", "eve")], [100, 99])
    same({key: sorted(await call(system.entity(Order, key).get_events())) for key in EVENTS}, EVENTS)
    same(sorted(runs.elements()), RUNS)
    same(seen, earlier)


SETTINGS = {
    "system.name": "shop",
    "cluster.url": URL,
    "remote.tcp": False,  # so the addresses in a recorded store name no port of the machine that opens it
    "remote.ipc.directory": FOLDER,
    "log.level": "off" if WRITES else "warning",
    "trace.export": "file" if MODE == "begin" else "off",  # the outcome of a task then has the span of its attempt
    "trace.file": f"{FOLDER}/trace.jsonl",
}


async def main() -> None:
    async with motet.System(SETTINGS) as system:
        for cls in Order, User, Archive:
            system.host(cls)
        system.serve(Printer, limit=10, cluster_limit=10, group_limit=1, rate=1000)
        system.serve(Engraver, limit=1)
        till = system.spawn(Till, "till")
        await system.cluster.wait_up(PATIENCE)
        await {"begin": begin, "write": write, "finish": finish}[MODE](system, till)


if __name__ == "__main__":
    asyncio.run(main())
