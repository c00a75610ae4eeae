"""Hints: the values that each one lets pass, and the hints that are rejected at registration."""

import collections
import dataclasses
import datetime
import decimal
import enum
import json
import pathlib
import re
import typing
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, Any, Final, Generic, Literal, NamedTuple, NewType, NotRequired, TypedDict, TypeVar

import pytest
import typing_extensions
from conftest import script
from wire import holder, register

import motet

T = TypeVar("T")
UTC = datetime.UTC
NOON = datetime.datetime(2026, 1, 2, 12)


@dataclasses.dataclass(frozen=True)
class Deposit:
    amount: int


@dataclasses.dataclass(frozen=True)
class Withdraw:
    amount: int


@dataclasses.dataclass(frozen=True)
class Bonus(Deposit):
    reason: str = ""


class Undecorated(Deposit):
    note: str = ""


@dataclasses.dataclass(frozen=True)
class Page(Generic[T]):  # noqa: UP046 - many programs and libraries declare their variables
    items: list[T]
    next: Page[T] | None = None


@dataclasses.dataclass(frozen=True)
class Pairs(Page[tuple[str, T]]):
    first: T | None = None


@dataclasses.dataclass(frozen=True)
class Growing[T]:
    more: Growing[list[T]] | None


@dataclasses.dataclass
class Node:
    children: list[Node]


@dataclasses.dataclass
class Counted:
    text: str
    length: int = dataclasses.field(init=False, default=0)


@dataclasses.dataclass
class NeedsMore:
    secret: dataclasses.InitVar[str]


class Point(NamedTuple):
    x: float
    y: float


class Options(TypedDict):
    day: datetime.date
    limit: NotRequired[int]


class Automatic(enum.Enum):
    FIRST = enum.auto()


class Level(enum.IntEnum):
    NONE = 0
    HIGH = 7


class Rights(enum.Flag):
    READ = 1


@motet.message("hints.Known+json")
class Known:
    pass


#: The hint, a value that arrives unchanged, and its payload.
KEPT = [
    (Deposit | Withdraw, Withdraw(5), {"$type": "Withdraw", "amount": 5}),
    (Deposit | Bonus | None, Bonus(5), {"$type": "Bonus", "amount": 5, "reason": ""}),
    (Deposit | Known, Known(), {"$type": "hints.Known"}),
    (Annotated[Deposit, motet.Tag("in")] | Withdraw, Deposit(5), {"$type": "in", "amount": 5}),
    (Deposit | None, Deposit(5), {"amount": 5}),
    (Deposit | Withdraw | int, 5, 5),
    (
        list[Deposit | Withdraw],
        [Withdraw(1), Deposit(1)],
        [{"$type": "Withdraw", "amount": 1}, {"$type": "Deposit", "amount": 1}],
    ),
    (float | motet.Int8, 5, 5),
    (datetime.timedelta | str, datetime.timedelta(microseconds=1), 1000),
    (Page[Deposit], Page([], Page([Deposit(1)])), {"items": [], "next": {"items": [{"amount": 1}], "next": None}}),
    (Pairs[Level], Pairs([("a", Level.HIGH)], first=Level.NONE), {"items": [["a", 7]], "next": None, "first": 0}),
    (typing_extensions.TypeAliasType("Many", list[T], type_params=(T,))[Deposit], [Deposit(1)], [{"amount": 1}]),
    (Final[NewType("Id", motet.UInt8)], 255, 255),
    (Options, {"day": NOON.date()}, {"day": "2026-01-02"}),
    (Point, Point(1.0, 2.0), [1.0, 2.0]),
    (tuple[()], (), []),
    (Automatic, Automatic.FIRST, "FIRST"),
    (Literal["a", 0, None], 0, 0),
    (Literal[Level.HIGH], Level.HIGH, 7),
    (motet.Float32, 0.5, 0.5),
    (motet.LocalDateTime, NOON, "2026-01-02T12:00:00"),
    (datetime.time, datetime.time(1, 2, 3, 4), "01:02:03.000004"),
    (Mapping[Automatic, Sequence[int]], {Automatic.FIRST: [1]}, {"FIRST": [1]}),
    (collections.deque[motet.Int16], collections.deque([-1]), [-1]),
    (dict[str, int], {"$type": 1}, {"$type": 1}),
]


@pytest.mark.parametrize(("hint", "value", "payload"), KEPT, ids=str)
def test_a_value_arrives_unchanged(wire, hint, value, payload):
    for codec in ("+json", ""):
        message = holder(hint, codec)(value)
        assert repr(wire.send(message)) == repr(message)
    assert wire.payload(message) == {"value": payload}


def cycle():
    node = Node([])
    node.children.append(node)
    return node


#: The hint, a value that cannot be sent, and the end of the error.
REFUSED = [
    (int, "5", ".value: an integer is expected, not the given text"),
    (int, True, ".value: an integer is expected, not a boolean"),
    (str, None, ".value: text is expected, not None"),
    (bytes, None, ".value: bytes are expected, not None"),
    (list[str], None, ".value: a list is expected, not None"),
    (list[str], "ab", ".value: a list is expected, not the given text"),
    (list[motet.Int8], [1, 128], ".value[1]: an integer from -128 to 127 is expected, not the given integer"),
    (motet.UInt64, -1, f".value: an integer from 0 to {2**64 - 1} is expected, not the given integer"),
    (float, 2**53 + 1, ".value: a float is expected, not the given integer"),
    (motet.Float32, 1e39, ".value: a float of 32 bits is expected, not the given float"),
    (dict[str, Deposit], {"a": Deposit("x")}, ".value[...].amount: an integer is expected, not the given text"),
    (dict[str, int], {1: 1}, ".value[...]: text is expected, not the given integer"),
    (dict[motet.Float32, int], {0.1: 1, 0.1 + 1e-12: 2}, ".value: a key of the map comes twice"),
    (set[int], [1, 1], ".value: an item of a set comes twice"),
    (tuple[int, int], (1,), ".value: 2 items are expected, not 1"),
    (Literal["a"], "b", ".value: one of a is expected, not the given text"),
    (Deposit, Bonus(1), ".value: Bonus would arrive as its base class Deposit: list both in a union"),
    (Deposit, Withdraw(1), ".value: Deposit is expected, not an object of Withdraw"),
    (Deposit | Withdraw, Bonus(1), ".value: one of Deposit, Withdraw is expected, not an object of Bonus"),
    (Deposit | int, Deposit(None), ".value.amount: an integer is expected, not None"),
    (Options, {}, ".value.day: the field is missing"),
    (Options, {"day": NOON.date(), "lmit": 1}, ".value.lmit: Options has no such field"),
    (datetime.date, NOON, ".value: a date is expected, not an object of datetime"),
    (
        datetime.datetime,
        NOON,
        ".value: a datetime with a time zone is expected; the hint for one without is motet.LocalDateTime",
    ),
    (
        motet.LocalDateTime,
        NOON.replace(tzinfo=UTC),
        ".value: a datetime without a zone is expected, not the given text",
    ),
    (decimal.Decimal, decimal.Decimal("NaN"), ".value: a finite decimal is expected, not the given text"),
    (Any, [Deposit("x")], ".value[0].amount: an integer is expected, not the given text"),
    (Node, cycle(), ": nested deeper than 64"),
]


@pytest.mark.parametrize(("hint", "value", "error"), REFUSED, ids=[row[2] for row in REFUSED])
def test_the_sender_names_the_field(wire, hint, value, error):
    assert re.fullmatch(r"wire\.T\d+" + re.escape(error), wire.refuses(holder(hint)(value)))


def test_the_sender_refuses_a_value_that_is_nested_too_deeply(wire):
    node, items = Node([]), 0
    for _ in range(32):
        node, items = Node([node]), [[items]]
    for message in (holder(Node)(node), holder(list[Any])(items)):
        assert "nested deeper than 64" in wire.refuses(message)


@pytest.mark.parametrize(
    ("hint", "payload"),
    [
        (uuid.UUID, "0102030405060708090a0b0c0d0e0f10----"),
        (decimal.Decimal, "1_000"),
        (datetime.date, "2026-W01-1"),
        (datetime.datetime, "2026-01-02T12:00:00"),
        (datetime.time, "01:02:03.0000000001"),
        (motet.Float32, 2**24 + 1),
        (Level, True),
        (Annotated[Level, motet.Fallback(Level.NONE)], "HIGH"),
        (frozenset[int], [1, 1]),
        (dict[str, int], None),
        (int | str, 1.5),
    ],
    ids=str,
)
def test_the_receiver_names_the_field(wire, hint, payload):
    assert wire.rejects(holder(hint), {"value": payload}).startswith(".value")


@pytest.mark.parametrize(
    ("hint", "cure"),
    [
        (complex, "complex cannot be part of a message: use a number"),
        (list[pathlib.Path], "Path cannot be part of a message"),
        (Callable[[], int], "Callable cannot be part of a message"),
        (type[int], "type cannot be part of a message"),
        (None, "NoneType cannot be part of a message"),
        (Page, r"Page.items: the type variable ~T has no value: write Page\[Item\]"),
        (Growing[int], "Growing contains itself with ever new arguments"),
        (int | datetime.timedelta, "cannot tell an integer from a duration"),
        (Automatic | str, "cannot tell one of FIRST from text"),
        (list[int] | tuple[int, ...], "cannot tell a list from a list"),
        (Deposit | dict[str, int], "cannot tell Deposit from a map"),
        (Deposit | Options, "cannot tell Deposit from Options"),
        (Page[int] | Page[str], "need classes and tags of their own"),
        (Annotated[Deposit, motet.Tag("Withdraw")] | Withdraw, "need classes and tags of their own"),
        (Annotated[Deposit | Withdraw, motet.Fallback(Deposit)], "the fallback Deposit requires the field amount"),
        (Annotated[Level, motet.Fallback(Automatic.FIRST)], "must name a member"),
        (Annotated[int, motet.Tag("a")], "applies to one class with fields"),
        (list[Annotated[int, motet.field(name="a")]], "applies to the whole hint"),
        (Literal["a_b", "AB"], "the member AB is there twice"),
        (Literal[True], "a Literal has text, integers or members"),
        (Rights, "use int, or a set"),
        (dict[tuple[int, list[int]], str], "use a tuple, a frozenset or a frozen dataclass"),
        (Undecorated, "Undecorated adds fields, so it needs the decorator"),
        (NeedsMore, "the constructor needs secret"),
    ],
    ids=str,
)
def test_a_hint_that_messages_cannot_have_is_rejected_with_the_cure(hint, cure):
    with pytest.raises(TypeError, match=cure):
        holder(hint)


@pytest.mark.parametrize(
    ("fields", "cure"),
    [
        ([("user_id", int), ("userId", int)], 'the field user_id has the name "userid" too'),
        ([("a", int), ("b", Annotated[int, motet.field(was="A")])], 'the field a has the name "a" too'),
        ([("a", str, None)], "Bad.a: its default: text is expected, not None"),
        ([("a", int, motet.field(name="b"))], r"belongs into the hint: Annotated\["),
    ],
)
def test_fields_that_cannot_be_are_rejected(fields, cure):
    with pytest.raises(TypeError, match=cure):
        register(dataclasses.make_dataclass("Bad", fields))


def test_names_defaults_and_fallbacks(wire):
    @register
    class Order:
        from_: Annotated[str, motet.field(name="source", was=["origin", "start"])]
        note: str | None
        level: Annotated[Level | None, motet.Fallback(Level.NONE)] = Level.HIGH
        seal: bytes = b"x"
        id: uuid.UUID = dataclasses.field(default_factory=lambda: uuid.UUID(int=1))

    assert wire.read(Order, {"Start": "a", "level": 9, 5: 5}) == Order("a", None, Level.NONE)
    assert list(wire.payload(Order("a", None))) == ["source", "note", "level", "seal", "id"]
    assert json.loads(motet._messages.messages.type_of(Order).schema)["records"]["Order"] == [
        {"name": "source", "type": "text", "was": ["origin", "start"]},
        {"name": "note", "type": {"optional": "text"}},
        {"name": "level", "type": {"optional": {"enum": [0, 7], "fallback": 0}}, "default": 7},
        {"name": "seal", "type": "bytes", "computed-default": True},
        {"name": "id", "type": "uuid", "computed-default": True, "varies": True},
    ]


def test_a_field_outside_of_the_constructor_arrives_too(wire):
    counted = Counted("abc")
    counted.length = 3
    assert wire.send(holder(Counted)(counted)).value.length == 3


def test_a_derived_message_has_the_fields_of_both_classes(wire):
    @register
    class Express(Page[Deposit]):
        note: str = ""

    express = Express([Deposit(1)], None, "fragile")
    assert wire.read(Express, wire.payload(express)) == express


@motet.message("hints.Early")
class Early:
    class Mood(enum.Enum):
        GLAD = "glad"

    mood: Mood
    later: Later
    date: datetime.date | None = None
    cache: typing.ClassVar[NotDefined]  # noqa: F821


@dataclasses.dataclass
class Later:
    early: Early | None


def test_hints_can_name_classes_that_come_later(wire):
    @register
    class First:
        second: Second | None
        early: Early

    @dataclasses.dataclass
    class Second:
        first: First

    early = Early(Early.Mood.GLAD, Later(None))
    message = First(Second(First(None, early)), early)
    assert wire.send(message) == message


def test_a_hint_that_is_never_defined_stops_the_start():
    result = script("""
@motet.message("hints.Broken")
class Broken:
    amount: "Decimal"

try:
    motet.System(LOCAL)
except TypeError as error:
    print(error)
run_local(lambda system: system.ref("/user").ask(Broken(1)))
""")
    assert result.stderr.endswith(f"TypeError: {result.stdout}")
    assert result.stdout == (
        "message type 'hints.Broken': Broken.amount: name 'Decimal' is not defined; "
        "an import for type checkers alone is not enough\n"
    )


def test_type_statements_and_type_parameters():
    result = script("""
import dataclasses

type Term = Sum | Leaf[int]
type Many[T] = list[T]
type Endless = list[Endless]

@motet.message("hints.Formula")
class Formula:
    term: Term
    inner: Formula | None
    leaf: Leaf[bytes]

@dataclasses.dataclass
class Leaf[T]:
    value: "T"

@dataclasses.dataclass
class Sum:
    terms: Many[Term]

formula = Formula(Sum([Leaf(1), Sum([])]), Formula(Leaf(2), None, Leaf(b"")), Leaf(b"x"))
with motet.System(LOCAL) as system:
    print(system.run(system.spawn(lambda context, message: context.reply(message)).ask(formula, PATIENCE)) == formula)
try:
    motet.message("hints.Endless")(dataclasses.make_dataclass("Holder", [("value", Endless)]))
except TypeError as error:
    print("contains itself" in str(error))
""")
    assert (result.stdout, result.stderr) == ("True\nTrue\n", "")
