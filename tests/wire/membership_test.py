"""Packets of membership, decoded only with the information in docs/wire-protocol.md."""

import json
import pathlib

import msgpack

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
WORD = 1 << 64


def rows(text, columns):
    """Returns the rows of all tables with this many columns, without their headers."""
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if len(cells) == columns and cells[-2] not in ("field", "---"):
            yield cells


def read_tables():
    """Returns the names of the keys: of each packet by its kind, and of a member."""
    text = (ROOT / "docs/wire-protocol.md").read_text().split("## 10. ")[1]
    packets, fields = {}, {}
    for packet, key, field, _ in rows(text, 4):
        if "," in packet:
            name, kind = packet.split(", ")
            fields = packets.setdefault(int(kind), {"packet": name})
        elif packet == "all":
            fields = packets.setdefault("all", {})
        if key:
            fields[int(key)] = field
    member = {int(key): field for key, field, _ in rows(text, 3) if key.isdigit()}
    return packets, member


def members_of(array, names):
    """Returns the members with named keys, each with its fingerprint."""
    for uid, packed in zip(array[::2], array[1::2], strict=True):
        fields = msgpack.unpackb(packed, strict_map_key=False)
        assert {names[key] for key in fields} | {"dead", "successor", "inactive", "decision", "broken-links"} == set(
            names.values()
        ), fields  # these are usually left out
        named = {names[key]: value for key, value in fields.items()}
        named["data"] = [value.hex() if isinstance(value, bytes) else value for value in named["data"]]
        yield {"uid": uid} | named, digest(uid, packed)


def in_words(field, value, member):
    """Returns a decoded value with hexadecimal digits for bytes."""
    if field in ("joiner", "oldest", "members"):
        return [fields for fields, _ in members_of(value, member)]
    return value.hex() if isinstance(value, bytes) else value


def mix(z):
    z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9 % WORD
    z = (z ^ z >> 27) * 0x94D049BB133111EB % WORD
    return z ^ z >> 31


def digest(uid, packed):
    """Returns the fingerprint of one member, as 32 hexadecimal digits."""
    high, low = 0x6D6F7465742D6869, 0x6D6F7465742D6C6F
    words = [int.from_bytes(packed[at : at + 8], "big") for at in range(0, len(packed), 8)]
    for number in [uid, len(packed), *words]:
        high, low = mix(high ^ number), mix((low + number + 0x9E3779B97F4A7C15) % WORD)
    return f"{high:016x}{low:016x}"


def main():
    packets, member = read_tables()
    vectors = json.loads((ROOT / "tests/vectors/membership.json").read_text())
    assert {one["means"]["packet"] for one in vectors} == {
        names["packet"] for kind, names in packets.items() if kind != "all"
    }
    for one in vectors:
        body = msgpack.unpackb(bytes.fromhex(one["hex"]), strict_map_key=False)
        names = packets["all"] | packets[body[0]]
        assert body.keys() == names.keys() - {"packet"}, one["means"]["packet"]
        read = {names[key]: in_words(names[key], value, member) for key, value in body.items() if key != 0}
        assert {"packet": names["packet"]} | read == one["means"], read
        if "digest" in one:
            _, first = next(members_of(body[7], member))
            assert first == one["digest"], first
    print(f"{len(vectors)} packets")


if __name__ == "__main__":
    main()
