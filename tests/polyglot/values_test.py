"""Sends generated values through each pair of languages, and through a restart.

  values_test.py BUILD_FOLDER FIRST_SEED COUNT [odd]

The folder values has the same class in each language. Its put(sample) keeps a sample in a field and in a row, and
get() returns both. Each language hosts in turn on one database, and stores the sample of each seed. Then each hosts
again, and must return all that any of them has stored.

With `odd`, a seed also has a sample with a value that not every language can hold. A host may refuse that. If it takes
it, it must return it after its restart.
"""

import asyncio
import contextlib
import dataclasses
import datetime
import decimal
import json
import math
import os
import pathlib
import random
import sqlite3
import struct
import subprocess
import sys
import tempfile
import uuid

import msgpack

HERE = pathlib.Path(__file__).resolve().parent
BUILD, FIRST_SEED, COUNT = pathlib.Path(sys.argv[1]).resolve(), int(sys.argv[2]), int(sys.argv[3])
sys.path.insert(0, str(BUILD / "python"))

import motet  # noqa: E402

PATIENCE = 120
FIRST_SECOND, LAST_SECOND = -62_135_596_800, 253_402_300_799  # of the years 1 to 9999
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)


@dataclasses.dataclass(frozen=True)
class Point:
    x: int
    label: str


class Values(random.Random):
    """Makes values as they travel, and prefers those at the edges of their types."""

    def integer(self, least=-(2**63), most=2**63 - 1):
        near_a_width = self.choice([-1, 1]) * 2 ** self.choice([0, 5, 7, 8, 15, 16, 31, 32, 53, 63]) - self.randrange(2)
        return max(least, min(most, self.choice([least, most, near_a_width, self.randint(least, most)])))

    def real(self, form="d"):
        (any_bits,) = struct.unpack(form, self.randbytes(struct.calcsize(form)))
        return self.choice([any_bits, any_bits, -0.0, 3.0, 2.0**63, math.inf, -math.inf, math.nan])

    def text(self):
        letters = self.choices("aB_- \0\n\"\\'é\ufffd\uffff\U0001f3b5", k=self.choice([0, 1, 5, 31, 32, 300]))
        return self.choice(["".join(letters)] * 3 + ["$ref", "$date", "$type", "null", "1"])

    def some(self, make):
        return [make() for _ in range(self.choice([0, 1, 3, 17]))]

    def day(self):
        return datetime.date.fromordinal(self.integer(1, datetime.date.max.toordinal())).isoformat()

    def clock(self):
        whole = f"{self.integer(0, 23):02}:{self.integer(0, 59):02}:{self.integer(0, 59):02}.{self.randrange(10**9):09}"
        return whole[: self.choice([5, 8, 10, 12, 15, 18])]

    def point(self):
        return Point(self.integer(), self.text())

    def extra(self):
        by_tuples = dict.fromkeys(self.some(lambda: tuple(self.some(lambda: self.randrange(9)))), True)
        return self.choice([None, True, self.integer(), self.real(), self.text(), by_tuples])

    def sample(self):
        return {
            "flag": self.random() < 0.5,
            "count": self.integer(),
            "digest": self.integer(0, 2**64 - 1),
            "real": self.real(),
            "single": self.real("f"),
            "text": self.text(),
            "data": self.randbytes(self.choice([0, 1, 255, 256])),
            "at": msgpack.Timestamp.from_unix_nano(self.integer()),
            "far": msgpack.Timestamp(self.integer(FIRST_SECOND, LAST_SECOND)),
            "pause": self.integer(),
            "day": self.day(),
            "clock": self.clock(),
            "local": f"{self.day()}T{self.clock()}",
            "id": self.choice([str.lower, str.upper])(str(uuid.UUID(int=self.integer(0, 2**128 - 1)))),
            "price": f"{self.integer(-(10**40), 10**40)}{self.choice(['', '.10', 'e-30', 'E+9'])}".replace("-0.", "0."),
            "color": self.choice(["red", "LIGHT_BLUE", "lightBlue"]),
            "note": self.choice([None, self.text()]),
            "tags": list(dict.fromkeys(self.some(self.text))),
            "names": dict(self.some(lambda: (self.integer(), self.text()))),
            "board": dict(self.some(lambda: ((self.integer(), self.integer()), self.text()))),
            "visits": dict(self.some(lambda: (self.point(), self.integer()))),
            "shape": self.choice(
                [{"$type": "Circle", "radius": self.real()}, {"$type": "Path", "points": self.some(self.point)}]
            ),
            "extras": dict(self.some(lambda: (self.text(), self.extra()))),
        }

    def odd_sample(self, number):
        deep = []
        for _ in range(self.randint(58, 60)):
            deep = [deep]
        beyond = self.choice([LAST_SECOND + self.randint(1, 86_000), FIRST_SECOND - self.randint(1, 86_000)])
        odd = [
            {"at": msgpack.Timestamp(self.integer(FIRST_SECOND, LAST_SECOND))},
            {"far": msgpack.Timestamp(beyond)},
            {"day": self.choice(["0000-01-01", "+999999999-12-31", "-0001-02-03"])},
            {"extras": {"deep": deep}},
            {"extras": {"keys": {self.point(): 1}}},
            {"extras": {"keys": {b"a": 1, None: 2, 1.5: 3, ((1,), "b"): 2**64 - 1}}},
        ]
        return self.sample() | odd[number % len(odd)]


def fold(name):
    return name.replace("_", "").lower()


def plain(value, has_records=False):
    """Returns a value without what languages may differ in: the spelling of fields, and the order of maps."""
    match value:
        case Point():
            return plain(dataclasses.asdict(value))
        case dict():
            entries = {
                fold(key) if has_records and isinstance(key, str) else repr(plain(key, has_records)): item
                for key, item in value.items()
            }
            return sorted((key.strip("'"), repr(plain(item, has_records))) for key, item in entries.items())
        case list() | tuple():
            return [plain(item, has_records) for item in value]
        case datetime.datetime():
            return (value - EPOCH) // datetime.timedelta(microseconds=1) * 1000 + getattr(value, "nanosecond", 0)
        case msgpack.Timestamp():
            return value.to_unix_nano()
    return value


MEANINGS = {
    "clock": datetime.time.fromisoformat,  # which has microseconds
    "local": datetime.datetime.fromisoformat,
    "id": uuid.UUID,
    "price": lambda text: decimal.Decimal(text).as_tuple(),
    "color": fold,
    "tags": sorted,
    "visits": lambda visits: plain(visits, has_records=True),
    "shape": lambda shape: plain(shape, has_records=True),
}


def meaning(sample):
    return {fold(name): repr(MEANINGS.get(fold(name), plain)(value)) for name, value in sample.items()}


def build_programs(folder):
    source = HERE / "values"
    go = {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
    subprocess.run(
        ["go", "build", "-o", folder / "box", source / "box.go"], cwd=HERE / "go", env=os.environ | go, check=True
    )
    return {
        "c": [BUILD / "tests/polyglot/values_c"],
        "cpp": [BUILD / "tests/polyglot/values_cpp"],
        "go": [folder / "box"],
        "java": [BUILD / "java/bin/values-box"],
        "python": [sys.executable, "-B", source / "box.py"],
    }


@contextlib.contextmanager
def hosting(command, url):
    environment = os.environ | {"PYTHONPATH": f"{BUILD}/python", "MOTET_CLUSTER__URL": url, "MOTET_LOG__LEVEL": "off"}
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            assert process.stdout.readline() == "ready\n", f"{command} has not started"
            yield
            process.stdin.close()
            assert process.wait(PATIENCE) == 0, f"{command} has ended with {process.returncode}"
        finally:
            process.kill()


async def ask(system, key, method, **arguments):
    try:
        reply = await system.entity("boxes", key).ask(motet.Message(f"boxes.{method}", arguments), timeout=PATIENCE)
    except motet.Error as error:
        error.add_note(f"in {method} of the key {key}, which ends with its seed")
        raise
    return next(iter((reply.value or {}).values()), None)


async def store(system, language, stored, is_odd):
    for seed in range(FIRST_SEED, FIRST_SEED + COUNT):
        key = f"{language}-{seed}"
        stored[key] = Values(seed).odd_sample(seed) if is_odd else Values(seed).sample()
        try:
            await ask(system, key, "put", sample=stored[key])
        except motet.Error as error:
            if not is_odd or error.code not in (motet.Code.TYPE_MISMATCH, motet.Code.FAILED):
                raise
            stored[key] = None


async def check(system, language, stored):
    for key, sample in stored.items():
        found = await ask(system, key, "get")
        assert len(found) == (2 if sample else 0), f"{language} has {len(found)} values for {key}"
        for each in found:
            wanted, got = meaning(sample), meaning(each)
            wrong = {name: (wanted[name], got.get(name)) for name in wanted if wanted[name] != got.get(name)}
            assert not wrong, f"{language} reads {key} wrongly; the wanted and the found values: {wrong}"


def check_tables(file, stored):
    """No value is null, and the texts of times have the order of the times."""
    with contextlib.closing(sqlite3.connect(file, timeout=PATIENCE)) as database:
        rows = {key: json.loads(value) for key, value in database.execute("SELECT key, value FROM rows_boxes_history")}
        states = {
            key: json.loads(value)["sample"] for key, value in database.execute("SELECT key, value FROM rows_boxes")
        }
    assert rows.keys() == states.keys() == {key for key, sample in stored.items() if sample}
    for table in rows, states:
        assert {name for row in table.values() for name, value in row.items() if value is None} <= {"note"}
        times = sorted((stored[key]["far"].seconds, row["far"]) for key, row in table.items())
        assert times == sorted(times, key=lambda each: each[1]) and len(set(times)) == len({text for _, text in times})


def store_and_check(programs, file, is_odd):
    stored, url = {}, f"sqlite:{file}"
    with motet.System({"cluster.url": url, "log.level": "off"}) as member:
        for language, program in programs.items():
            with hosting(program, url):
                asyncio.run(store(member, language, stored, is_odd))
        for language, program in programs.items():
            with hosting(program, url):
                asyncio.run(check(member, language, stored))
    check_tables(file, stored)
    print(f"{file.stem}: {sum(map(bool, stored.values()))} of {len(stored)} samples were stored")


with tempfile.TemporaryDirectory(prefix="motet-") as name:
    scratch = pathlib.Path(name)
    commands = build_programs(scratch)
    store_and_check(commands, scratch / "all.db", is_odd=False)
    # Each hosts alone, or a call that it refuses would wait for another release.
    for name, command in commands.items() if "odd" in sys.argv[4:] else ():
        store_and_check({name: command}, scratch / f"{name}.db", is_odd=True)
