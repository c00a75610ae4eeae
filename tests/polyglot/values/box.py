"""Hosts the boxes of values_test.py until the end of its input."""

import dataclasses
import datetime
import decimal
import enum
import sys
import uuid
from typing import Any

import motet


class Color(enum.Enum):
    RED = 1
    LIGHT_BLUE = 2


@dataclasses.dataclass(frozen=True)
class Point:
    x: int
    label: str


@dataclasses.dataclass
class Circle:
    radius: float


@dataclasses.dataclass
class Path:
    points: list[Point]


@dataclasses.dataclass
class Sample:
    flag: bool
    count: motet.Int64
    digest: motet.UInt64
    real: float
    single: motet.Float32
    text: str
    data: bytes
    at: datetime.datetime
    far: datetime.datetime
    pause: datetime.timedelta
    day: datetime.date
    clock: datetime.time
    local: motet.LocalDateTime
    id: uuid.UUID
    price: decimal.Decimal
    color: Color
    note: str | None
    tags: set[str]
    names: dict[int, str]
    board: dict[tuple[int, int], str]
    visits: dict[Point, int]
    shape: Circle | Path
    extras: dict[str, Any]


class Box(motet.Entity, name="boxes", publish_state=True, partitions=1):
    sample: Sample | None = None
    history: motet.RowList[Sample]

    async def put(self, sample: Sample) -> None:
        self.sample = sample
        self.history.append(sample)

    async def get(self) -> list[Sample]:
        return [self.sample, *(row.value for row in await self.history.last(1))] if self.sample else []


with motet.System() as system:
    system.host(Box)
    print("ready", flush=True)
    sys.stdin.read()
