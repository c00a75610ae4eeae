"""Runs the programs of README.md in the working directory, which has customers.py and the built server. Kills the
Python one."""

import contextlib
import itertools
import subprocess
import sys
import time
import urllib.request

strangers = itertools.count()


def visit(customer):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
        f"http://127.0.0.1:8080/{customer}"
    ) as response:
        return response.read().decode()


def wait_until_served(*programs):
    """A failed visit may count, so each attempt is for another customer."""
    deadline = time.monotonic() + 120
    while True:
        try:
            return visit(next(strangers))
        except OSError:
            if time.monotonic() > deadline or any(program.poll() is not None for program in programs):
                raise
            time.sleep(0.1)


@contextlib.contextmanager
def killed_afterwards(*command):
    with subprocess.Popen(command) as program:
        try:
            yield program
        finally:
            program.kill()


with killed_afterwards("./server") as server:
    for counts in (1, 2, 1), (3, 4, 2):
        with killed_afterwards(sys.executable, "-W", "error", "customers.py") as customers:
            wait_until_served(server, customers)
            replies = [visit(customer) for customer in ("ada", "ada", "bob")]
            assert replies == [f"visit {count}\n" for count in counts], replies
