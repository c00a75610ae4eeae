"""Fields: what the hint of a field can say beyond its type. All of it stands in `typing.Annotated`."""

import dataclasses
import datetime
import re
from collections.abc import Iterable
from typing import Annotated

#: Marks a member of an entity that is neither stored nor rolled back: `_prices: motet.Transient[dict[str, int]] = {}`.
#: In a model of pydantic, it allows an excluded field or a private attribute to be lost when the model is stored.
type Transient[T] = T

#: The hint can be a text that names a later class, so it is recognized before it can be evaluated.
_TRANSIENT = re.compile(r"""(?:[\w.]*Annotated\[|ForwardRef\(|['"])*[\w.]*\bTransient\b""")


def is_transient(hint: object) -> bool:
    return not isinstance(hint, type) and _TRANSIENT.match(str(hint)) is not None


@dataclasses.dataclass(frozen=True, slots=True)
class Names:
    """The result of `field`."""

    name: str | None
    was: tuple[str, ...]


def field(*, name: str | None = None, was: str | Iterable[str] = ()) -> Names:
    """Gives a field another name in messages, or former names that are still read.

        amount_cents: Annotated[int, motet.field(was="cents")] = 0

    Another style needs neither: account_id, accountId and AccountID are one name.
    """
    return Names(name, names_of(was))


def names_of(names: str | Iterable[str]) -> tuple[str, ...]:
    return (names,) if isinstance(names, str) else tuple(names)


@dataclasses.dataclass(frozen=True, slots=True)
class Fallback:
    """The member of an enum or union that stands for all members that this program does not know.

        finish: Annotated[Finish, motet.Fallback(Finish.OTHER)]
        event: Annotated[Opened | Unknown, motet.Fallback(Unknown)]

    The fallback of a union is a class without required fields.
    """

    member: object


@dataclasses.dataclass(frozen=True, slots=True)
class Tag:
    """The name that tells a class from the others in a union: `Annotated[Deposit, motet.Tag("in")] | Withdraw`.

    By default it is the registered name of the class without its codec, or else the name of the class.
    """

    name: str


@dataclasses.dataclass(frozen=True, slots=True)
class ArrayOf:
    """Demands an element type, a rank or both: `Annotated[numpy.ndarray, motet.ArrayOf("f32", rank=2)]`.

    It applies to numpy.ndarray, torch.Tensor and motet.Array, which lists the element types.
    """

    dtype: str | None = None
    rank: int | None = None


@dataclasses.dataclass(frozen=True, slots=True)
class Exactly:
    """Selects one of the types of a schema for which Python has a single class."""

    word: str


#: Integers with the range that a field has in another language. A plain `int` has any value from -2**63 to 2**64 - 1.
Int8 = Annotated[int, Exactly("i8")]
Int16 = Annotated[int, Exactly("i16")]
Int32 = Annotated[int, Exactly("i32")]
Int64 = Annotated[int, Exactly("i64")]
UInt8 = Annotated[int, Exactly("u8")]
UInt16 = Annotated[int, Exactly("u16")]
UInt32 = Annotated[int, Exactly("u32")]
UInt64 = Annotated[int, Exactly("u64")]
#: A float that arrives as the nearest value of 32 bits.
Float32 = Annotated[float, Exactly("f32")]
#: A datetime without a time zone. A plain `datetime` is a point in time, so it needs a zone.
LocalDateTime = Annotated[datetime.datetime, Exactly("localdatetime")]
