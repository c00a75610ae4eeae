"""Payloads with large arrays, whose elements do not pass through the library msgpack (docs/values.md).

The packer writes a mark in place of the elements, and the unpacker reads one. Knows the bytes of an array in
MessagePack.
Must never know the types of messages.
"""

import os

from motet import _native

#: Random, so that no value of a program contains it. It never leaves the process.
MARK = os.urandom(16)
_ALIGNMENT = 64
_PAD, _DATA, _BIN_32, _EXTENSION_8 = b"\xa3pad\xc4", b"\xa4data", b"\xc6", b"\xc7"
_MARKED = _PAD + b"\0" + _DATA + b"\xc4\x10" + MARK
_HEAD = len(_BIN_32) + 4


class Elements:
    """The elements of a large array in a value that is being sent. It follows the key "data", after an empty "pad"."""

    __slots__ = ("data",)

    def __init__(self, data: bytes | memoryview) -> None:
        self.data = data

    def __repr__(self) -> str:  # written values are compared by it
        return repr(bytes(self.data))


def join(packed: bytes, arrays: list[bytes | memoryview]) -> bytes | memoryview:
    """Returns a payload with the elements of these arrays in place of the marks. Each pad aligns its elements."""
    first, *others = packed.split(_MARKED)
    parts: list[bytes | memoryview] = [first]
    size = len(first)
    for data, after in zip(arrays, others, strict=True):
        pad = -(size + len(_PAD) + 1 + len(_DATA) + _HEAD) % _ALIGNMENT
        head = b"".join((_PAD, bytes((pad,)), bytes(pad), _DATA, _BIN_32, min(len(data), 2**32 - 1).to_bytes(4, "big")))
        parts += head, data, after
        size += len(head) + len(data) + len(after)
    return _native.join_payload(parts) or b"".join(parts)  # the engine then says why it cannot send this


def split(payload: memoryview) -> tuple[bytes | memoryview, dict[bytes, bytes | memoryview]]:
    """Returns a payload with an extension in place of the elements of each large array, and those by its content."""
    parts: list[bytes | memoryview] = []
    arrays: dict[bytes, bytes | memoryview] = {}
    at = 0
    for offset, size in _native.large_arrays(payload):
        key, data = MARK + offset.to_bytes(4, "big"), payload[offset : offset + size]
        arrays[key] = data if offset % 8 == 0 else bytes(data)
        parts += payload[at : offset - _HEAD], _EXTENSION_8 + bytes((len(key), 0)) + key
        at = offset + size
    return (b"".join((*parts, payload[at:])) if arrays else payload), arrays
