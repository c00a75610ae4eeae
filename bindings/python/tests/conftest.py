"""Shared by the tests: settings of a system without a network, and functions that wait for a condition."""

import asyncio
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

import motet

# Not in this file, because the programs that tests start import it, and should not wait for the import of pytest.
pytest_plugins = ["async_tests", "wire"]

#: Settings of a system without a network and without a log.
LOCAL = {"remote.enabled": False, "cluster.enabled": False, "log.level": "off"}
#: The timeout of a test for expected events, in seconds.
PATIENCE = 60.0


def run_local(main: Callable[[motet.System], Awaitable[Any]], **settings: object) -> Any:
    """Runs the coroutine of a test with a new local system. The timeout is much longer than any test needs."""

    async def whole() -> Any:
        async with motet.System({**LOCAL, **settings}) as system:
            return await main(system)

    return asyncio.run(asyncio.wait_for(whole(), 2 * PATIENCE))


def with_options(cls: type, **options: object) -> Any:
    """Returns a class of entities that differs from this one only in its keywords."""

    class Derived(cls, **options): ...

    return Derived


def await_threads(count: int) -> None:
    """Waits until this process has at most this many Python threads."""
    deadline = time.monotonic() + PATIENCE
    while threading.active_count() > count:
        assert time.monotonic() < deadline, f"{threading.enumerate()} are left"
        time.sleep(0.001)


async def until(condition: Callable[[], Any], what: str) -> Any:
    """Waits until a condition holds and returns its value."""
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, f"{what} did not happen in {PATIENCE} s"
        await asyncio.sleep(0.005)
    return value


def script(
    text: str, *, arguments: Sequence[str] = (), interrupt_after: str | None = None, timeout: float = 60
) -> subprocess.CompletedProcess[str]:
    """Runs a program and sends SIGINT after its first line. The result has the seconds until its end as .seconds."""
    head = "import motet, asyncio, os, sys, threading, time\nfrom conftest import *\n"
    # With -W error, os.fork() would raise its warning about threads.
    warnings = ["-W", "error", "-W", "ignore:This process:DeprecationWarning"]
    process = subprocess.Popen(
        [sys.executable, *warnings, "-c", head + text, *arguments],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        cwd=os.path.dirname(__file__),
    )
    try:
        line = ""
        if interrupt_after:
            while interrupt_after not in line:
                line = process.stdout.readline()
                assert line, process.stderr.read()
            process.send_signal(signal.SIGINT)
        start = time.monotonic()
        out, err = process.communicate(timeout=timeout)
    finally:
        process.kill()
    result = subprocess.CompletedProcess(process.args, process.returncode, line + out, err)
    result.seconds = time.monotonic() - start
    return result
