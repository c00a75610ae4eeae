"""A plugin for pytest that runs each `async def` test in its own event loop.

A test with the parameter `system` gets a new local system. `@pytest.mark.settings({...})` adds to its settings.
"""

import asyncio
import inspect

import pytest
from conftest import PATIENCE, run_local


def pytest_configure(config):
    config.addinivalue_line("markers", "settings(values): further settings for the system of an async test")


@pytest.fixture
def system():
    """Only reserves the name. A system belongs to the event loop in which it starts, so the hook below starts it."""


def pytest_pyfunc_call(pyfuncitem):
    test = pyfuncitem.obj
    if not inspect.iscoroutinefunction(test):
        return None
    arguments = {name: pyfuncitem.funcargs[name] for name in inspect.signature(test).parameters}
    if "system" in arguments:
        mark = pyfuncitem.get_closest_marker("settings")
        run_local(lambda system: test(**arguments | {"system": system}), **(mark.args[0] if mark else {}))
    else:
        asyncio.run(asyncio.wait_for(test(**arguments), 2 * PATIENCE))
    return True
