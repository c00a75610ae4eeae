"""Follow: the streams of what an entity commits. See docs/follow.md.

Knows the types of their items. Must never resume a stream, which the engine does.
"""

import dataclasses
import math
from collections.abc import Callable
from typing import Any, Generic, Literal

from motet._binding import Follow
from motet._entities.entity import Entity
from motet._entities.rows import RowList
from motet._messages import methods
from motet._messages.classes import is_computed
from motet._messages.messages import completed
from motet._messages.pages import Value, read_row, read_value
from motet._messages.values import fold
from motet._refs.invocations import untyped
from motet._refs.streams import Stream


@dataclasses.dataclass(frozen=True)
class FollowedRow(Generic[Value]):  # noqa: UP046 - covariant, as Row is
    """What a follower of a `RowList` gets."""

    #: The number of the row.
    id: int
    value: Value
    #: A short text of ASCII, with which a later stream resumes after this row.
    cursor: str


@dataclasses.dataclass(frozen=True)
class ProgressEvent(Generic[Value]):  # noqa: UP046 - covariant, as Row is
    """What a follower of a task gets: "begin", then an "item" for each value that the task yields, and "end".

    Each "begin" makes the earlier items void, because a repeated attempt or a new task starts over.
    """

    kind: Literal["begin", "item", "end"]
    #: None unless the kind is "item".
    value: Value | None = None


def follow[T](rows: RowList[T], /, *, after: str | int | None = 0) -> Stream[FollowedRow[T]]:
    """Returns the endless stream of the rows that an entity appends to a list, each when it has been committed.

        async for row in motet.follow(chat.lines, after=cursor):
            print(row.id, row.value)
            cursor = row.cursor

    The stream continues without a gap or a repetition when the entity moves or its host dies.

    after: the `cursor` of the last row that the caller has, or a number, which can also be a text. 0 or None: all that
        exist; -20: the last 20, and all later ones.

    Reading raises motet.Error with Code.UNTRUSTED unless the list is in the keyword `followed` of the host's class.
    It raises Code.NOT_FOUND at a gap: rows were trimmed, the entity was deleted, or the row `after` was lost.
    """
    if not isinstance(rows, RowList):
        raise TypeError(f"a RowList of a reference is expected, as in motet.follow(chat.lines), not {rows!r}")
    collection = rows._collection

    def read(item: dict[str, Any]) -> FollowedRow[T]:
        cursor = item.pop("cursor", "")
        row = read_row(collection.row, item)
        return FollowedRow(row.id, row.value, cursor)

    schema = completed(collection.row, declare=False).schema
    return _open(rows._owner, Follow(collection.name, 0, "", schema, str(after or 0)), read)


def follow_state[E: Entity](entity: E, /) -> Stream[E]:
    """Returns the endless stream of the committed states of an entity, beginning with the present one.

    Each item is a new object of its class that has only the stored fields. A field with a computed default is None
    until its entity has stored it. A slow reader skips states. The host's class must have "state" in `followed`, as
    `follow` describes.
    """
    untyped(entity)
    cls: type[Entity] = entity._class  # type: ignore[attr-defined]
    description = cls._motet_interface()
    record = completed(description.state, declare=False).record
    assert record is not None

    made_by_function = {each.name for each in dataclasses.fields(description.state.cls) if is_computed(each)}
    computed = {
        each.attribute: [*map(fold, (each.name, *each.was))]
        for each in record.fields
        if each.attribute in made_by_function
    }

    def read(value: Any) -> Entity:
        stored = set(map(fold, value))
        state, made = record.read(value), cls.__new__(cls)
        vars(made).update(vars(state))
        vars(made).update({name: None for name, keys in computed.items() if stored.isdisjoint(keys)})
        return made

    return _open(entity, Follow("state", 0, "", description.state.schema, ""), read)


def follow_progress[T](entity: Entity, name: str, item: type[T], /) -> Stream[ProgressEvent[T]]:
    """Returns the endless stream of what the tasks of an entity with one name yield, beginning with the items so far.

    item: the type of these items.

    Progress is not stored, so a crash can lose it. The host's class must have "progress" in `followed`.
    """
    known = methods.item_type(item)  # type: ignore[arg-type]

    def read(event: dict[str, Any]) -> ProgressEvent[T]:
        kind = event.pop("kind")
        return ProgressEvent(kind, read_value(known, event) if kind == "item" else None)

    return _open(entity, Follow("progress", 0, name, known.schema, ""), read)


def _open(entity: Any, request: Follow, read: Callable[[Any], Any]) -> Stream[Any]:
    opened = untyped(entity).stream(request, math.inf)
    opened._read = read
    return opened
