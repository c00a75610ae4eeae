"""A node meets peers of other releases. If their protocols differ, its log and its errors name both releases."""

import contextlib
import pathlib
import re
import socket
import struct
import threading

import msgpack
from peer import HELLO, REJECT, WELCOME, Connection, Peer, frame
from world import World, main

HEADER = pathlib.Path(__file__).resolve().parents[2] / "capi/include/motet/version.h"
RELEASE = re.search(r'#define MOTET_VERSION_STRING "(.*)"', HEADER.read_text())[1]
OTHER_PROTOCOL = 200


class Versions(World):
    def reply_to(self, node, **fields):
        with Peer(node.address) as peer:
            peer.say_hello(**fields)
            reply = peer.connection.receive()
        return reply[5], msgpack.unpackb(reply[40:])

    def test_refuses_another_protocol_and_names_both_releases(self):
        node = self.start("node", **{"log.level": "warning"})
        kind, reject = self.reply_to(node, version=OTHER_PROTOCOL, **{"motet-version": "7.8.9"})
        self.assertEqual((kind, reject["code"]), (REJECT, 2))
        self.assertIn(
            f"Motet 7.8.9 (protocol {OTHER_PROTOCOL}), but {node.address} runs Motet {RELEASE} ", reject["reason"]
        )
        self.wait_for(lambda: reject["reason"] in node.log(), node.log)

    def test_does_not_repeat_a_release_that_is_not_valid(self):
        node = self.start("node")
        for release in ("7.8.9\nanother line", "7.8.9" * 100, 789):
            kind, reject = self.reply_to(node, version=OTHER_PROTOCOL, **{"motet-version": release})
            self.assertEqual((kind, reject["code"]), (REJECT, 2))
            self.assertNotIn("7.8.9", reject["reason"])

    def test_accepts_other_releases_with_its_protocol(self):
        for number, fields in enumerate(({}, {"motet-version": "7.8.9"})):
            kind, welcome = self.reply_to(self.start(f"node-{number}"), **fields)
            self.assertEqual((kind, welcome["version"]), (WELCOME, 1))

    def test_an_ask_fails_with_the_reason_of_a_peer_that_refuses(self):
        node = self.start("node", **{"log.level": "warning"})
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        address = f"motet.tcp://motet@127.0.0.1:{server.getsockname()[1]}"
        hellos = []

        def refuse():
            with contextlib.suppress(OSError), server.accept()[0] as accepted:
                link = Connection.of(accepted)
                while got := link.receive():
                    if got[5] == HELLO:
                        hellos.append(hello := msgpack.unpackb(got[40:]))
                        reason = f"Motet {hello['motet-version']} meets Motet 7.8.9"
                        reject = msgpack.packb({"address": address, "called": address, "code": 2, "reason": reason})
                        sender = struct.unpack_from("<Q", got, 8)[0]
                        link.send(frame(REJECT, got[6], 1, sender, reject, version=OTHER_PROTOCOL))

        threading.Thread(target=refuse, daemon=True).start()
        expected = f"Motet {RELEASE} meets Motet 7.8.9"
        self.assertIn(expected, node.ask(f"{address}/user/echo"))
        self.wait_for(lambda: expected in node.log(), node.log)
        # Motet 0.1.0 replies only to a HELLO with these keys.
        self.assertLessEqual({"address", "to", "oldest-version", "version", "cookie"}, set(hellos[0]))
        self.assertEqual(hellos[0]["oldest-version"], hellos[0]["version"])


if __name__ == "__main__":
    main()
