"""A peer for docs/wire-protocol.md that does not use the engine. So it can send frames that no node would send.

Connection is ZMTP 3.0 (RFC 23) over a plain socket, CurveConnection the same with encryption. Peer uses one of them.
"""

import ctypes
import random
import socket
import struct

import msgpack

HELLO, WELCOME, REJECT, RECORDS, ACK = range(1, 6)
CONTROL, ORDINARY, LARGE = range(3)
PATIENCE = 20


class Refused(ConnectionError):
    """The node has closed the connection, or does not answer on it."""


class Connection:
    """A DEALER without encryption. source: its own address. patience: the timeout of an answer in seconds."""

    def __init__(self, host, port, source=None, patience=PATIENCE):
        self.greet(socket.create_connection((host, port), patience, source and (source, 0)))
        self.read(self.read(2)[1])  # its READY, before which a node accepts no frame

    @classmethod
    def of(cls, accepted):
        """Returns the end of a connection that a node has opened."""
        connection = cls.__new__(cls)
        accepted.settimeout(PATIENCE)
        connection.greet(accepted)
        return connection

    def greet(self, connected):
        self.socket = connected
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(20, b"\0") + bytes(32))
        self.read(64)
        self.write(4, b"\x05READY\x0bSocket-Type" + struct.pack(">I", 6) + b"DEALER")

    def close(self):
        self.socket.close()

    def read(self, size):
        data = b""
        while len(data) < size:
            try:
                some = self.socket.recv(size - len(data))
            except OSError as error:
                raise Refused(str(error)) from error
            if not some:
                raise Refused("the node has closed the connection")
            data += some
        return data

    def write(self, flags, body):
        """flags: 1: another part of this message follows. 4: a command."""
        size = bytes([flags, len(body)]) if len(body) < 256 else struct.pack(">BQ", flags | 2, len(body))
        try:
            self.socket.sendall(size + body)
        except OSError as error:
            raise Refused(str(error)) from error

    def send(self, frame):
        self.write(0, frame)

    def receive(self):
        while True:
            flags = self.read(1)[0]
            body = self.read(struct.unpack(">Q", self.read(8))[0] if flags & 2 else self.read(1)[0])
            if not flags & 4:
                return body
            if body.startswith(b"\x04PING"):
                self.write(4, b"\x04PONG" + body[7:])


class CurveConnection:
    """A DEALER with encryption. keys: its public and secret key, and the public key of the node."""

    ZMQ = ctypes.CDLL("libzmq.so.5")
    ZMQ.zmq_ctx_new.restype = ZMQ.zmq_socket.restype = ctypes.c_void_p
    CONTEXT = ctypes.c_void_p(ZMQ.zmq_ctx_new())

    def __init__(self, host, port, keys):
        self.socket = ctypes.c_void_p(self.ZMQ.zmq_socket(self.CONTEXT, 5))
        for option, key in zip((48, 49, 50), keys, strict=True):  # CURVE_PUBLICKEY, CURVE_SECRETKEY, CURVE_SERVERKEY
            self.ZMQ.zmq_setsockopt(self.socket, option, key, ctypes.c_size_t(len(key)))
        for option, value in ((17, 0), (27, 2000), (28, 2000)):  # LINGER, RCVTIMEO, SNDTIMEO
            self.ZMQ.zmq_setsockopt(self.socket, option, ctypes.byref(ctypes.c_int(value)), ctypes.c_size_t(4))
        self.ZMQ.zmq_connect(self.socket, f"tcp://{host}:{port}".encode())

    def close(self):
        self.ZMQ.zmq_close(self.socket)

    def send(self, frame):
        if self.ZMQ.zmq_send(self.socket, frame, ctypes.c_size_t(len(frame)), 0) < 0:
            raise Refused("the node takes nothing")

    def receive(self):
        buffer = ctypes.create_string_buffer(1 << 16)
        size = self.ZMQ.zmq_recv(self.socket, buffer, ctypes.c_size_t(len(buffer)), 0)
        if size < 0:
            raise Refused("the node does not answer")
        return buffer.raw[:size]


def frame(kind, lane, sender, receiver, body, sequence=0, epoch=0, flags=0, version=1):
    header = struct.pack(
        "<4sBBBBQQQII", b"MOTT", version, kind, lane, flags, sender, receiver, sequence, epoch, len(body)
    )
    return header + body


def record(kind, body=b""):
    return struct.pack("<BI", kind, len(body)) + body


def text(value):
    value = value.encode() if isinstance(value, str) else value
    return struct.pack("<H", len(value)) + value


def envelope_body(target, type_name, payload=b"\xc0", sender=None, sections=b""):
    """Returns an envelope with full names. A target or sender that is a number stands for an ask."""
    flags, names = 0x08 | (0x10 if sections else 0), b""
    for name, as_path, as_ask in [(target, 0x01, 0x40), *([(sender, 0x06, 0x82)] if sender else [])]:
        flags |= as_ask if isinstance(name, int) else as_path
        names += struct.pack("<Q", name) if isinstance(name, int) else text(name)
    return bytes([flags]) + names + text(type_name) + (text(sections) if sections else b"") + payload


def envelope(*arguments, **options):
    return record(0x84, envelope_body(*arguments, **options))


def section(number, content):
    return bytes([number]) + text(content)


def system_message(sequence, kind, watchee, watcher, content=b"", flags=0, after=0):
    body = struct.pack("<QBBQQ26x", sequence, kind, flags, after, after)
    return record(0x85, body + text(watchee) + text(watcher) + content)


def is_about_a_message(answer):
    """Whether it is a REJECT that tells a client of its rights, and not the answer to a HELLO."""
    return answer[5] == REJECT and msgpack.unpackb(answer[40:])["code"] == 8


class Peer:
    """node: the address of a node. own: the claimed address of this peer. options: passed to the Connection."""

    def __init__(self, node, own="motet.tcp://motet@127.0.0.1:9", keys=None, **options):
        self.node, self.own = node, own
        self.uid, self.receiver = random.getrandbits(62) | 1, 0
        self.sequences = [0, 0, 0]
        host, port = node.rsplit("@", 1)[1].rsplit(":", 1)
        self.connection = CurveConnection(host, int(port), keys) if keys else Connection(host, int(port), **options)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.connection.close()

    def say_hello(self, lane=ORDINARY, **fields):
        hello = {"address": self.own, "to": self.node, "oldest-version": 1, "version": 1, "cookie": "", **fields}
        self.connection.send(frame(HELLO, lane, self.uid, 0, msgpack.packb(hello)))

    def hello(self, lane=ORDINARY, **fields):
        """Returns the kind of the answer. A second HELLO on a connection waits until the node has read all earlier
        frames."""
        self.say_hello(lane, **fields)
        while (answer := self.connection.receive())[5] not in (WELCOME, REJECT) or is_about_a_message(answer):
            pass
        self.receiver = struct.unpack_from("<Q", answer, 8)[0]
        return answer[5]

    def send(self, records, lane=ORDINARY, epoch=1):
        self.sequences[lane] += 1
        self.connection.send(frame(RECORDS, lane, self.uid, self.receiver, records, self.sequences[lane], epoch))
