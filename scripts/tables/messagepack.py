"""Encodes the values of test vectors as MessagePack, in the shortest form."""

import struct


def _head(size, small, limit, wide):
    """The first bytes of a text, list or map: one byte for few items, else a format and the size."""
    return bytes([small | size]) if size < limit else bytes([wide]) + struct.pack(">H", size)


def _integer(value):
    if -32 <= value < 128:
        return struct.pack("b", value)
    formats = (
        [(0xCC, "B"), (0xCD, "H"), (0xCE, "I"), (0xCF, "Q")]
        if value > 0
        else [(0xD0, "b"), (0xD1, "h"), (0xD2, "i"), (0xD3, "q")]
    )
    for first, size in formats:
        try:
            return bytes([first]) + struct.pack(f">{size}", value)
        except struct.error:
            continue
    raise ValueError(f"{value} has more than 64 bits")


def pack(value):
    if value is None or isinstance(value, bool):
        return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[value]
    if isinstance(value, int):
        return _integer(value)
    if isinstance(value, bytes):
        return b"\xc4" + bytes([len(value)]) + value
    if isinstance(value, str):
        text = value.encode()
        return (_head(len(text), 0xA0, 32, 0xDA) if len(text) < 32 else b"\xd9" + bytes([len(text)])) + text
    if isinstance(value, dict):
        return _head(len(value), 0x80, 16, 0xDE) + b"".join(pack(key) + pack(item) for key, item in value.items())
    return _head(len(value), 0x90, 16, 0xDC) + b"".join(map(pack, value))
