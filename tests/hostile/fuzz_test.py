"""Sends changed sessions to a node: fuzz_test.py BUILD FIRST_SEED SESSIONS

A session has valid frames of all kinds, some of which are changed. The node must continue and answer other nodes. Each
session is made from its own seed.
"""

import pathlib
import random
import re
import struct
import sys

import msgpack
import samples
import world
from peer import (
    ACK,
    CONTROL,
    HELLO,
    ORDINARY,
    RECORDS,
    REJECT,
    WELCOME,
    Peer,
    Refused,
    envelope,
    frame,
    record,
    section,
)
from samples import ECHO

CORPUS = pathlib.Path(__file__).resolve().parents[1] / "fuzz/corpus"
HEADER = 40
NUMBERS = [0, 1, 0x7F, 0x80, 0xFF, 0x7FFF, 0xFFFF, 0x7FFFFFFF, 0xFFFFFFFF, (1 << 63) - 1, (1 << 64) - 1]
# The node connects to addresses in frames. All of these must belong to this machine.
FOREIGN = re.compile(rb"tcp://[^@]*@(?!127(\.\d{1,3}){3}[:/]|\[::)")


def split_records(body):
    """Returns the records of a frame, as pairs of kind and body."""
    records = []
    while len(body) >= 5:
        kind, size = struct.unpack_from("<BI", body)
        records.append((kind, body[5 : 5 + size]))
        body = body[5 + size :]
    return records


def read_seeds():
    """Returns valid frames, as pairs of a lane and the records."""
    seeds = [
        (lane, split_records(records)) for _, lane, records in (*samples.RECORDS.values(), *samples.SYSTEM.values())
    ]
    for file in sorted((CORPUS / "frame").iterdir()):
        data = file.read_bytes()
        if data[5:6] == bytes([RECORDS]) and data[6] < 3:
            seeds.append((data[6], split_records(data[HEADER:])))
    for folder, target, name in (
        ("cluster_packet", "/system/cluster", "cluster.Packet"),
        ("map_exchange", "/user/target", "map.Exchange"),
        ("signal", "/user/target", "Broadcast"),
        ("console_part", "/system/console", "console.Question"),
        ("console_part", "/system/console", "console.Answer"),
    ):
        for file in sorted((CORPUS / folder).iterdir()):
            payload = file.read_bytes()
            if folder == "cluster_packet":  # valid for any node at the address
                payload = msgpack.packb({**msgpack.unpackb(payload, strict_map_key=False), 2: 0})
            body = envelope(target, f"motet.{name}", payload, sender="/user/a")
            seeds.append((CONTROL if folder == "cluster_packet" else ORDINARY, split_records(body)))
    for selection in (b"user/target", b"*/target", b"../user/t?rget"):
        seeds.append((ORDINARY, split_records(envelope("/user", "hostile.Order", sections=section(0x82, selection)))))
    return seeds


def mutate(dice, data):
    """Changes some bytes: a bit, a number, or a part that is removed or doubled."""
    data = bytearray(data)
    for _ in range(dice.choice((1, 1, 2, 8))):
        at, size = dice.randrange(len(data) + 1), dice.choice((1, 2, 4, 8))
        change = dice.randrange(5)
        if change == 0 and at < len(data):
            data[at] ^= 1 << dice.randrange(8)
        elif change == 1:
            data[at : at + size] = (dice.choice(NUMBERS) & (1 << 8 * size) - 1).to_bytes(
                size, dice.choice(("little", "big"))
            )
        elif change == 2:
            del data[at : at + dice.randrange(1, 20)]
        elif change == 3:
            data[at:at] = data[at : at + dice.randrange(1, 200)] * dice.choice((1, 2, 50))
        else:
            data[at:at] = dice.randbytes(size)
    return bytes(data)


def run_session(peer, seeds, dice):
    """Sends a session that depends only on the random numbers."""
    epoch = 1
    for lane in range(3):
        peer.hello(lane)
    for _ in range(40):
        lane, records = dice.choice(seeds)
        records = b"".join(record(kind, mutate(dice, body) if dice.random() < 0.5 else body) for kind, body in records)
        if dice.random() < 0.8:
            epoch += dice.random() < 0.1
            if not FOREIGN.search(records):
                peer.send(records, lane, epoch)
            continue
        # Usually not the valid next frame. After that, the node accepts no other frame before the next HELLO.
        kind, sequence = (
            dice.choice((HELLO, WELCOME, REJECT, RECORDS, RECORDS, ACK)),
            peer.sequences[lane] + dice.randrange(3),
        )
        damaged = frame(kind, dice.randrange(3), peer.uid, peer.receiver, records, sequence, epoch, dice.randrange(2))
        damaged = mutate(dice, damaged) if dice.random() < 0.5 else damaged
        if not FOREIGN.search(damaged):
            peer.connection.send(damaged)
            peer.hello(lane)
    peer.hello()


class Fuzz(world.World):
    def test_a_node_survives_mutated_sessions(self):
        node, other = self.start("node", **{"log.level": "error"}), self.start("other")
        self.assertEqual(other.ask(node.address + ECHO), "answered")
        seeds = read_seeds()
        with world.Asker(other, node.address + ECHO) as asker:
            for number in sys.seeds:
                try:
                    with Peer(node.address, f"motet.tcp://motet@127.0.4.{number % 200 + 1}:9", patience=1) as peer:
                        run_session(peer, seeds, random.Random(number))
                except Refused, OSError:
                    pass  # the node may close the connection or ignore a HELLO
                if node.process.poll() is not None:
                    break
        print(f"{len(sys.seeds)} sessions, {sum(asker.answers.values())} answers")
        again = f"the seed of the last session was {number}\n{node.log()[-20_000:]}"
        self.assertIsNone(node.process.poll(), again)
        self.assertEqual(set(asker.answers), {"answered"}, again)
        self.assertEqual(node.close(), 0, again)


if __name__ == "__main__":
    first, count = int(sys.argv.pop(2)), int(sys.argv.pop(2))
    sys.seeds = range(first, first + count)
    world.main()
