"""The payloads of all signals and events: tests/vectors/messages.tsv."""

import dataclasses
import pathlib

import msgpack
from conftest import run_local

import motet
from motet._signals.convert import read_signal

FILE = pathlib.Path(__file__).parents[3] / "tests/vectors/messages.tsv"


def describe(value):
    match value:
        case None:
            return "nil"
        case bool():
            return str(value).lower()
        case int():
            return str(int(value))
        case str():
            return f"'{value}'"
        case bytes():
            return "x" + value.hex()
        case tuple():
            return f"[{', '.join(map(describe, value))}]"
        case dict():
            return "{" + ", ".join(f"{describe(key)}: {describe(item)}" for key, item in value.items()) + "}"
        case motet.cluster.MemberEvent():
            return describe(value.member)
        case motet.ReceiveTimeout():
            return describe({"timeout": round(value.timeout * 1e9)})
    # The sender is not in the payload.
    return describe(
        {field.name: getattr(value, field.name) for field in dataclasses.fields(value) if field.name != "ref"}
    )


def test_all_vectors_are_decoded():
    vectors = [line.split("\t") for line in FILE.read_text().splitlines() if not line.startswith("#")]

    async def main(system):
        sender = system.ref("/user/sender")
        for number, name, payload, meaning in vectors:
            signal = read_signal(int(number), msgpack.unpackb(bytes.fromhex(payload)), sender, None)
            assert (type(signal).__name__, describe(signal)) == (name, meaning)
            assert getattr(signal, "ref", sender) == sender

    assert len(vectors) > 60
    run_local(main)
