"""Pages: decodes the rows that the engine returns, by the type that the program has declared for their values.

Knows the payloads of motet/binding/step.h. Must never know steps or streams.
"""

import dataclasses
from typing import Any, Generic, TypeVar

from motet._messages.messages import MessageType, completed

# The syntax for generics cannot declare variance, and pyright infers none for a dataclass, which has __replace__.
Id = TypeVar("Id", covariant=True)
Value = TypeVar("Value", covariant=True)


@dataclasses.dataclass(frozen=True)
class Row(Generic[Id, Value]):  # noqa: UP046
    """A row of a `RowList` or `RowMap`. A method can return it."""

    #: Its number in a list, or its text in a map.
    id: Id
    value: Value


def read_value(known: MessageType, fields: dict[str, Any]) -> Any:
    """known: a record with the one field `value`. Raises ValueError if the fields do not fit it."""
    record = (known if known.schema else completed(known, declare=False)).record
    assert record is not None
    return record.read(fields).value


def read_row(known: MessageType, row: dict[str, Any]) -> Row[Any, Any]:
    id = row.pop("id")
    try:
        return Row(id, read_value(known, row))
    except ValueError as error:
        raise ValueError(f"row {id!r}: {error}") from None


def read_page(known: MessageType, page: dict[str, Any]) -> list[Row[Any, Any]]:
    return [read_row(known, row) for row in page["value"]]
