"""Codec: converts messages to (type number, bytes) and back, for one system.

Knows MessagePack, the codecs, the registry of message classes, and the type numbers of the system.
Must never know actors, and how bytes are sent.
"""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import threading
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import msgpack

from motet import _native
from motet._codes import Code
from motet._shapes import field_shapes
from motet._signals import TOPICS, read_signal, signal_types, write_signal
from motet.codecs import BUILT_IN, codec_of, registered
from motet.errors import Error, make_error
from motet.messages import Message, class_of, fields_of, reader_of, type_name_of
from motet.refs import ActorRef
from motet.signals import Signal
from motet.values import plain, with_moments

if TYPE_CHECKING:
    from motet._node import Node

_FIRST_USER = _native.TYPE_FIRST_USER
_REF = _native.EXTENSION_REF

#: How deep lists, maps and dataclasses can be nested, in every language.
_MOST_DEPTH = 64

#: All bytes that do not begin a list or a map.
_NO_HEADS = bytes(byte for byte in range(256) if not (0x80 <= byte <= 0x9F or 0xDC <= byte <= 0xDF))

#: The first bytes of a timestamp. Other values can contain the same bytes.
_TIMESTAMPS = (b"\xd6\xff", b"\xd7\xff", b"\xc7\x0c\xff")


class Codec:
    """Encodes and decodes messages. It can be used from any thread."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._numbers: dict[str, int] = {}
        self._names: dict[int, str] = {}
        self._encoders: dict[type | str, tuple[int, Callable[[Any], bytes]]] = {}
        self._decoders: dict[int, Callable[[bytes], Any]] = {}
        self._local = threading.local()  # a packer must not be shared between threads

    def encode(self, message: Any) -> tuple[int, bytes]:
        """Returns the type number and payload. TypeError and ValueError name the value that cannot be sent."""
        cls = type(message)
        known = self._encoders.get(cls)
        if known is not None:
            return known[0], known[1](message)
        if cls is Message:
            name, value = message.type_name, message.value
            known = self._encoders.get(name)
            if known is None:
                encode = self._encoder(codec_of(name))
                known = self._encoders[name] = (self.number(name), encode)
            return known[0], known[1](value)
        if (signal := write_signal(message, self._wrapped)) is not None:
            return signal[0], self.pack(signal[1])
        name = type_name_of(cls)
        codec = codec_of(name)
        encode = self._encoder(codec)
        if codec in ("utf8", "raw"):
            known = self.number(name), lambda message: encode(next(iter(fields_of(message).values())))
        elif codec in BUILT_IN:
            known = self.number(name), lambda message: encode(fields_of(message))
        else:
            known = self.number(name), encode
        self._encoders[cls] = known
        return known[0], known[1](message)

    def snapshot(self, message: Any) -> Callable[[], Any]:
        """Returns a source of messages with the present value of this one. An object that cannot be sent stays as it is."""
        with contextlib.suppress(Exception):
            number, data = self.encode(message)
            if number >= _FIRST_USER:
                self.decode(number, data, None)
                return lambda: self.decode(number, data, None)
        return lambda: message

    def field_shapes(self, cls: type) -> list[Any] | None:
        """Returns the shapes of the fields of a message class; None if its messages must always be encoded."""
        try:
            name = type_name_of(cls)
            self.number(name)  # a dead letter needs it, also after the system has closed
        except (TypeError, Error):
            return None
        return field_shapes(cls) if codec_of(name) == "msgpack" and class_of(name) is cls else None

    def number_of(self, cls: type) -> int:
        """Returns the type number of a message class."""
        return self.number(type_name_of(cls))

    def _wrapped(self, message: Any) -> dict[str, Any]:
        number, data = self.encode(message)
        return {"type": self.name(number), "payload": data}

    def _unwrapped(self, type_name: str, data: bytes) -> Any:
        return self.decode(self.number(type_name), data, None)

    def decode(self, number: int, data: bytes, sender: Any) -> Any:
        """Returns a message: a value of its registered class, a signal, or a Message. Raises ValueError if it is malformed.

        sender: a handle or None. Some signals have it as a field.
        """
        if number < _FIRST_USER:
            value = self.unpack(data)
            signal = read_signal(number, value, None if sender is None else ActorRef(self._node, sender), self._unwrapped)
            return Message(self.name(number), value) if signal is None else signal
        decoder = self._decoders.get(number)
        if decoder is None:
            name = self.name(number)
            cls = class_of(name)
            decoder = self._decoder(codec_of(name), name, cls)
            if cls is not None:  # otherwise it can be registered later
                self._decoders[self.number(name)] = decoder
        return decoder(data)

    def number(self, name: str) -> int:
        """Returns the number of a type name in this system."""
        number = self._numbers.get(name)
        if number is None:
            number = _native.system_type(self._node.handle, name)
            if number == Code.CLOSED:
                raise self._node.closed_error()
            if number < 0:
                raise make_error(number, f"message type {name!r}: {_native.code_text(number)}")
            self._numbers[name] = number
            self._names[number] = name
        return number

    def events(self, events: str | type) -> list[str]:
        """Returns the name of events for the engine: a topic, or the name of a class of signals or messages."""
        if isinstance(events, str):
            return [events]
        if events in TOPICS:
            return [TOPICS[events]]
        if issubclass(events, Signal):
            return [self.name(number) for number in signal_types(events)] or [f"motet.{events.__name__}"]
        return [self.name(self.number(type_name_of(events)))]

    def name(self, number: int) -> str:
        """Returns the name of a received type number. Only numbers that this program has asked for keep their names."""
        return self._names.get(number) or _native.system_type_name(self._node.handle, number) or f"unknown.{number}"

    def _encoder(self, codec: str) -> Callable[[Any], bytes]:
        """Returns the function that encodes a value as a payload."""
        if codec == "msgpack":
            return self.pack
        if codec == "json":
            return lambda value: _native.json_from_msgpack(self.pack(value))
        if codec == "utf8":
            return _encode_text
        return _encode_bytes if codec == "raw" else registered(codec).encode

    def _decoder(self, codec: str, name: str, cls: type | None) -> Callable[[bytes], Any]:
        """Returns the function that decodes a payload to a message."""
        if codec not in BUILT_IN:
            decode = registered(codec).decode
            return lambda data: _decoded(decode, data, cls) if cls else Message(name, _decoded(decode, data, None))
        read: Callable[[bytes], Any]
        if codec == "msgpack":
            read = self.unpack
        elif codec == "json":
            read = lambda data: self.unpack(_native.json_to_msgpack(data) if data else data)  # noqa: E731
        else:
            read = bytes if codec == "raw" else bytes.decode
        if cls is None:
            return lambda data: Message(name, read(data))
        make = cls if codec in ("utf8", "raw") else reader_of(cls)
        return lambda data: make(read(data))

    def pack(self, value: Any) -> bytes:
        """Encodes a value as MessagePack. TypeError and ValueError name the place of an invalid part."""
        packer = getattr(self._local, "packer", None)
        if packer is None:
            packer = self._local.packer = msgpack.Packer(default=_plain)
        try:
            packed: bytes = packer.pack(value)
        except (TypeError, ValueError, OverflowError) as error:
            raise _located(packer.pack, value, error) from None
        if len(packed) > _MOST_DEPTH and len(packed.translate(None, _NO_HEADS)) > _MOST_DEPTH:  # it may be nested too deep
            try:
                _native.msgpack_check(packed)
            except Error as error:
                raise ValueError(str(error)) from None
        return packed

    def unpack(self, data: bytes) -> Any:
        """Decodes a value from MessagePack; None for no bytes. Raises ValueError or Error if it is malformed."""
        if not data:
            return None
        _native.msgpack_check(data)
        try:
            value = msgpack.unpackb(data, ext_hook=self._extension, strict_map_key=False)
        except TypeError as error:  # a map key that Python cannot hash
            raise ValueError(str(error)) from None
        if b"\xff" in data and any(head in data for head in _TIMESTAMPS):
            return with_moments(value)
        return value

    def _extension(self, code: int, data: bytes) -> Any:
        if code == _REF:
            return self._node.ref(data.decode())
        raise ValueError(f"the extension type {code} of MessagePack is not known")


def _encode_text(value: Any) -> bytes:
    if not isinstance(value, str):
        raise TypeError(f"{value!r} is not text")
    return value.encode()


def _encode_bytes(value: Any) -> bytes:
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"{value!r} is not bytes")
    return bytes(value)


def _decoded(decode: Callable[[bytes, type | None], Any], data: bytes, cls: type | None) -> Any:
    """Decodes a payload with a codec of the program. Any exception means that the payload is malformed."""
    try:
        return decode(data, cls)
    except Exception as error:
        raise ValueError(f"{type(error).__name__}: {error}") from error


def _plain(value: Any) -> Any:
    """Encodes values without a form in MessagePack: refs, dataclasses inside messages, enums, sets, times."""
    if hasattr(value, "__dataclass_fields__"):
        return fields_of(value)
    if isinstance(value, ActorRef):
        return msgpack.ExtType(_REF, value.path.encode())
    if isinstance(value, (set, frozenset, deque)):
        return list(value)
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, int):
        raise ValueError(f"{value} cannot be part of a message: integers have 64 bits, from -2**63 to 2**64 - 1")
    known = plain(value)
    return fields_of(value) if known is NotImplemented else known


def _located(pack: Callable[[Any], bytes], value: Any, error: Exception) -> Exception:
    """Returns the error of a value that cannot be encoded, with the place of its first invalid part."""
    place = ""
    for _ in range(_MOST_DEPTH):
        parts = value if isinstance(value, dict) else dict(enumerate(value)) if isinstance(value, (list, tuple)) else {}
        if dataclasses.is_dataclass(value):
            parts = fields_of(value)
        for key, part in parts.items():
            try:
                pack(part)
            except (TypeError, ValueError, OverflowError) as inner:
                place += f".{key}" if isinstance(key, str) else f"[{key!r}]"
                value, error = part, inner
                break
        else:
            break
    else:
        return ValueError(f"nested deeper than {_MOST_DEPTH}")
    kind = TypeError if isinstance(error, TypeError) else ValueError
    return kind(f"{place.removeprefix('.')}: {error}" if place else str(error))
