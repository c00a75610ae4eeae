"""A client that sends invalid, forged or huge schemas: contracts_test.py BUILD"""

import hashlib
import json
import socket
import struct

import msgpack
import world
from peer import WELCOME, Peer, envelope
from samples import ECHO
from world import UNTRUSTED, Asker

CONTRACTS = "/system/contracts"


def schema(name, described):
    return json.dumps({"name": name, "type": described}).encode()


def message(name, **fields):
    payload = msgpack.packb(fields, use_bin_type=True, unicode_errors="surrogateescape")
    return envelope(CONTRACTS, f"motet.contract.{name}", payload, sender=CONTRACTS)


def summary(uid, lines, count=None):
    digest = hashlib.sha256(b"".join(sorted({hashlib.sha256(line).digest() for line in lines}))).digest()[:16]
    return message("Summary", uid=uid, summary=struct.pack(">BH", 0, len(lines) if count is None else count) + digest)


def page(uid, first, line):
    return message("Page", uid=uid, first=first, lines=line.decode(errors="surrogateescape") + "\n")


class Contracts(world.World):
    def setUp(self):
        super().setUp()
        settings = {"remote.handshake-timeout": "10m", "remote.large-message-size": "128KiB"}
        self.node = self.start("node", schema=schema("t.T", "text").decode(), **UNTRUSTED, **settings)
        self.other = self.start("other")
        server = self.enterContext(
            socket.create_server(("127.0.0.1", 0))
        )  # it takes the calls of the node, and stays silent
        self.peer = self.enterContext(Peer(self.node.address, f"motet.tcp://motet@127.0.0.1:{server.getsockname()[1]}"))
        self.assertEqual(self.peer.hello(), WELCOME)
        self.uid = 0

    def offer(self, lines, expected, sent=None):
        """Announces schemas as a new instance, sends them, and waits for a text in the log."""
        before = self.node.log().count(expected)
        self.uid += 1
        self.peer.send(summary(self.uid, lines))
        for first, line in enumerate(sent or lines):
            self.peer.send(page(self.uid, first, line))
        self.wait_for(lambda: self.node.log().count(expected) > before, self.node.log)

    def test_bad_schemas_are_named_and_harm_no_other_peer(self):
        wrong = schema("t.T", "i8")
        with Asker(self.other, self.node.address + ECHO) as asker:
            self.offer([wrong], "a message type is incompatible: t.T")
            self.offer([schema("t.T", "i16")], "do not have the digest", sent=[wrong])
            self.offer([b"[" * 60000], "nested too deeply")
            self.offer([b'{"name": "\xff"}'], "it is not JSON")
            self.offer([schema("t.T", {"enum": ["a\nforged line"]})], "a printable name")
            self.offer([b" " * 65000 + b"%d" % number for number in range(140)], "more than 8388608 bytes")
            self.offer(
                [schema(f"t.T{number}", {"tuple": ["i8"] * 10000}) for number in range(60)],
                "nodes that are not members",
            )
            self.offer([wrong], "a message type is incompatible: t.T")
            self.wait_for(lambda: asker.answers, self.other.log)
        self.assertEqual(set(asker.answers), {"answered"})
        self.assertNotIn("\nforged line", self.node.log())
        self.assertEqual(self.node.close(), 0)

    def test_operator_gets_only_the_types_of_the_node(self):
        self.offer([schema("t.T", "i8"), schema("t.Other", "i8")], "a message type is incompatible: t.T")
        self.assertRegex(self.node.control("types"), r"\At\.T\t[0-9a-f]{16}\t-\ttext\n\Z")
        self.assertEqual(json.loads(self.node.control("json types")), {"types": [{"name": "t.T", "type": "text"}]})

    def test_malformed_messages_do_not_disturb_a_download(self):
        lines = [schema("t.T", "i8")]
        self.peer.send(
            b"".join(
                [
                    summary(1, lines),
                    summary(1, [b"x"], count=4097),
                    message("Summary", uid=1, summary=b"x"),
                    message("Request", first=-1, count=1),
                    message("Request", first=2**64 - 1, count=2**64 - 1),
                    message("Page", uid=1, first=0, lines="x\nno end"),
                    page(1, 0, b"x" * 65537),
                    page(1, 1, b"early"),
                    page(7, 0, b"unasked"),
                    page(1, 0, lines[0]),
                ]
            )
        )
        self.wait_for(lambda: "a message type is incompatible: t.T" in self.node.log(), self.node.log)
        self.assertNotIn("not compared", self.node.log())
        self.assertEqual(self.node.close(), 0)


if __name__ == "__main__":
    world.main()
