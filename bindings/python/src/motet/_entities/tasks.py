"""Tasks: the calls that describe them, and what an attempt knows of its task. See docs/tasks.md.

Knows the entries that the engine puts into the call of an attempt. Must never know when or where a task runs.
"""

from __future__ import annotations

import re
from typing import Any, NoReturn, TypeVar

import msgpack

import motet  # only for annotations: typing.get_type_hints() must find Entity
from motet._refs.invocations import Invocation

_E = TypeVar("_E", bound="motet.Entity")

#: The head of a map, and its first key.
_ATTEMPT = re.compile(rb"(?:[\x80-\x8f]|\xde..|\xdf....)\xa5\$task", re.DOTALL)
#: The two entries end within so many bytes.
_ENTRIES = 1024


class Kind:
    """Stands in place of the ActorRef in a call that describes a task."""

    __slots__ = ("_public_path",)

    def __init__(self, name: str) -> None:
        self._public_path = name

    def __getattr__(self, name: str) -> NoReturn:
        raise TypeError("a call on motet.task(...) only describes a task: pass it to self.context.start")


def task(cls: type[_E]) -> _E:
    """Returns an object whose calls describe tasks for `Context.start`, such as `motet.task(Mailer).send(address)`.

    They run on the nodes that serve this class with `System.serve`. Such a call cannot be used in any other way.
    """
    description = cls._motet_interface()
    described: _E = description.reference(Kind(description.name))  # type: ignore[assignment, arg-type]
    return described


def take(call: object) -> tuple[str, bool, Any]:
    """Returns the kind of a task, whether its method is a stream, and its message."""
    kind, message = call.take() if isinstance(call, Invocation) else (None, None)
    if not isinstance(call, Invocation) or not isinstance(kind, Kind):
        raise TypeError(f"a task is expected, such as motet.task(Mailer).send(address), not {call!r}")
    return kind._public_path, call.method.is_stream, message


def is_attempt(encoded: tuple[int, bytes] | None) -> bool:
    return encoded is not None and _ATTEMPT.match(encoded[1]) is not None


def attempt_in(encoded: tuple[int, bytes] | None) -> tuple[str | None, int]:
    """Returns the id of the task and the number of the attempt; None and 0 for any other message."""
    if encoded is None or not is_attempt(encoded):
        return None, 0
    entries = msgpack.Unpacker()
    entries.feed(encoded[1][:_ENTRIES])
    entries.read_map_header()
    _, id, _, attempt = (entries.unpack() for _ in range(4))
    return id, attempt
