"""A valid record of each kind, with its lane and the rights that it requires."""

import struct

import msgpack
from peer import CONTROL, LARGE, ORDINARY, envelope, envelope_body, record, system_message

CLIENT, MEMBER, SELF = range(3)  # rights; each includes the previous ones. Only the node itself has SELF
ECHO = "/user/echo"
NOBODY = "/user/nobody"

ORDER = envelope(NOBODY, "hostile.Order")
LARGE_ORDER = struct.pack("<IIQ", 1, 3, 0) + envelope_body(NOBODY, "hostile.Order", b"\xa2")
RECORDS = {
    "heartbeat": (CLIENT, CONTROL, record(0x01, bytes(8))),
    "heartbeat_ack": (CLIENT, CONTROL, record(0x02, bytes(8))),
    "ack": (CLIENT, CONTROL, record(0x03, bytes(8))),
    "reset_tables": (CLIENT, CONTROL, record(0x04, struct.pack("<BI", ORDINARY, 1))),
    "shutdown_notice": (CLIENT, CONTROL, record(0x05, bytes(16) + b"done")),
    "hold": (CLIENT, CONTROL, record(0x06, struct.pack("<I", 1000) + b"/user/a")),
    "full": (CLIENT, CONTROL, record(0x0C, struct.pack("<I", 1000) + b"/user/a")),
    "call": (CLIENT, CONTROL, record(0x07, struct.pack("<BQQQ", 1, 7, 0, 0))),
    "offer": (CLIENT, LARGE, record(0x08, struct.pack("<IIQII", 1, 3, 1, 64, 1 << 18))),
    "offer_reply": (CLIENT, CONTROL, record(0x09, struct.pack("<IB", 1, 1))),
    "place": (CLIENT, CONTROL, record(0x0A, struct.pack("<Q", 7) + b"/user/a")),
    "trail": (CLIENT, CONTROL, record(0x0B, struct.pack("<QQB", 7, 1, 7) + b"/user/a")),
    "define_type": (CLIENT, ORDINARY, record(0x81, bytes(4) + b"hostile.Order")),
    "define_target": (CLIENT, ORDINARY, record(0x82, bytes(4) + NOBODY.encode())),
    "define_sender": (CLIENT, ORDINARY, record(0x83, bytes(4) + b"/user/a")),
    "envelope": (CLIENT, ORDINARY, ORDER),
    "resend": (CLIENT, ORDINARY, ORDER + record(0x88, b"\xc0")),
    "large": (CLIENT, LARGE, record(0x86, LARGE_ORDER)),
    "piece": (CLIENT, LARGE, record(0x86, LARGE_ORDER) + record(0x87, struct.pack("<I", 1) + b"ab")),
}
# Any peer may let this node watch its actors or create some. So any peer may report about them.
SYSTEM = {
    "watch": (MEMBER, CONTROL, system_message(1, 1, ECHO, "/user/a#1")),
    "unwatch": (MEMBER, CONTROL, system_message(1, 2, ECHO, "/user/a#1")),
    "terminated": (CLIENT, CONTROL, system_message(1, 3, "/user/a#1", ECHO)),
    "create": (
        MEMBER,
        CONTROL,
        system_message(
            1, 4, "/user/$remote/a", "/user/a#1", msgpack.packb({"type": "hostile.Worker", "arguments": b""})
        ),
    ),
    "order": (CLIENT, CONTROL, system_message(1, 5, "/user/$remote/a", "/user/a#1", msgpack.packb({"order": "stop"}))),
    "report": (CLIENT, CONTROL, system_message(1, 6, "/user/$remote/a", ECHO, msgpack.packb({"report": "created"}))),
}
