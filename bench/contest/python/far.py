"""A TCP proxy that adds 5 ms to each round trip: far.py PORT. It prints its own port, and ends with its input."""

import contextlib
import socket
import sys
import threading
import time

ROUND_TRIP = 0.005  # seconds


def copy(source, target, delay):
    """The client has one request under way, so a pause before its bytes delays each round trip once."""
    with contextlib.suppress(OSError), source:
        while data := source.recv(1 << 22):
            time.sleep(delay)
            target.sendall(data)


def serve(listener, port):
    while True:
        client, server = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
        for source, target, delay in (client, server, ROUND_TRIP), (server, client, 0):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy, args=(source, target, delay), daemon=True).start()


entrance = socket.create_server(("127.0.0.1", 0))
threading.Thread(target=serve, args=(entrance, int(sys.argv[1])), daemon=True).start()
print(entrance.getsockname()[1], flush=True)
sys.stdin.read()
