"""Each field with its largest value and in its largest number, from one peer and from many addresses: limits_test.py
BUILD

Meanwhile another node asks. It must get all replies, unless the flooded actor itself is full. The memory and the log of
the node must stay small. The attacks run against low limits, and against the default ones.
"""

import concurrent.futures
import contextlib
import os
import resource
import socket
import struct

import world
from peer import (
    ACK,
    CONTROL,
    LARGE,
    ORDINARY,
    RECORDS,
    REJECT,
    WELCOME,
    Peer,
    Refused,
    envelope,
    envelope_body,
    frame,
    record,
    section,
    system_message,
    text,
)
from samples import ECHO, NOBODY

PEERS = 20  # number of addresses, if there are many
FRAME = 250_000
MAX_32, MAX_64 = (1 << 32) - 1, (1 << 64) - 1
NEVER = MAX_64 - 1
MAX_GROWTH = 50  # MB for one attack; twice as much for all, because the C library keeps part of what is free
MAX_LINES = 100
MAX_DEAD_LETTER_LINES = 200
FILES = 200  # that the node may open, in the tests of connections
REMEMBERED = 1024  # peers that have closed their connections
SPARED = "/user/target"  # no attack floods this actor
UNTRUSTED = {**world.UNTRUSTED, "remote.trusted-selection-paths": f"{ECHO},{NOBODY},{SPARED}"}

# These limits of the node are low, so that any memory beyond them is visible. The log does not report peers that come
# and go.
SETTINGS = {
    **UNTRUSTED,
    "log.level": "info",
    "remote.log-lifecycle-events": "off",
    "remote.handshake-timeout": "2s",
    "remote.max-message-size": "1MiB",
    "remote.large-queue-size": "2MiB",
    "remote.queue-size": "1MiB",
    "actor.mailbox-size": "2MiB",
}

# With the default limits, an attack may fill them only with as many bytes, or with requests for large replies.
DEFAULTS = {**UNTRUSTED, "memory": 2 << 30}
MAX_FILLED = 400  # MB
FILLING = {
    "large answers that are not taken",
    "large answers to small questions",
    "answers that are not taken",
    "payloads",
    "large: complete, but late",
}


def fill(records):
    """Returns frames that contain these records."""
    body, size = [], 0
    for one in records:
        if size + len(one) > FRAME:
            yield b"".join(body)
            body, size = [], 0
        body.append(one)
        size += len(one)
    yield b"".join(body)


def flood(lane, make, count):
    """Returns an attack that sends this many records. make: returns the record with a given number."""

    def attack(peer, share):
        peer.hello(lane)
        for body in fill(make(number) for number in range(count // share)):
            peer.send(body, lane)
        peer.hello(lane)

    return attack


def send_frames(make, count):
    def attack(peer, share):
        peer.hello()
        for number in range(count // share):
            peer.connection.send(make(peer, number))
        peer.hello()

    return attack


def define(kind, size):
    """Returns definitions with names of this size."""
    return lambda number: record(
        kind,
        struct.pack("<I", number) + (b"/user/%07d" % number if size > 255 else b"t%07d" % number).ljust(size, b"x"),
    )


def large(number, size, after=0, payload=b"x"):
    return record(0x86, struct.pack("<IIQ", number + 1, size, after) + envelope_body(ECHO, "hostile.Order", payload))


def say_hello_for_many(peer, share):
    for number in range(2000 // share):
        peer.own, peer.uid = f"motet.tcp://motet@10.0.0.1:{number + 1}", peer.uid + 2
        peer.say_hello()
    peer.hello()


def say_hello(**fields):
    def attack(peer, _):
        peer.say_hello(**fields)
        peer.hello()

    return attack


def send_endless_message(peer, share):
    for _ in range(100_000_000 // FRAME // share):
        peer.connection.write(1, bytes(FRAME))


def send_many_parts(peer, share):
    for _ in range(1_000_000 // 10_000 // share):
        peer.connection.socket.sendall(b"\x01\x00" * 10_000)


def announce_endless_part(peer, _):
    peer.connection.socket.sendall(struct.pack(">BQ", 2, MAX_64 >> 1) + bytes(FRAME))


def ask_and_take_no_answer(size, count):
    return flood(ORDINARY, lambda n: envelope(ECHO, "hostile.Question", bytes(size), sender=f"/user/a{n}"), count)


def ask_for_many_answers(peer, _):
    """The sender is a selection on the node itself, which matches all actors again and again."""
    peer.hello()
    for steps in range(60):
        peer.send(envelope(ECHO, "motet.Identify", sender=f"{peer.node}/system{'/*/..' * steps}/*"))
    peer.hello()


SELECTION = b"user" + b"/*/.." * 400 + b"/*"
ATTACKS = {
    "hello: greatest numbers": say_hello(met=MAX_64, sent=MAX_64, memory=MAX_64, resets=MAX_64),
    "hello: longest text": say_hello(cookie="c" * 3500),
    "hello: most keys": say_hello(**{f"key-{number}": MAX_64 for number in range(27)}),
    "hello: many nodes": say_hello_for_many,
    "endless message": send_endless_message,
    "message of many parts": send_many_parts,
    "endless part": announce_endless_part,
    "type names": flood(ORDINARY, define(0x81, 255), 70_000),
    "targets": flood(ORDINARY, define(0x82, 2048), 30_000),
    "senders": flood(ORDINARY, define(0x83, 2048), 30_000),
    "greatest numbers": flood(
        ORDINARY, lambda n: record(0x81 + n % 3, struct.pack("<I", MAX_32 >> n % 32) + b"/user/a"), 1000
    ),
    "types in full": flood(ORDINARY, lambda n: envelope(NOBODY, f"t{n}".ljust(255, "x")), 70_000),
    "types that an actor takes": flood(ORDINARY, lambda n: envelope(ECHO, f"t{n}".ljust(255, "x")), 70_000),
    "cancels of unknown asks": flood(
        CONTROL, lambda n: record(0x07, struct.pack("<BQQQ", 1 + n % 4, n, MAX_64, MAX_64)), 300_000
    ),
    "streams with the greatest numbers": flood(
        ORDINARY,
        lambda n: envelope(
            ECHO,
            "hostile.Question",
            sender=n % 7 + 1,
            sections=section(0x05, struct.pack("<QQQ", *[MAX_64] * 3)),
        ),
        5_000,
    ),
    "selections": flood(ORDINARY, lambda n: envelope("/", "hostile.Order", sections=section(0x82, SELECTION)), 200),
    "selections as senders": ask_for_many_answers,
    "hops": flood(
        ORDINARY, lambda n: envelope(NOBODY, "hostile.Order", sections=section(3, b"%d" % MAX_64 + b" /a" * 1300)), 5000
    ),
    "unknown sections": flood(
        ORDINARY, lambda n: envelope(ECHO, "hostile.Order", sections=section(0x7F, bytes(65_000))), 200
    ),
    "answers that are not taken": ask_and_take_no_answer(1000, 50_000),
    "large answers that are not taken": ask_and_take_no_answer(100_000, 2000),
    "large answers to small questions": flood(
        ORDINARY, lambda n: envelope(ECHO, "hostile.Fetch", sender=f"/user/a{n}"), 1000
    ),
    "senders at many addresses": flood(
        ORDINARY,
        lambda n: envelope(ECHO, "hostile.Question", sender=f"motet.tcp://m{n}@127.0.3.1:{n % 60_000 + 1}/user/a#1"),
        70_000,
    ),
    "payloads": flood(ORDINARY, lambda n: envelope(ECHO, "hostile.Order", bytes(200_000)), 400),
    "large: announced": flood(LARGE, lambda n: large(n, MAX_32), 1000),
    "large: as allowed": flood(LARGE, lambda n: large(n, 1 << 20), 1000),
    "large: with huge pages": flood(LARGE, lambda n: large(n, 8 << 20), 1000),
    "large: as allowed by default": flood(LARGE, lambda n: large(n, 128 << 20), 1000),
    "large: complete, but late": flood(LARGE, lambda n: large(n, 200_000, NEVER, bytes(200_000)), 400),
    "large: pieces of none": flood(LARGE, lambda n: record(0x87, struct.pack("<I", MAX_32 - n) + bytes(1000)), 20_000),
    "watches": flood(CONTROL, lambda n: system_message(n + 1, 1, ECHO, f"/user/a{n}#1".ljust(1000, "1")), 50_000),
    "terminations that wait": flood(
        CONTROL, lambda n: system_message(n + 1, 3, f"/user/a{n}#1", ECHO, after=NEVER), 100_000
    ),
    "creations": flood(
        CONTROL, lambda n: system_message(n + 1, 4, f"/user/$remote/a{n}", f"/user/a{n}#1", bytes(60_000)), 500
    ),
    "greatest system message": flood(
        CONTROL, lambda n: system_message(MAX_64 - n, 1, ECHO, "/user/a#1", flags=255), 10_000
    ),
    "heartbeats": flood(CONTROL, lambda n: record(0x01, struct.pack("<Q", MAX_64 - n)), 200_000),
    "acknowledgements": flood(CONTROL, lambda n: record(0x02 + n % 2, struct.pack("<Q", MAX_64)), 50_000),
    "new tables": flood(CONTROL, lambda n: record(0x04, struct.pack("<BI", n % 3, MAX_32 >> n % 32)), 50_000),
    "holds": flood(
        CONTROL, lambda n: record(0x06, struct.pack("<I", MAX_32) + (b"/user/%07d" % n).ljust(2048, b"x")), 30_000
    ),
    "shutdown notice": flood(
        CONTROL, lambda n: record(0x05, struct.pack("<QQ", MAX_64, MAX_64) + b"x" * 200_000), PEERS
    ),
    "unknown records": flood(ORDINARY, lambda n: record(0x07 + n % 100, bytes(100)), 50_000),
    "malformed records": send_frames(
        lambda p, n: frame(RECORDS, ORDINARY, p.uid, p.receiver, bytes(9), n + 1, 1), 5000
    ),
    "frames that are none": send_frames(lambda p, n: b"MOTT" + bytes([n % 256]) * 1000, 5000),
    "greatest sequence": send_frames(
        lambda p, n: frame(RECORDS, n % 3, p.uid, p.receiver, b"", MAX_64 - n, MAX_32, n % 2), 5000
    ),
    "acks": send_frames(lambda p, n: frame(ACK, n % 3, p.uid, p.receiver, b"", MAX_64), 5000),
    "rejections": send_frames(lambda p, n: frame(REJECT, n % 3, p.uid, p.receiver, bytes(4000)), 5000),
    "records without a hello": send_frames(
        lambda p, n: frame(RECORDS, ORDINARY, p.uid + 2 + n, p.receiver, b"", 1, 1), 5000
    ),
}


class Attacked(world.World):
    def run_attacks(self, node, max_growth):
        """max_growth: returns the MB that the attack with this name may take."""
        other = self.start("other")
        self.assertEqual(other.ask(node.address + ECHO), "answered")
        with world.Asker(other, node.address + ECHO, node.address + SPARED) as asker:
            for name, attack in ATTACKS.items():
                for count in (1, PEERS):
                    before = node.memory()
                    node.forget_peak()
                    with self.attack(node, attack, count):
                        self.assertIsNone(node.process.poll(), f"{name} has ended the node:\n{node.log()[-2000:]}")
                        self.assertEqual(
                            node.ask(SPARED), "answered", f"its own message, after {name} from {count} addresses"
                        )
                        self.wait_for(lambda: node.ask(ECHO) == "answered", node.log)  # then it has handled the attack
                    self.assertLess(
                        node.memory("VmHWM") - before, max_growth(name), f"MB more, by {name} from {count} addresses"
                    )
            self.check_silent_connections(node)
        # A flood fills the mailbox of its own target if that actor gets no processor for a moment.
        flooded = f"ask to {node.address}{ECHO}: the mailbox of the target is full"
        self.assertEqual(set(asker.answers) - {flooded}, {"answered"}, f"the longest took {asker.longest:.1f} s")

    @contextlib.contextmanager
    def attack(self, node, attack, count):
        """Sends from this many addresses, which stay while the block runs. They accept connections but do not read from
        them."""
        with contextlib.ExitStack() as stack:
            for number in range(count):
                host = f"127.0.1.{number + 1}"
                port = stack.enter_context(socket.create_server((host, 0))).getsockname()[1]
                with contextlib.suppress(Refused, OSError):  # the node may close the connection
                    attack(
                        stack.enter_context(
                            Peer(node.address, f"motet.tcp://motet@{host}:{port}", source=host, patience=0.5)
                        ),
                        count,
                    )
            yield

    def check_silent_connections(self, node):
        """Opens more connections than the node allows. It must close them and then accept others."""
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (FILES, FILES))
        host, port = node.address.rsplit("@", 1)[1].split(":")
        with contextlib.ExitStack() as stack:
            for number in range(300):
                source = (f"127.0.2.{number % PEERS + 1}", 0)
                stack.enter_context(socket.create_connection((host, int(port)), world.PATIENCE, source))
            self.check_new_node(node)

    def check_new_node(self, node):
        late = self.start(f"after-{node.name}")
        self.wait_for(lambda: late.ask(node.address + ECHO) == "answered", node.log)


class DefaultLimits(Attacked):
    def test_no_peer_stops_others(self):
        node = self.start("node", **DEFAULTS)
        self.run_attacks(node, lambda name: MAX_FILLED if name in FILLING else MAX_GROWTH)
        self.assertEqual(node.close(), 0)

    def test_names_of_clients_leave_space_for_another(self):
        node = self.start("node", **DEFAULTS)
        names = 2000
        with contextlib.ExitStack() as stack:
            for number in range(PEERS):
                flood(ORDINARY, define(0x81, 8), 20_000)(
                    stack.enter_context(Peer(node.address, f"motet.tcp://m{number}@127.0.0.1:9")), 1
                )
            with Peer(node.address) as peer:
                peer.hello()
                peer.send(b"".join(record(0x82, struct.pack("<I", number) + ECHO.encode()) for number in range(names)))
                peer.send(record(0x84, b"\x08" + struct.pack("<I", names - 1) + text("hostile.Order") + b"\xc0"))
                peer.hello()
        counters = node.counters()
        self.assertEqual([name for name in counters if "dead_letters" in name or "malformed" in name], [])
        self.assertEqual(counters["motet_remote_messages_received_total"], 1)

    def test_connections_with_a_hello_leave_files_for_another(self):
        for hosts in 1, 250:
            node = self.start(f"node-{hosts}", **DEFAULTS)
            resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (FILES, FILES))
            with contextlib.ExitStack() as stack:
                for number in range(250):
                    with contextlib.suppress(Refused):
                        source = f"127.0.2.{number % hosts + 1}"
                        stack.enter_context(
                            Peer(node.address, f"motet.tcp://m{number}@127.0.0.1:9", source=source)
                        ).hello()
                self.check_new_node(node)

    def test_connections_to_clients_that_have_left_are_closed(self):
        node = self.start("node", **DEFAULTS, **{"remote.handshake-timeout": "1h"})  # as if they answered its calls
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (FILES, FILES))
        with contextlib.ExitStack() as stack:
            for _ in range(250):
                port = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                with contextlib.suppress(Refused), Peer(node.address, f"motet.tcp://motet@127.0.0.1:{port}") as peer:
                    flood(ORDINARY, lambda _: envelope(ECHO, "hostile.Question", sender="/user/a"), 1)(peer, 1)
            self.wait_for(lambda: len(os.listdir(f"/proc/{node.process.pid}/fd")) < FILES / 2, node.log)
            self.check_new_node(node)


class LowLimits(Attacked):
    def test_no_peer_takes_much(self):
        node = self.start("node", **SETTINGS)
        begin = node.memory()
        self.run_attacks(node, lambda _: MAX_GROWTH)
        self.assertLess(node.memory() - begin, 2 * MAX_GROWTH, "MB more, by all attacks")
        dead_letters = node.log().count(" dead letter, cause ")  # each cause and target has its own limit
        self.assertLess(dead_letters, MAX_DEAD_LETTER_LINES, node.log()[:20_000])
        self.assertLess(node.log().count("\n") - dead_letters, MAX_LINES, node.log()[:20_000])
        self.assertEqual(node.close(), 0)

    def test_peers_that_have_left_are_forgotten(self):
        node = self.start("node", **SETTINGS)

        def call(number):
            with Peer(node.address, f"motet.tcp://motet@10.0.{number >> 8}.{number & 255}:1") as peer:
                self.assertEqual(peer.hello(), WELCOME)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(call, range(2 * REMEMBERED)))
        self.assertEqual(node.control("metrics").count("\nmotet_remote_phi{"), 1)  # strangers share one series

        def known():
            return sum(
                count for name, count in node.counters().items() if name.startswith("motet_remote_associations{")
            )

        self.wait_for(lambda: known() <= REMEMBERED, node.log)


if __name__ == "__main__":
    world.main()
