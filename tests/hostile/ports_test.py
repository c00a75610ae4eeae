"""Slow, large, malformed and many requests to the HTTP port and the control socket: ports_test.py BUILD"""

import http.client
import re
import socket
import threading
import time

import world
from world import PATIENCE

MAX_GROWTH = 20  # MB
MAX_LINES = 30
GET = b"GET /metrics HTTP/1.1\r\nHost: a\r\n"
SNAPSHOT = b"GET /console/snapshot?key=%b HTTP/1.1\r\nHost: localhost\r\n\r\n"
SHOW = SNAPSHOT.replace(b"snapshot", b"show")


def drip(connection):
    """A request that never ends."""
    for byte in GET * 100:
        connection.sendall(bytes([byte]))
        time.sleep(0.05)


def send_all(*parts):
    def attack(connection):
        for part in parts:
            connection.sendall(part)
        connection.shutdown(socket.SHUT_WR)
        while connection.recv(1 << 16):
            pass

    return attack


REQUESTS = {
    "silent": lambda connection: connection.recv(1),
    "slow": drip,
    "long path": send_all(b"GET /" + b"a" * 10_000_000),
    "long header": send_all(GET + b"A: " + b"a" * 10_000_000),
    "many headers": send_all(GET, b"A: b\r\n" * 500_000),
    "long body": send_all(GET + b"Content-Length: 18446744073709551615\r\n\r\n", bytes(10_000_000)),
    "chunks": send_all(GET + b"Transfer-Encoding: chunked\r\n\r\n", b"ffffffffffffffff\r\n", bytes(10_000_000)),
    "no request": send_all(bytes(range(256)) * 1000),
    "broken line": send_all(b"GET\r\n\r\n", b" / HTTP/1.1\r\n\r\n", b"\r\n" * 10_000),
    "many requests": send_all((GET + b"\r\n") * 200),
    "answers that are not read": lambda connection: connection.sendall((GET + b"\r\n") * 10_000),
    "many snapshots": send_all(*(SNAPSHOT % key for key in (b"", b"%00", b"%ff%1b%22", b"%", b"a" * 8000) * 4)),
    "many keys": send_all(*(SHOW % key for key in (b"", b"/", b"/../*", b"a/%25", b"%ff/%2500", b"a/" + b"a" * 8000))),
    "snapshots that are not awaited": lambda connection: connection.sendall(SNAPSHOT % b"a" * 100),
}
COMMANDS = {
    "silent": lambda connection: connection.recv(1),
    "long": send_all(b"status " + b"a" * 10_000_000),
    "broken": send_all(bytes(range(255, -1, -1)) * 10),
    "unknown": send_all(b"json json json\n"),
    "several": send_all(b"status\n" * 1000),
    "key": send_all(b"snapshot " + b'\xff\x1b"' * 1000 + b"\n"),
    "gone at once": lambda connection: connection.sendall(b"metrics\n"),
}


class Ports(world.World):
    def attack(self, connect, attack, count):
        """Makes this many connections at the same time. The node may close them. Returns the threads."""

        def run(number):
            try:
                with connect(number) as connection:
                    connection.settimeout(2)
                    attack(connection)
            except OSError:
                pass

        threads = [threading.Thread(target=run, args=(number,), daemon=True) for number in range(count)]
        for thread in threads:
            thread.start()
        return threads

    def check_quiet(self, node, begin):
        self.assertLess(node.memory("VmHWM") - begin, MAX_GROWTH)
        self.assertLess(node.log().count("\n"), MAX_LINES, node.log()[:5000])
        self.assertEqual(node.close(), 0)

    def test_http_answers_others_meanwhile(self):
        node = self.start("node", **{"http.enabled": "on", "http.port": "0", "log.level": "info"})
        self.wait_for(lambda: "listening at http://" in node.log(), node.log)
        host, port = re.search(r"listening at http://(\S+):(\d+)", node.log()).groups()

        def check_alive():
            probe = http.client.HTTPConnection(host, int(port), PATIENCE, ("127.0.0.2", 0))
            probe.request("GET", "/alive")
            self.assertEqual(probe.getresponse().status, 200)
            probe.close()

        check_alive()
        begin = node.memory()
        for name, attack in REQUESTS.items():
            with self.subTest(name):
                threads = self.attack(
                    lambda n: socket.create_connection((host, int(port)), 2, (f"127.0.3.{n % 4 + 1}", 0)), attack, 20
                )
                while any(thread.is_alive() for thread in threads):
                    check_alive()
                    time.sleep(0.01)
        self.check_quiet(node, begin)

    def test_the_control_socket_answers_afterwards(self):
        node = self.start("node", **{"log.level": "info"})

        def connect(_):
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(node.socket)
            return connection

        begin = node.memory()
        for name, attack in COMMANDS.items():
            with self.subTest(name):
                self.attack(connect, attack, 3)
                self.assertIn("address", node.control("status"))
        self.check_quiet(node, begin)


if __name__ == "__main__":
    world.main()
