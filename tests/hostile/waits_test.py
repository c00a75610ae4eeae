"""The records "place" and "trail", which explain timeouts and find cycles of asks: waits_test.py BUILD"""

import contextlib
import re
import select
import socket
import struct
import threading
import time

import msgpack
import world
from peer import CONTROL, HELLO, RECORDS, WELCOME, Connection, Peer, envelope, frame, record, section
from world import PATIENCE

HEARTBEAT, HEARTBEAT_ACK, PLACE, TRAIL = 0x01, 0x02, 0x0A, 0x0B
RELAY = "/user/relay"
OWN_ASK = 77


def place(ask, text=b""):
    return record(PLACE, struct.pack("<Q", ask) + text)


def trail(ask, origin, *names):
    return record(TRAIL, struct.pack("<QQ", ask, origin) + b"".join(bytes([len(name)]) + name for name in names))


class Listener(Peer):
    """A peer that also accepts the connections of the node, and keeps the records that it gets, as (kind, body)."""

    def __init__(self, node):
        self.server = socket.create_server(("127.0.0.1", 0))
        super().__init__(node, f"motet.tcp://motet@127.0.0.1:{self.server.getsockname()[1]}")
        self.records = []
        threading.Thread(target=self.accept, daemon=True).start()
        assert self.hello(CONTROL) == self.hello() == WELCOME

    def __exit__(self, *_):
        self.server.close()
        super().__exit__()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.read, args=[self.server.accept()[0]], daemon=True).start()

    def read(self, accepted):
        with contextlib.suppress(OSError), accepted:
            link = Connection.of(accepted)
            while got := link.receive():
                if got[5] == HELLO:
                    welcome = msgpack.packb({"address": self.own, "called": self.own, "version": 1})
                    link.send(frame(WELCOME, got[6], self.uid, struct.unpack_from("<Q", got, 8)[0], welcome))
                rest = got[40:] if got[5] == RECORDS else b""
                while rest:
                    kind, size = struct.unpack_from("<BI", rest)
                    self.records.append((kind, rest[5 : 5 + size]))
                    rest = rest[5 + size :]

    def bodies(self, wanted):
        return [body for kind, body in self.records if kind == wanted]

    def reports(self):
        return [body[8:].decode() for body in self.bodies(PLACE) if body[8:]]

    def last_ask(self):
        """Returns the number of the last ask that the node has sent; 0 if there is none."""
        asks = [body for body in self.bodies(0x84) if body[0] & 0x80]
        return struct.unpack_from("<Q", asks[-1], 5)[0] if asks else 0

    def number_after(self, pattern):
        """Returns the incarnation in the last path that fits; 0 if there is none."""
        found = re.findall(pattern + rb"#(\d+)", b"\0".join(body for _, body in self.records))
        return int(found[-1]) if found else 0


class Waits(world.World):
    def malformed(self, node):
        return sum(value for name, value in node.counters().items() if re.search("refused.*malformed", name))

    def test_bad_records_are_malformed(self):
        node = self.start("node")
        bad = [
            record(PLACE, bytes(7)),
            place(1, b"x" * 2049),
            place(1, b"a\nforged line"),
            place(1, b"\xff"),
            record(TRAIL, bytes(15)),
            trail(1, 1),
            trail(1, 1, b""),
            trail(1, 1, b"\x1b[2J"),
            trail(1, 1, *[b"a"] * 33),
            record(TRAIL, bytes(16) + b"\x05abc"),
        ]
        good = [place(1), place(1, "ä".encode() * 1024), trail(1, 1, *[b"a" * 255] * 32)]
        with Peer(node.address) as peer:
            self.assertEqual(peer.hello(), WELCOME)
            for records in bad + good:
                before = self.malformed(node)
                peer.send(records)
                self.assertEqual(peer.hello(), WELCOME)
                self.assertEqual(self.malformed(node) - before, records in bad, records)
        self.assertEqual(node.close(), 0)

    def stage_cycle(self, settings, is_done):
        """The relay handles an ask of a peer, and awaits an ask to that peer. The peer and a stranger send all that
        they can. Returns the node and the peer."""
        node = self.start("node", **settings)
        peer, stranger = self.enterContext(Listener(node.address)), self.enterContext(Listener(node.address))
        terms = section(0x05, struct.pack("<Q", 10**12))
        deadline, error = time.monotonic() + PATIENCE, ""
        while not (
            error.endswith("its message is at the peer") and is_done(node, peer)
        ):  # a slow machine can miss a step
            self.assertLess(time.monotonic(), deadline, (error, peer.records, node.log()))
            peer.send(envelope(RELAY, "hostile.Question", f"{peer.own}/user/a".encode(), OWN_ASK, terms))
            while not select.select([node.process.stdout], [], [], 0.02)[0]:
                ask, origin = peer.last_ask(), peer.number_after(RELAY.encode())
                for sender, name in ((peer, b"the peer"), (stranger, b"the stranger")):
                    sender.send(place(OWN_ASK) + place(ask, name) + trail(OWN_ASK, origin, name))
            error = node.process.stdout.readline().strip()
            self.assertNotIn("stranger", error)
        self.assertEqual(stranger.bodies(PLACE) + stranger.bodies(TRAIL), [])
        self.assertNotIn("stranger", node.log())
        return node, peer

    def test_a_member_gets_details_and_trails_of_its_own_asks(self):
        def is_done(node, peer):
            return (
                any(body.endswith((node.address + RELAY).encode()) for body in peer.bodies(TRAIL))
                and any("which has handled hostile.Question for" in text for text in peer.reports())
                and any("a cycle of asks: the peer waits for itself" in text for text in peer.reports())
            )

        node, peer = self.stage_cycle({}, is_done)
        before = len(peer.reports())
        began = time.monotonic()
        peer.send(place(OWN_ASK) * 20000 + record(HEARTBEAT, bytes(8)))
        self.wait_for(lambda: peer.bodies(HEARTBEAT_ACK), node.log)
        self.assertLessEqual(len(peer.reports()) - before, 2000 * (time.monotonic() - began + 2))

    def test_a_client_learns_only_the_place_of_its_own_ask(self):
        def is_done(_, peer):  # one question comes before each timeout, and the others stand for trails
            return peer.reports() and any(
                peer.bodies(PLACE).count(body) > 1 for body in peer.bodies(PLACE) if not body[8:]
            )

        node, peer = self.stage_cycle({"remote.untrusted-mode": "on", "remote.trusted-selection-paths": RELAY}, is_done)
        self.assertEqual(set(peer.reports()), {node.address + RELAY})
        self.assertEqual(peer.bodies(TRAIL), [])
        self.assertNotIn("cycle", node.log())


if __name__ == "__main__":
    world.main()
