"""A history is all that was observed while a plan was carried out. Its times are those of the plan."""

import dataclasses
from dataclasses import dataclass, field

from plan import FOREVER, as_data


@dataclass
class Life:
    """One process of a host."""

    node: str
    release: str
    begin: float
    end: float = FOREVER  # when it was told to close, or was killed
    gone: float = FOREVER


@dataclass
class Fault:
    kind: str
    begin: float
    end: float
    is_harmless: bool = False  # Motet promises that it only delays work


@dataclass
class Absence:
    """A time in which the cluster may have had to do without a host that was alive."""

    node: str
    begin: float
    end: float


@dataclass
class Command:
    kind: str
    begin: float
    end: float
    item: int = 0  # that "drop" has discarded


@dataclass
class Request:
    """One call, tell or post of the caller. One without an item is a read."""

    key: str
    item: int
    begin: float
    end: float = FOREVER
    code: str = ""  # "OK", or the name of a refusal or of an error's code
    error: str = ""
    is_retriable: bool = False  # its error says that it has had no effect
    count: int = 0  # of the key's steps, as its answer says
    tags: dict[str, str] | None = None  # as a read has seen them
    is_torn: bool = False  # a stream has ended with too few or too many items


@dataclass
class Run:
    """One run of a method, task or hook. It is noted outside of Motet, so also if it is never committed."""

    place: str
    item: int  # 0 for a hook or a stream
    node: str
    begin: float
    end: float = FOREVER
    how: str = "cut"  # or "returned", "refused", "failed", "put off" or "hung"
    method: str = ""  # if there is no item: "pre_start", "post_stop" or "stream"
    id: str = ""  # the call_id or task_id


@dataclass
class Entry:
    """A row of a key's journal. Each step appends one, so the journal is the order of the committed steps."""

    key: str
    number: int
    item: int
    at: float
    bytes: int
    outcome: str
    tags: dict[str, str] | None = None
    drifts: bool = False  # the step has found a value in a field that a load would have changed
    mark: int = 0  # the field of the new release, as the step has found it; -1 in the old one


@dataclass
class News:
    """What a follower has received: the item of a row, the count of a state, or an error that ends it."""

    key: str
    follows: str  # "journal", "state" or "seats"
    at: float
    value: int = 0
    error: str = ""


@dataclass
class Look:
    """The problems that any node showed at one moment."""

    at: float
    problems: list[tuple[str, str]]  # each with its kind, and its text unless the world is real

    @property
    def kinds(self) -> set[str]:
        return {kind for kind, _ in self.problems}


@dataclass
class Death:
    """A host has ended without being told to."""

    node: str
    at: float


@dataclass
class History:
    lives: list[Life] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)
    absences: list[Absence] = field(default_factory=list)
    deaths: list[Death] = field(default_factory=list)
    commands: list[Command] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    runs: list[Run] = field(default_factory=list)
    journal: list[Entry] = field(default_factory=list)
    news: list[News] = field(default_factory=list)
    looks: list[Look] = field(default_factory=list)

    end: float = 0
    stops: dict[str, int] = field(default_factory=dict)  # the field that each `post_stop` increments, by key
    lists: dict[str, list[str]] = field(default_factory=dict)  # the names at the end, such as in "left/0 seats"
    payments: list[int] = field(default_factory=list)  # the item of each
    misused_at: float = FOREVER
    misuses: dict[int, str] = field(default_factory=dict)  # the code for other arguments under the key of an item
    left: list[str] = field(default_factory=list)  # the work that was still in the store at the end
    unready: list[str] = field(default_factory=list)  # the hosts that were not ready at the end
    counts: dict[str, dict[str, int]] = field(default_factory=dict)  # of runs, in the metrics of each host at the end
    alarms: list[str] = field(default_factory=list)  # the lines of the logs which say that the store has gone back
    store_requests: int = 0  # 0 if the world cannot count them

    def summary(self) -> str:
        return f"{len(self.journal)} steps and {len(self.faults)} faults"


def lines_of(history: object) -> list[str]:
    """Returns all records in the order of their times, for a person to read."""
    lines = []
    for records in vars(history).values():
        for record in filter(dataclasses.is_dataclass, records) if isinstance(records, list) else ():
            fields = as_data(record)
            at = fields.pop("begin" if "begin" in fields else "at")
            rest = (f"{name}={round(x, 3) if isinstance(x, float) else x}" for name, x in fields.items())
            lines.append((at, f"{at:9.3f} {type(record).__name__:8} {' '.join(rest)}"))
    return [line for _, line in sorted(lines, key=lambda each: each[0])]
