"""A peer that takes the steps to the Unix socket of a node by hand, and wrong ones: unix_test.py BUILD"""

import contextlib
import ctypes
import fcntl
import os
import random
import socket
import struct
import unittest

import msgpack
import world
from peer import (
    ACK,
    HELLO,
    LARGE,
    ORDINARY,
    PATIENCE,
    RECORDS,
    REJECT,
    WELCOME,
    Connection,
    Peer,
    Refused,
    envelope_body,
    frame,
    record,
)
from samples import ECHO

REQUEST, OFFER, MOVED = range(1, 4)


def notice(kind, uid=0, ticket=0):
    return struct.pack("<4sBQQ", b"MOTU", kind, uid, ticket)


def name_of(uid):
    return f"\0motet-{uid:016x}"


def sized(data):
    return struct.pack("<I", len(data)) + data


def empty_frame(peer, sequence):
    return frame(RECORDS, ORDINARY, peer.uid, peer.receiver, b"", sequence, 1)


SECRET, ELEMENTS = 77, 1 << 18
# Portable builds of Python lack these names of Linux, and os.memfd_create().
MFD_ALLOW_SEALING, F_ADD_SEALS = 2, 1033
F_SEAL_SHRINK, F_SEAL_GROW, F_SEAL_FUTURE_WRITE = 0x2, 0x4, 0x10
SEALS = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE


def array_payload(dtype="u8", tag="motet.Array"):
    return msgpack.packb({"$type": tag, "dtype": dtype, "shape": [ELEMENTS], "data": bytes(ELEMENTS)})


def is_closed(connection):
    """Waits for the next byte, or the end of the connection."""
    try:
        return connection.recv(1) == b""
    except ConnectionResetError:
        return True


class UnixSocket(world.World):
    def ticket_of(self, peer):
        self.assertEqual(peer.hello(), WELCOME)
        peer.connection.send(notice(REQUEST))
        magic, kind, uid, ticket = struct.unpack("<4sBQQ", peer.connection.receive())
        self.assertEqual((magic, kind, uid), (b"MOTU", OFFER, peer.receiver))
        return ticket

    def connect(self, peer, ticket=None):
        connection = self.enterContext(socket.socket(socket.AF_UNIX))
        connection.settimeout(PATIENCE)
        connection.connect(name_of(peer.receiver))
        if ticket is not None:
            with contextlib.suppress(BrokenPipeError):  # the node has already closed it
                connection.sendall(struct.pack("<Q", ticket))
        return connection

    def admitted(self, peer):
        connection = self.connect(peer, self.ticket_of(peer))
        self.assertEqual(connection.recv(1), b"\x01")
        return connection

    def moved(self, peer):
        connection = self.admitted(peer)
        peer.connection.send(notice(MOVED))
        return connection

    def peer_of(self, node, **options):
        return self.enterContext(Peer(node.address, **options))

    def expect_end(self, peer):
        with self.assertRaisesRegex(Refused, "closed|reset"):
            peer.connection.receive()

    def offer_payload(
        self,
        peer,
        payload=None,
        name="motet-segment",
        seals=SEALS,
        cut=0,
        type_name="hostile.Order",
        **wrong,
    ):
        """Offers a payload as the next large message, and returns the file. wrong: other fields of the offer."""
        payload = array_payload() if payload is None else payload
        file = ctypes.CDLL(None).memfd_create(name.encode(), MFD_ALLOW_SEALING)
        self.addCleanup(os.close, file)
        os.write(file, payload[: len(payload) - cut] + struct.pack("<Q", SECRET))
        fcntl.fcntl(file, F_ADD_SEALS, seals)
        number = peer.sequences[LARGE] + 1
        fields = {
            "number": number,
            "file": file,
            "secret": SECRET,
            "offset": len(payload) - ELEMENTS,
            "size": ELEMENTS,
        } | wrong
        large = record(0x86, struct.pack("<IIQ", number, len(payload), 0) + envelope_body(ECHO, type_name, b""))
        rest = [record(0x87, struct.pack("<I", number) + payload[at : at + 200_000]) for at in (0, 200_000)]
        peer.send(large + record(0x08, struct.pack("<IIQII", *fields.values())) + rest[0], LARGE)
        peer.send(rest[1], LARGE)
        self.assertEqual(peer.hello(LARGE), WELCOME)
        return file

    def test_only_a_valid_offer_of_a_local_peer_is_taken(self):
        # The node connects back to its peer. If that fails, it drops a message of which it has only some pieces.
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.start("node", **{"remote.handshake-timeout": "1h"})
        peer = self.peer_of(node, own=f"motet.tcp://motet@127.0.0.1:{silent.getsockname()[1]}")
        self.assertEqual(peer.hello(LARGE), WELCOME)
        pipe = os.pipe()
        for end in pipe:
            self.addCleanup(os.close, end)
        self.offer_payload(peer)  # without the Unix socket
        self.admitted(peer)
        self.assertEqual(peer.hello(LARGE), WELCOME)
        wrong = [
            {"seals": SEALS & ~F_SEAL_SHRINK},
            {"cut": 4096},
            {"name": "other"},
            {"secret": SECRET + 1},
            {"file": pipe[0]},
            {"file": 2**32 - 1},
            {"number": 1000},
            {"offset": 0},
            {"offset": 2**32 - 1},
            {"size": ELEMENTS + 1},
            {"size": ELEMENTS // 2},
            {"payload": array_payload(tag="motet.Other")},
            {"payload": array_payload(dtype="bool")},
            {"type_name": "hostile.Order+json"},
        ]
        for count, fault in enumerate(wrong, 2):
            with self.subTest(fault=list(fault)):
                self.offer_payload(peer, **fault)
                counters = node.counters()
                self.assertNotIn("motet_remote_messages_shared_total", counters)
                self.assertEqual(counters["motet_remote_messages_received_total"], count, "its pieces have arrived")
        file = self.offer_payload(peer)
        counters = node.counters()
        self.assertEqual(
            (counters["motet_remote_messages_shared_total"], counters["motet_remote_messages_received_total"]),
            (1, count + 1),
        )
        self.assertRaises(PermissionError, os.ftruncate, file, 0)
        self.assertEqual(node.close(), 0)

    def test_frames_on_the_socket_wait_for_those_on_zeromq(self):
        peer = self.peer_of(self.start("node"))
        self.admitted(peer).sendall(sized(empty_frame(peer, 2)))
        self.assertEqual(peer.hello(), WELCOME)  # the node had a turn in which it could have read the frame
        peer.connection.send(empty_frame(peer, 1))
        peer.connection.send(notice(MOVED))
        acknowledged = 0
        while acknowledged < 2:
            answer = peer.connection.receive()
            self.assertEqual(answer[5], ACK)
            acknowledged = struct.unpack_from("<Q", answer, 24)[0]

    def test_only_an_accepted_hello_gets_a_ticket(self):
        peer = self.peer_of(self.start("node", **{"remote.cookie": "secret"}))
        for _ in range(3):
            peer.connection.send(notice(REQUEST))
            peer.say_hello()
            answer = peer.connection.receive()
            self.assertEqual((answer[:4], answer[5]), (b"MOTT", REJECT))

    def test_a_ticket_admits_one_connection(self):
        peer = self.peer_of(self.start("node"))
        ticket = self.ticket_of(peer)
        for wrong in (0, ticket ^ 1):
            self.assertTrue(is_closed(self.connect(peer, wrong)))
        self.assertEqual(self.connect(peer, ticket).recv(1), b"\x01")
        self.assertTrue(is_closed(self.connect(peer, ticket)))

    @unittest.skipUnless(os.geteuid() == 0, "needs root, to become another user")
    def test_another_user_is_refused_despite_a_ticket(self):
        peer = self.peer_of(self.start("node"))
        ticket = self.ticket_of(peer)
        os.seteuid(12345)
        try:
            connection = self.connect(peer, ticket)
        finally:
            os.seteuid(0)
        self.assertTrue(is_closed(connection))

    def test_the_socket_has_the_key_of_its_connection(self):
        settings = self.make_keys("node=127.0.0.1", "member=127.0.0.3", "other=127.0.0.4")
        node = self.start("node", **settings["node"])
        peer = self.peer_of(node, own="motet.tcp://motet@127.0.0.3:9", keys=self.read_keys("member", "node"))
        connection = self.moved(peer)
        for own, uid, expected in (
            (peer.own, peer.uid, WELCOME),
            ("motet.tcp://motet@127.0.0.4:9", peer.uid + 2, REJECT),
        ):
            hello = {"address": own, "to": node.address, "oldest-version": 1, "version": 1, "cookie": ""}
            connection.sendall(sized(frame(HELLO, ORDINARY, uid, 0, msgpack.packb(hello))))
            answer = peer.connection.receive()
            self.assertEqual(answer[5], expected)
        self.assertIn((self.folder / "member.key.pub").read_text().strip(), msgpack.unpackb(answer[40:])["reason"])

    def test_both_connections_end_together(self):
        node = self.start("node")
        peer = self.peer_of(node)
        connection = self.moved(peer)
        connection.sendall(struct.pack("<I", 1 << 30))
        self.assertTrue(is_closed(connection))
        self.expect_end(peer)

        peer = self.peer_of(node)
        self.moved(peer).close()
        self.expect_end(peer)

        peer = self.peer_of(node)
        self.ticket_of(peer)
        peer.connection.send(notice(MOVED))
        self.expect_end(peer)

        peer = self.peer_of(node)
        connection = self.moved(peer)
        self.assertEqual(peer.hello(), WELCOME)
        peer.connection.close()
        self.assertTrue(is_closed(connection))

    def test_silent_and_random_connections_take_little(self):
        node, other = self.start("node"), self.start("other")
        peer = self.peer_of(node)
        connection = self.moved(peer)
        with world.Asker(other, node.address + ECHO) as asker:
            silent = [self.connect(peer) for _ in range(200)]
            self.assertTrue(all(map(is_closed, silent[:-32])))
            for size in range(1000):
                connection.sendall(sized(b"MOTT" + random.Random(size).randbytes(size)))
            self.wait_for(lambda: "dropped what" in node.log() and asker.answers, node.log)
        self.assertEqual(set(asker.answers), {"answered"})
        self.assertEqual(node.close(), 0)

    def called_by(self, node):
        """Makes this test the listener. Returns its port, the connection of the node after its request, and its own
        uid."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(PATIENCE)
        own, uid = f"motet.tcp://motet@127.0.0.1:{server.getsockname()[1]}", int.from_bytes(os.urandom(7), "little")
        self.addCleanup(node.close)
        self.addCleanup(node.process.kill)  # it would wait for the answer
        node.process.stdin.write(own + ECHO + "\n")
        link = self.enterContext(contextlib.closing(Connection.of(server.accept()[0])))
        node_uid = struct.unpack_from("<Q", link.receive(), 8)[0]
        link.send(frame(WELCOME, ORDINARY, uid, node_uid, msgpack.packb({"address": own, "called": own, "version": 1})))
        self.assertEqual(link.receive(), notice(REQUEST))
        self.assertEqual(link.receive()[5], RECORDS)
        return server, link, uid

    def offer(self, link, uid):
        """Returns the Unix connection of the node, after its ticket."""
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(name_of(uid))
            listener.listen()
            listener.settimeout(PATIENCE)
            link.send(notice(OFFER, uid, 7))
            connection = self.enterContext(listener.accept()[0])
        connection.settimeout(PATIENCE)
        self.assertEqual(connection.recv(8), struct.pack("<Q", 7))
        return connection

    def test_frames_stay_on_zeromq_if_the_socket_fails(self):
        nodes = [self.start("missing"), self.start("refused")]
        (_, missing, uid), (_, refused, other_uid) = map(self.called_by, nodes)
        missing.send(notice(OFFER, uid, 7))
        self.offer(refused, other_uid).close()
        for node, link in zip(nodes, (missing, refused), strict=True):
            self.assertEqual(
                link.receive()[5], HELLO
            )  # it checks the connection, because its frame is not acknowledged
            self.assertNotIn("WARN", node.log().upper())

    def test_closed_connections_prove_no_end(self):
        node = self.start("node", **{"remote.reconnect-backoff": "1h"})
        server, link, uid = self.called_by(node)
        connection = self.offer(link, uid)
        connection.sendall(b"\x01")
        self.assertEqual(link.receive(), notice(MOVED))
        self.assertEqual(connection.recv(4 + 40)[4 + 5], HELLO)
        connection.close()
        link.close()

        # ZeroMQ connects again by itself, but the node may just then replace the link, whose HELLO has had no answer.
        def is_greeted():
            with contextlib.suppress(ConnectionError), server.accept()[0] as again:
                return Connection.of(again).receive()[5] == HELLO

        self.wait_for(is_greeted, node.log)
        self.assertNotIn("its process has ended", node.log())

    def test_the_kernel_proves_the_end_of_a_process(self):
        node, oldest = reversed(self.start_cluster({}, {"log.level": "info"}))
        for _ in range(10):  # the admission takes a few turns of each node
            self.assertEqual(node.ask(oldest.address + ECHO), "answered")
        oldest.process.kill()
        oldest.close()
        self.wait_for(lambda: node.members() == ["up"] and "its process has ended" in node.log(), node.log)


if __name__ == "__main__":
    world.main()
