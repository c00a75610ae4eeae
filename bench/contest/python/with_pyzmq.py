"""The scenario ask.64 with plain pyzmq, in its fastest form: blocking sockets, and bytes that are not encoded."""

import sys
import threading
import time

import zmq

IN_FLIGHT = 64
QUESTION = bytes(100)


def echo(socket):
    while True:
        socket.send(socket.recv(), zmq.SNDMORE)  # the identity of the peer
        socket.send(socket.recv())


def serve():
    socket = zmq.Context.instance().socket(zmq.ROUTER)
    print(f"tcp://127.0.0.1:{socket.bind_to_random_port('tcp://127.0.0.1')}", flush=True)
    threading.Thread(target=echo, args=[socket], daemon=True).start()
    sys.stdin.read()


def ask_rate(socket, seconds):
    began, asks = time.perf_counter(), IN_FLIGHT
    for _ in range(IN_FLIGHT):
        socket.send(QUESTION)
    while time.perf_counter() < began + seconds:
        socket.recv()
        socket.send(QUESTION)
        asks += 1
    for _ in range(IN_FLIGHT):
        socket.recv()
    return asks / (time.perf_counter() - began)


def ask(server):
    socket = zmq.Context.instance().socket(zmq.DEALER)
    socket.connect(server)
    for line in sys.stdin:
        print(ask_rate(socket, float(line.split()[1])), flush=True)


if __name__ == "__main__":
    serve() if sys.argv[1] == "serve" else ask(sys.argv[1])
