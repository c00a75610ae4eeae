"""The classes for tests/vectors/schemas.tsv, the verdicts of contracts.tsv, and the declaration of types."""

import dataclasses
import datetime
import decimal
import enum
import json
import pathlib
import uuid
from typing import Annotated, Any, Literal

import msgpack
import pytest
from conftest import PATIENCE, run_local, script
from wire import holder

import motet
from motet import _native
from motet._messages import messages
from motet.testkit import Probe, TestKit


def rows(name):
    lines = (pathlib.Path(__file__).parents[3] / "tests/vectors" / name).read_text().splitlines()
    return [line.split("\t") for line in lines if not line.startswith("#")]


@motet.message("contract.Transfer")
class Transfer:
    account_id: str
    amount_cents: Annotated[motet.Int64, motet.field(was="cents")]
    retries: motet.Int32 = 3
    note: str | None = None


class Color(enum.Enum):
    RED = "red"
    GREEN = "green"


class Finish(enum.StrEnum):
    MATTE = "matte"
    HIGH_GLOSS = "high_gloss"
    OTHER = "other"


@motet.message("contract.Paint")
class Paint:
    color: Color
    finish: Annotated[Finish, motet.Fallback(Finish.OTHER)]


@dataclasses.dataclass
class Deposit:
    amount: motet.Int64


@dataclasses.dataclass
class Withdraw:
    amount: motet.Int64


@motet.message("contract.Booking")
class Booking:
    step: Deposit | Withdraw


@dataclasses.dataclass
class Opened:
    by: str


@dataclasses.dataclass
class Unknown:
    pass


@motet.message("contract.Audit")
class Audit:
    event: Annotated[Opened | Unknown, motet.Fallback(Unknown)]


@dataclasses.dataclass
class Item:
    name: str
    count: motet.Int32 = 1


@motet.message("contract.Basket")
class Basket:
    items: list[Item]
    prices: dict[str, float]
    open: bool
    seal: bytes


@motet.message("contract.Image")
class Image:
    pixels: Annotated[motet.Array, motet.ArrayOf("f32", rank=2)]


@motet.message("contract.Tensor")
class Tensor:
    values: motet.Array


@pytest.mark.parametrize(("name", "schema"), rows("schemas.tsv"), ids=[row[0] for row in rows("schemas.tsv")])
def test_the_classes_have_the_schemas_of_the_vectors(wire, name, schema):
    assert name in {each["name"] for each in json.loads(wire.system.schemas())["types"]}
    _native.system_declare(wire.system._node.handle, schema)


@pytest.mark.parametrize("row", rows("contracts.tsv"), ids=lambda row: row[1])
def test_the_verdicts_are_those_of_the_vectors(wire, row):
    name, _, payload, verdict, result = row
    number = wire.codec.number(name)
    if verdict == "fits":
        message = wire.codec.decode(number, bytes.fromhex(payload), None)
        assert wire.codec.encode(wire.send(message)) == (number, bytes.fromhex(result))
        return
    with pytest.raises(ValueError) as caught:
        wire.codec.decode(number, bytes.fromhex(payload), None)
    assert str(caught.value) == result


def test_the_reader_and_the_engine_agree_on_each_pair_of_hint_and_value(wire):
    array = {"$type": "motet.Array", "dtype": "f32", "shape": [1], "data": bytes(4)}
    simple = [
        None,
        True,
        0,
        128,
        -1,
        2**24 + 1,
        2**53 + 1,
        2**63,
        0.1,
        1e39,
        b"",
        msgpack.Timestamp(1),
        msgpack.ExtType(9, b""),
    ]
    simple += [
        "",
        "RED",
        "1.5",
        "NaN",
        "2026-02-30",
        "2026-01-02",
        "12:00",
        "25:00:00",
        "2026-01-02T12:00:00.5",
        str(uuid.UUID(int=10)),
    ]
    simple += [
        array,
        array | {"data": b""},
        {},
        {"amount": 1},
        {"$type": "Deposit", "Amount": 1},
        {"$type": "New"},
        {"$type": 5},
    ]
    values = [*simple, *([each] for each in simple), *({"a": each} for each in simple), [], [0, 0], [0, ""], {1: 1}]
    hints = [
        bool,
        int,
        motet.Int8,
        motet.UInt64,
        float,
        motet.Float32,
        str,
        bytes,
        Any,
        uuid.UUID,
        decimal.Decimal,
        motet.ActorRef,
    ]
    hints += [
        datetime.datetime,
        motet.LocalDateTime,
        datetime.date,
        datetime.time,
        datetime.timedelta,
        Color,
        Literal[0, 1],
        motet.Array,
    ]
    hints += [
        Deposit,
        Unknown,
        Deposit | Withdraw,
        Annotated[Opened | Unknown, motet.Fallback(Unknown)],
        tuple[int, str],
        set[int],
    ]
    hints += [float | str, int | list[motet.Float32], Deposit | motet.Array, Color | None]
    for hint in [*hints, *(list[hint] for hint in hints), *(dict[str, hint] for hint in hints)]:
        cls = holder(hint)
        for value in values:
            data = msgpack.packb({"value": value})
            verdicts = [
                fits(_native.schema_check, messages.type_of(cls).schema, data),
                fits(wire.read, cls, {"value": value}),
            ]
            assert verdicts[0] == verdicts[1], (hint, value)


def fits(check, *arguments):
    try:
        check(*arguments)
    except ValueError, motet.Error:
        return False
    return True


def test_a_mismatch_has_one_code_and_one_sentence_for_tells_asks_and_replies():
    wrong = motet.Message("contract.Paint", {"color": "blue", "finish": "matte"})
    sentence = "contract.Paint.color: one of red, green is expected, not the given text"

    async def main(system):
        letters = Probe(system)
        system.events.subscribe(letters.ref, motet.DeadLetter)
        painter = system.spawn(lambda context, message: context.reply(wrong))
        painter.tell(wrong)
        letter = await letters.expect(motet.DeadLetter)
        assert letter.cause is motet.Code.TYPE_MISMATCH
        for request in (wrong, Paint(Color.RED, Finish.MATTE)):
            with pytest.raises(motet.Error) as caught:
                await painter.ask(request, PATIENCE)
            assert caught.value.code is motet.Code.TYPE_MISMATCH and caught.value.message.endswith(sentence)

    run_local(main)


def test_each_way_to_send_refuses_a_wrong_field():
    wrong, errors = Transfer("a1", 2**63), []

    async def main(system):
        def send(context, message):
            for way in (
                context.reply,
                system.events.publish,
                lambda it: context.forward(context.self, it),
                lambda it: context.timer(1, 0, it),
            ):
                with pytest.raises(ValueError) as caught:
                    way(wrong)
                errors.append(str(caught.value))
            context.reply(message)

        await system.spawn(send).ask(Transfer("a1", 1), PATIENCE)

    run_local(main)
    assert errors == 4 * [
        f"contract.Transfer.amount_cents: an integer from {-(2**63)} to {2**63 - 1} is expected, not the given integer"
    ]


def test_an_entry_that_does_not_fit_arrives_without_its_class():
    values = {
        "a": Paint(Color.RED, Finish.MATTE),
        "b": motet.Message("contract.Paint", {"color": "blue", "finish": "matte"}),
        "c": motet.Message("contract.Text+utf8", "text"),
    }

    async def main():
        async with motet.System({"log.level": "off"}) as system:
            system.cluster.join(system.address)
            await system.cluster.wait_up()
            paints = system.replicated_map("paints").ref
            for key, value in values.items():
                assert (await paints.ask(motet.map.PutEntry(key, value))).value == value
            entries = (await paints.ask(motet.map.GetEntries(""))).entries
            assert {entry.key: entry.value for entry in entries} == values
            codec = system._node.codec
            data = msgpack.packb({"key": "d", "type": "contract.Paint", "payload": b"\xc1"})
            assert codec.decode(codec.number("motet.Entry"), data, None).value == motet.Message(
                "contract.Paint", b"\xc1"
            )

    TestKit().run(main())


@motet.message("contract.Receipt", was=["contract.Bill"], receive_only=True)
class Receipt:
    total: float = 0


def test_former_names_and_directions_are_declared(wire):
    schemas = {each["name"]: each for each in json.loads(wire.system.schemas())["types"]}
    assert (schemas["contract.Receipt"]["was"], schemas["contract.Receipt"]["receive-only"]) == (
        ["contract.Bill"],
        True,
    )
    assert wire.send(motet.Message("contract.Bill", {"total": 2})) == Receipt(2.0)


async def test_a_subscriber_gets_events_with_a_former_name(system):
    probe = Probe(system)
    system.events.subscribe(probe.ref, Receipt)
    system.events.publish(motet.Message("contract.Bill", {}))
    await probe.expect(Receipt())


def test_a_class_has_one_name():
    with pytest.raises(ValueError, match="already the message type 'contract.Receipt': give former names with was="):
        motet.message("contract.Other")(Receipt)
    with pytest.raises(ValueError, match="'contract.Bill' is already the class"):
        motet.message("contract.Bill")(type("Bill", (), {}))
    assert messages.type_named("contract.Other") is None


def test_a_running_system_learns_of_a_new_type_but_not_of_a_changed_one():
    result = script("""
def define(hint):
    return motet.message("late.Type")(type("Late", (), {"__annotations__": {"value": hint}}))

with motet.System(LOCAL) as system:
    define(int), define(int)
    print("late.Type" in system.schemas())
    try:
        define(str)
    except motet.Error as error:
        print(error.code.name)
define(str)
""")
    assert (result.stdout, result.stderr) == ("True\nALREADY_EXISTS\n", "")
