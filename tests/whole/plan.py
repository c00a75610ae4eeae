"""A plan says what happens in one run: the options of the cluster, and work, faults and commands with their times.

It is plain data with no random choice left, so it can be stored as JSON, shrunk, and carried out in any world. All
times are seconds since the beginning of the plan.
"""

import dataclasses
import functools
import json
import typing
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

FOREVER = 1e9
ATTEMPT_TIMEOUT = 50  # of each server of tasks

#: The ways in which an application inserts an item with SQL: as an ordinary row of the inbox, or as a background row.
FROM_SQL = ("inbox", "background")
#: The ways in which a caller sends an item. "keyed" is a call with an idempotency key, and "outside" a post with one.
FROM_OUTSIDE = ("call", "keyed", "outside", "tell", *FROM_SQL)
#: The ways in which a step issues one.
FROM_A_STEP = ("post", "reminder", "task")
#: The two outcomes of a post or task.
OUTCOMES = ("done", "failed")
NOUNS = {"keyed": "keyed call", "outside": "post from outside", "done": "`done`", "failed": "`failed`"}
NOUNS |= {"inbox": "row of the inbox", "background": "background row"}

HOST_FAULTS = ("restart", "crash", "split", "link", "lossy", "laggy", "unlisted")
STORE_FAULTS = ("store_away", "store_faults", "old_members", "restore")
COMMANDS = ("retry", "discard", "pause", "cancel", "drop", "ignore")
#: The key that gets the payments of items, and how many equal ones each run makes.
TILL, PAYMENTS = "right/0", 2


@dataclass(eq=False)
class Item:
    """A piece of work, with the work that follows from it. Each method of the program does what its item says."""

    id: int
    way: str
    key: str  # such as "left/0". A task has the key that starts it

    # How it is sent.
    is_new: bool = False  # to a method that only the new release has
    process: int = 0  # of the caller: 1 is the second one
    bytes: int = 0  # of a further argument
    name: str = ""  # of a reminder or task
    delay: float = 0
    every: float = 0  # makes a reminder a schedule
    attempts: int = 0  # this and the next two are options of a task
    timeout: float = 0
    group: str = ""

    # What its step does, in this order.
    wipes: bool = False  # deletes the state
    cancels_reminder: str = ""
    cancels_task: str = ""
    clears_tags: bool = False
    tags: dict[str, str] = field(default_factory=dict)  # rows to put. An empty value deletes one
    looks: bool = False  # reads all tags, and writes them to the journal
    claims: str = ""  # a seat, which is unique within the class
    refills: int = 0  # clears a list with a unique index, and appends so many of the same values again
    peeks: bool = False  # awaits a call of another entity
    pays: bool = False  # awaits calls that change another entity. A task can do that too
    marks: bool = False  # sets a field that only the new release has
    then: list[Item] = field(default_factory=list)
    takes: float = 0

    # How it goes wrong. A bug ends at a time, because a count of runs would die with its process.
    hangs_until: float = 0
    broken_until: float = 0
    put_off_until: float = 0
    refuses: bool = False

    done: Item | None = None
    failed: Item | None = None

    @property
    def outcomes(self) -> list[Item]:
        return [each for each in (self.done, self.failed) if each]

    @property
    def noun(self) -> str:
        """What a finding calls it."""
        return NOUNS.get(self.way, self.way)

    @property
    def place(self) -> str:
        """What it occupies while it runs."""
        return "workers" if self.way == "task" else self.key

    @property
    def group_of_task(self) -> str:
        return self.group or self.key

    def walk(self) -> Iterator[Item]:
        yield self
        for each in self.then + self.outcomes:
            yield from each.walk()


@dataclass
class Event:
    """Something that the driver does: "send", "read", a fault, or a command of an operator."""

    at: float
    kind: str
    item: Item | None = None  # to send
    key: str = ""  # to read
    host: int = 0  # that a fault hits
    lasts: float = 0  # a read that lasts is a stream
    release: str = ""  # that the host has after a restart or crash


@dataclass
class Options:
    hosts: list[str]  # the release of each at the beginning, "old" or "new"
    keys: list[str]
    caller: str = "member"  # or "client", or "host" for one more host of the new release, which no fault hits
    has_second_caller: bool = False  # one more member, which only posts and calls
    follows: bool = False  # the caller follows the journal and the state of each key

    has_hooks: bool = False
    start_takes: float = 0
    stop_takes: float = 0

    # These go to the classes, `host` and `serve` under the same names. 0 leaves the default.
    partitions: int = 8
    attempts: int = 5
    publish_state: bool = False
    open_to_sql: str = ""  # or "step"
    max_backlog: int = 0
    passivate_after: float = 0
    limit: int = 8
    cluster_limit: int = 0
    group_limit: int = 0
    rate: float = 0

    settings: dict[str, str] = field(default_factory=dict)
    thresholds: dict[str, int] = field(default_factory=dict)  # of the engine, which only the kit can lower
    commit_takes: float = 0  # also only in the kit


@dataclass
class Plan:
    seed: int  # for the kit, which chooses the order of actors and the losses of the network
    options: Options
    events: list[Event]

    @functools.cached_property
    def items(self) -> dict[int, Item]:
        return {each.id: each for event in self.events if event.item for each in event.item.walk()}

    def parts(self) -> Iterator[object]:
        """Yields all that shrinking can simplify."""
        for event in self.events:
            yield from event.item.walk() if event.item else ()
        yield self.options

    def to_json(self) -> str:
        return as_json(self)

    @staticmethod
    def from_json(text: str) -> Plan:
        plan = from_data(Plan, json.loads(text))
        items = [each for event in plan.events if event.item for each in event.item.walk()]
        if len(items) != len(plan.items):
            raise ValueError("two items have the same id")
        expect({each.way for each in items}, FROM_OUTSIDE + FROM_A_STEP + OUTCOMES)
        expect({each.kind for each in plan.events}, ("send", "read", *HOST_FAULTS, *STORE_FAULTS, *COMMANDS))
        return plan


def expect(names: set[str], accepted: Collection[str]) -> set[str]:
    if unknown := names - set(accepted):
        raise ValueError(f"{', '.join(sorted(unknown))} is unknown; use {', '.join(accepted)}")
    return names


def as_json(plan) -> str:
    """Leaves out all defaults, and gives each event one line."""
    events = ",\n".join("  " + json.dumps(as_data(each)) for each in plan.events)
    return f'{{"seed": {plan.seed},\n "options": {json.dumps(as_data(plan.options))},\n "events": [\n{events}\n]}}\n'


def as_data(value):
    if isinstance(value, list):
        return [as_data(each) for each in value]
    if not dataclasses.is_dataclass(value):
        return value
    return {
        each.name: as_data(content)
        for each in dataclasses.fields(value)
        if (content := getattr(value, each.name)) != each.default and content not in ([], {})
    }


_types_of_fields = functools.cache(typing.get_type_hints)


def from_data(kind, data):
    if isinstance(data, list):
        return [from_data(typing.get_args(kind)[0], each) for each in data]
    for each in kind, *typing.get_args(kind):
        if dataclasses.is_dataclass(each):
            expect(set(data), _types_of_fields(each))
            return each(**{name: from_data(_types_of_fields(each)[name], content) for name, content in data.items()})
    return data
