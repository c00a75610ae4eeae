"""Reads and writes the messages of the engine, whose classes are in motet.signals and the modules of features."""

from collections.abc import Callable
from dataclasses import dataclass, fields
from typing import Any

from motet._messages.messages import fields_of, read
from motet._refs.refs import ActorRef
from motet._signals.cluster_messages import ClusterEvent, Member, MemberEvent
from motet._signals.map_messages import Entries, Entry
from motet._signals.table import INNER, RECEIVED, SENT
from motet.remoting import RemotingEvent
from motet.signals import ActorIdentity, Failure, Identify, Signal

#: Classes that stand for all events of a topic.
TOPICS: dict[type, str] = {ClusterEvent: "cluster", MemberEvent: "members", RemotingEvent: "remoting"}

#: The fields that are times. The payload has them in nanoseconds.
_TIMES = {cls: [field.name for field in fields(cls) if "unit" in field.metadata] for cls in RECEIVED.values()}

#: The classes with a field for the sender of the message.
_WITH_SENDER = {cls for cls in RECEIVED.values() if any(field.name == "ref" for field in fields(cls))}


@dataclass(frozen=True, slots=True)
class _EncodedEntry:
    """An Entry whose value is still encoded."""

    key: str
    #: Empty if there is no value.
    type: str = ""
    payload: bytes = b""


@dataclass(frozen=True, slots=True)
class _EncodedEntries:
    entries: tuple[_EncodedEntry, ...] = ()


def signal_types(cls: type) -> list[int]:
    """Returns the type numbers of the signals that are instances of a class."""
    return [number for number, known in RECEIVED.items() if issubclass(known, cls)]


def read_signal(
    number: int, value: Any, sender: ActorRef | None, unwrapped: Callable[[str, bytes], Any]
) -> Signal | None:
    """Returns the signal for a type number of the engine; None for other messages.

    unwrapped: creates the message whose type and payload are inside another message.
    """
    cls = RECEIVED.get(number)
    if cls is None:
        return None
    if cls is ActorIdentity:
        return ActorIdentity(sender, value)
    if cls is Entry:
        return _read_entry(read(_EncodedEntry, value), unwrapped)
    if cls is Entries:
        return Entries(tuple(_read_entry(entry, unwrapped) for entry in read(_EncodedEntries, value).entries))
    if issubclass(cls, MemberEvent):
        return cls(read(Member, value))
    if isinstance(value, dict):
        value |= {name: value[name] / 1e9 for name in _TIMES[cls]}
    if cls in _WITH_SENDER and (value is None or isinstance(value, dict)):
        value = {**(value or {}), "ref": sender}
    return read(cls, value)


def _read_entry(entry: _EncodedEntry, unwrapped: Callable[[str, bytes], Any]) -> Entry:
    return Entry(entry.key, unwrapped(entry.type, entry.payload) if entry.type else None)


def write_signal(message: Any, wrapped: Callable[[Any], dict[str, Any]]) -> tuple[int, Any] | None:
    """Returns type number and payload of a message for the engine; None for any other message.

    wrapped: returns the fields that represent a message inside another one.
    """
    number = SENT.get(type(message))
    if number is None:
        return None
    if isinstance(message, Identify):
        return number, message.correlation
    if isinstance(message, Failure) and not isinstance(message.code, int):
        raise TypeError(
            f"motet.Failure takes a motet.Code and then a text, not {message.code!r}: "
            "to refuse a request, raise a motet.Refusal"
        )
    payload = fields_of(message)
    inner = payload.pop(INNER[type(message)]) if type(message) in INNER else None
    return number, {**payload, **({} if inner is None else wrapped(inner))} or None
