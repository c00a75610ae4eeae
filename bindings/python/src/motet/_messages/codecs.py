"""Codecs: convert messages to payloads and back. The part after '+' in the name of a message type selects the codec."""

import re
from typing import Any, Protocol

from motet import _native

#: The codecs that every language has: MessagePack, JSON, text in UTF-8, and bytes.
BUILT_IN = frozenset({"msgpack", "json", "utf8", "raw"})

_NAME = re.compile(r"[a-z0-9._-]+")

_codecs: dict[str, Codec] = {}


class Codec(Protocol):
    """Converts messages to bytes and back. An exception explains why a message cannot be converted."""

    def encode(self, message: Any) -> bytes:
        """Returns the payload of a message: an object of a registered class, or the value of a motet.Message."""

    def decode(self, data: bytes, cls: type | None) -> Any:
        """Returns the message: an object of the registered class; or with None, the value for a motet.Message."""


def register_codec(name: str, codec: Codec) -> None:
    """Registers a codec for all message types whose names end with "+name", in all systems of this process."""
    if name in BUILT_IN or not _NAME.fullmatch(name):
        raise ValueError(
            f"codec {name!r}: a name of a-z, 0-9, '.', '-' and '_', and not {', '.join(sorted(BUILT_IN))}, is expected"
        )
    if _codecs.setdefault(name, codec) is not codec:
        raise ValueError(f"codec {name!r} is already {_codecs[name]!r}")


def codec_of(type_name: str) -> str:
    """The codec in the name of a type: "json" for "demo.Job+json", "msgpack" for "demo.Job"."""
    codec = _native.type_codec(type_name)
    if not _NAME.fullmatch(codec):
        raise ValueError(
            f"message type {type_name!r}: behind the '+' a codec's name of a-z, 0-9, '.', '-' and '_' is expected"
        )
    return codec


def registered(name: str) -> Codec:
    """The codec of the program with this name. Raises ValueError if there is none."""
    try:
        return _codecs[name]
    except KeyError:
        raise ValueError(f"codec {name!r} is not registered: motet.register_codec") from None
