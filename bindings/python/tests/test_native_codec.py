"""The native codec gives the same bytes and the same objects as the forms with the library msgpack."""

import dataclasses
import datetime
import enum
import math
import sys
from typing import Annotated, Any

import msgpack
import pytest
from wire import holder, register

import motet
from motet import _native
from motet._messages.messages import type_of
from motet._runtime.codec import _as_extension


class Color(enum.Enum):
    RED = "red"


@dataclasses.dataclass(frozen=True)
class Item:
    unit_price: float
    count: Annotated[motet.Int16, motet.field(name="pieces", was="number")] = 1


@dataclasses.dataclass
class Tree:
    children: list[Tree]


@dataclasses.dataclass
class Upper:
    text: str

    def __post_init__(self):
        if self.text == "interrupt":
            raise KeyboardInterrupt
        self.text = self.text.upper()


@register
class Order:
    customer: str
    items: list[Item]
    gifts: tuple[Item, ...] | None
    color: Color
    at: datetime.datetime
    tags: dict[str, bytes]
    note: Upper
    rest: Any


NOON = datetime.datetime(2026, 1, 2, 12, tzinfo=datetime.UTC)
ORDER = Order("Zoë", [Item(9.5, 300)], (Item(-1.0),), Color.RED, NOON, {"a": b"b"}, Upper("x"), [None, True, {1: -200}])


def pack(message):
    return _native.pack_message(message, type_of(type(message)).layout, _as_extension)


def unpack(wire, cls, payload):
    return _native.unpack_message(payload, type_of(cls).layout, wire.codec._extension)


def unpack_with_forms(wire, cls, payload):
    try:
        return type_of(cls).record.read(wire.codec.parse(payload))
    except ValueError, motet.Error:
        return None


def assert_same_as_forms(wire, message):
    payload = pack(message)
    assert payload == wire.codec.pack(type_of(type(message)).record.write(message))
    assert repr(unpack(wire, type(message), payload)) == repr(message)


def test_each_width_of_each_value_is_encoded_as_msgpack_does(wire):
    cls = holder(Any)
    integers = [sign * 2**bits + step for bits in (0, 5, 7, 8, 15, 16, 31, 32) for sign in (1, -1) for step in (-1, 0)]
    for value in (*integers, -(2**63), 2**63 - 1, 2**63, 2**64 - 1, -0.0, math.inf, math.nan, None, False, True):
        assert_same_as_forms(wire, cls(value))
    for size in (0, 15, 16, 31, 32, 255, 256, 65_535, 65_536):
        for value in ("x" * size, bytes(size), [1] * size, dict.fromkeys(range(size))):
            assert_same_as_forms(wire, cls(value))


def test_records_times_and_references_are_encoded_as_the_forms_do(wire):
    assert_same_as_forms(wire, ORDER)
    assert_same_as_forms(wire, dataclasses.replace(ORDER, items=[], gifts=None))
    for time in (NOON.replace(microsecond=1), NOON.replace(year=1900)):  # timestamps have three widths
        assert_same_as_forms(wire, holder(datetime.datetime)(time))
    assert_same_as_forms(wire, holder(motet.ActorRef)(wire._echo))


def test_a_message_of_plain_values_calls_no_function_of_python(wire):
    """Also if another language spells its fields."""
    cls = holder(list[register(dataclasses.make_dataclass("Line", [("unit_price", float), ("sku", str)]))])
    payload = msgpack.packb({"Value": [{"unitPrice": 1.5, "SKU": "a"}]})
    number, called = wire.codec.number_of(cls), []
    wire.codec.encode(wire.codec.decode(number, payload, None))
    sys.setprofile(lambda frame, event, _: event == "call" and called.append(frame.f_code.co_name))
    try:
        _, again = wire.codec.encode(wire.codec.decode(number, payload, None))
    finally:
        sys.setprofile(None)
    assert msgpack.unpackb(again) == {"value": [{"unit_price": 1.5, "sku": "a"}]}
    assert called == ["decode", "decode_fields", "encode", "encode_fields"]


@pytest.mark.parametrize(
    "item",
    [
        {"pieces": 1, "unit_price": 2.0},
        {"unit_price": 2.0, "number": 1},
        {"unit_price": 2.0, 7: 3},
        {"unit_price": 2.0, "pieces": 1, "later": [{}]},
        {"unit_price": 2},
    ],
    ids=str,
)
def test_a_map_with_other_keys_is_read_by_its_form(wire, item):
    cls = holder(list[Item])
    payload = msgpack.packb({"value": [item, {"unit_price": 3.0, "pieces": 4}]}, use_single_float=True)
    assert repr(unpack(wire, cls, payload)) == repr(cls([Item(2.0), Item(3.0, 4)]))


def test_a_damaged_payload_gets_the_verdict_of_the_forms(wire):
    whole = pack(ORDER)
    payloads = [whole[:size] for size in range(len(whole))] + [whole + b"\0"]
    for place in range(len(whole)):
        for byte in (0x00, 0x5F, 0x80, 0x81, 0x90, 0x91, 0xA0, 0xFF, *range(0xC0, 0xE0), whole[place] ^ 0x20):
            payloads.append(whole[:place] + bytes([byte]) + whole[place + 1 :])
    accepted = 0
    for payload in payloads:
        message, verdict = unpack(wire, Order, payload), repr(unpack_with_forms(wire, Order, payload))
        has_nested_key = "{{}: " in verdict or "{(): " in verdict  # which only the forms read
        assert repr(message) == ("None" if has_nested_key else verdict), payload.hex()
        accepted += message is not None
    assert 100 < accepted < len(payloads) / 2


def test_the_deepest_message_is_encoded_and_a_deeper_one_is_not(wire):
    tree = Tree([])
    for _ in range(30):
        tree = Tree([tree])
    assert_same_as_forms(wire, holder(list[Tree])([tree]))
    assert pack(holder(Tree)(Tree([tree]))) is None


@pytest.mark.parametrize("value", [2**64, -(2**63) - 1, "\ud800", {1}, bytearray(1)], ids=ascii)
def test_other_values_are_left_to_the_forms(value):
    assert pack(holder(Any)([value])) is None


def test_a_list_that_shrinks_while_it_is_encoded_gives_no_payload(wire):
    class Shrinking(datetime.datetime):
        def utcoffset(self):
            items.clear()
            return datetime.timedelta()

    stamped = holder(datetime.datetime)
    items = [stamped(Shrinking(2026, 1, 2, tzinfo=datetime.UTC)), stamped(NOON)]
    assert pack(holder(list[stamped])(items)) is None


def test_an_interrupt_in_a_constructor_is_not_swallowed(wire):
    with pytest.raises(KeyboardInterrupt):
        unpack(wire, holder(Upper), msgpack.packb({"value": {"text": "interrupt"}}))


def test_a_class_with_its_own_way_to_make_objects_is_called(wire):
    @register
    class Counted:
        value: int

        def __new__(cls, value):
            made.append(value)
            return super().__new__(cls)

    made = []
    assert wire.read(Counted, {"value": 5}).value == 5
    assert made == [5]
