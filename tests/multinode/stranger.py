"""A faulty peer that does not use the engine and sends frames that no node would send.

  stranger.py <its host> <host> <port>

It connects as docs/wire-protocol.md says, and sends one message to an actor that does not exist. Then it repeats the
frame, also on other connections, incomplete, and with another version, instance or lane.
"""

import pathlib
import random
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "hostile"))

from peer import ACK, ORDINARY, RECORDS, WELCOME, Peer, envelope, frame  # noqa: E402

NO_HANDSHAKE = b"\xa4code\x05"
MESSAGE = envelope("/user/nobody", "test.Forged")


def receive(peer):
    """Returns the next frame that is not an ACK."""
    while (answer := peer.connection.receive())[5] == ACK:
        pass
    return answer


def main(own, host, port):
    signal.alarm(60)
    random.seed(7)
    node = f"motet.tcp://net@{host}:{port}"
    peer = Peer(node, f"motet.tcp://net@{own}:9")
    assert peer.hello() == WELCOME

    def send(connection, body=MESSAGE, receiver=peer.receiver, sequence=1, lane=ORDINARY, **fields):
        connection.send(frame(RECORDS, lane, peer.uid, receiver, body, sequence, 1, **fields))

    good = frame(RECORDS, ORDINARY, peer.uid, peer.receiver, MESSAGE, 1, 1)
    peer.connection.send(good)
    for sequence in range(2, 1000):
        peer.connection.send(good)
        peer.connection.send(good[: random.randrange(len(good))])
        send(peer.connection, MESSAGE[: random.randrange(1, len(MESSAGE))], sequence=sequence)
        send(peer.connection, sequence=sequence, version=2)
        send(peer.connection, sequence=sequence, lane=7)
    send(peer.connection, receiver=peer.receiver + 1, sequence=1000)
    assert NO_HANDSHAKE in receive(peer), "a message for another instance was not refused"
    another = Peer(node)
    send(another.connection, sequence=1001)
    assert NO_HANDSHAKE in receive(another), "a message without a handshake was not refused"


if __name__ == "__main__":
    main(*sys.argv[1:])
