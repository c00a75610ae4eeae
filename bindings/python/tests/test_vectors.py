"""Payloads that all languages must read and write in the same way: tests/vectors/payload.tsv."""

import datetime
import decimal
import enum
import pathlib
import uuid

import pytest
from conftest import run_local

import motet

FILE = pathlib.Path(__file__).parents[3] / "tests/vectors/payload.tsv"


@motet.message("vector.Inner")
class Inner:
    name: str
    count: int


class Color(enum.Enum):
    RED = "RED"
    GREEN = "GREEN"


#: Messages with one field, "content".
CONTENTS = {
    "Int8": motet.Int8,
    "Int32": motet.Int32,
    "Int64": motet.Int64,
    "Uint64": motet.UInt64,
    "Float32": motet.Float32,
    "Float64": float,
    "Text": str,
    "Bytes": bytes,
    "List": list[int],
    "Map": dict[str, int],
    "Names": dict[motet.Int32, str],
    "Time": datetime.datetime,
    "Duration": datetime.timedelta,
    "Id": uuid.UUID,
    "Decimal": decimal.Decimal,
    "Maybe": int | None,
    "Color": Color,
}
for name, hint in CONTENTS.items():
    motet.message(f"vector.{name}")(type(name, (), {"__annotations__": {"content": hint}}))


class Sample:
    flag: bool
    small: int
    large: int
    ratio: float
    text: str
    numbers: list[int]
    inner: Inner
    nothing: Inner | None
    pages: dict[str, int]
    who: motet.ActorRef


motet.message("vector.Sample")(type("Sample", (), {"__annotations__": Sample.__annotations__}))
motet.message("vector.Sample+json")(type("SampleJson", (), {"__annotations__": Sample.__annotations__}))


@motet.message("vector.Line+utf8")
class Line:
    text: str


@motet.message("vector.Blob+raw")
class Blob:
    data: bytes


def describe(value):
    match value:
        case None:
            return "nil"
        case bool():
            return str(value).lower()
        case float():
            return f"{value:.4f}"
        case int():
            return str(value)
        case datetime.datetime():
            since = value - datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
            nanoseconds = since.microseconds * 1000 + getattr(value, "nanosecond", 0)
            return f"@{since.days * 86400 + since.seconds}.{nanoseconds:09}"
        case datetime.timedelta():
            microseconds = value // datetime.timedelta(microseconds=1)
            return f"{microseconds * 1000 + getattr(value, 'nanosecond', 0)} ns"
        case Color():
            return f"'{value.value}'"
        case str() | uuid.UUID() | decimal.Decimal():
            return f"'{value}'"
        case bytes():
            return "x" + value.hex()
        case list():
            return f"[{', '.join(map(describe, value))}]"
        case dict():
            return "{" + ", ".join(f"{describe(key)}: {describe(item)}" for key, item in value.items()) + "}"
        case motet.ActorRef():
            return f"<{value}>"
    return describe({name: getattr(value, name) for name in value.__slots__})


def test_vectors():
    lines = [line.split("\t") for line in FILE.read_text().splitlines() if not line.startswith("#")]

    async def main(system):
        codec = system._node.codec
        for name, payload, meaning, *notes in lines:
            notes = notes[0].split() if notes else []
            number = codec.number(name)
            if "python" in notes:
                with pytest.raises((ValueError, motet.Error), match="" if name == "vector.Any" else "content"):
                    codec.decode(number, bytes.fromhex(payload), None)
                continue
            message = codec.decode(number, bytes.fromhex(payload), None)
            value = message.value if name.startswith("vector.Any") else message
            assert describe(value) == meaning, name
            if "rewritten" not in notes:
                assert codec.encode(message) == (number, bytes.fromhex(payload)), meaning

    assert len(lines) > 160
    run_local(main, **{"system.name": "vectors"})
