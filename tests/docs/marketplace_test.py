"""Runs two servers of examples/apps/marketplace, and makes the requests of a browser.
The argument is the command `go`."""

import contextlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "examples/apps/marketplace"
PATIENCE = 120


class Server:
    def __init__(self, folder):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.address = f"127.0.0.1:{probe.getsockname()[1]}"
        environment = os.environ | {"MOTET_CLUSTER__URL": "sqlite:market.db", "MOTET_LOG__LEVEL": "error"}
        self.process = subprocess.Popen([f"{folder}/server", self.address], cwd=folder, env=environment)

    def wait_until_it_listens(self):
        while self.process.poll() is None:
            with contextlib.suppress(OSError):
                return self.get("order")
            time.sleep(0.05)
        raise AssertionError("the server has ended")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def open(self, path, body=None, headers=None):
        request = urllib.request.Request(f"http://{self.address}/{path}", body, headers or {})
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE)

    def get(self, path):
        with self.open(path) as response:
            return response.read().decode()

    def post(self, path, **fields):
        """Returns the text of the error, if any."""
        try:
            self.open(path, json.dumps(fields).encode(), {"Idempotency-Key": path}).close()
        except urllib.error.HTTPError as error:
            with error:
                return error.read().decode()
        return ""


def next_event(stream):
    number, data, _ = (stream.readline().decode().partition(": ")[2] for _ in range(3))
    return int(number.partition(".")[0]), json.loads(data).partition(":")[0]


class Marketplace(unittest.TestCase):
    def test_an_order_is_paid_and_its_page_resumes_after_a_crash(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="motet-marketplace-"))
        build = [sys.argv[1], "build", "-tags", "libsqlite3", "-o", f"{folder}/server"]
        subprocess.run(build, cwd=EXAMPLE, check=True)
        first, second = Server(folder), Server(folder)
        for server in first, second:
            self.addCleanup(server.kill)
        for server in first, second:
            server.wait_until_it_listens()

        self.assertEqual(first.post("register?key=ada", Email="ada@example.com"), "")
        self.assertIn("ConstraintViolation", second.post("register?key=bob", Email="Ada@example.com"))
        self.assertEqual(first.post("offer?key=shop", Name="tea", Cents=300, Stock=5), "")
        order = {"Buyer": "ada", "Seller": "shop", "Product": "tea"}
        with first.open("events?key=1") as page:
            self.assertEqual(second.post("place?key=1", **order, Count=2), "")
            self.assertEqual(next_event(page), (1, "placed"))
        first.kill()
        with second.open("events?key=1", headers={"Last-Event-ID": "1"}) as page:
            self.assertEqual([next_event(page), next_event(page)], [(2, "reserved"), (3, "paid")])
        self.assertEqual(second.post("place?key=2", **order, Count=4), "")
        with second.open("events?key=2") as page:
            self.assertEqual([next_event(page), next_event(page)], [(1, "placed"), (2, "canceled")])
            self.assertEqual(second.get("search?key=ada"), "1 paid\n2 canceled\n")
            self.assertEqual(second.get("dashboard?key=shop"), "tea 600 cents, 3 left\n")
            second.process.terminate()
            self.assertEqual(second.process.wait(PATIENCE), 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
