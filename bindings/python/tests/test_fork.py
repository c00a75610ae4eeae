"""Forked children and processes of multiprocessing: their own systems, and the systems of their parent."""

import os
import subprocess
import sys

import pytest
from conftest import PATIENCE, script

import motet

#: Starts a node in the main module, like a program under `gunicorn --preload`, and one in each worker.
PRELOAD = """
def echo(context, message):
    context.reply(message)

def serve(seed):
    with motet.System({"log.level": "off", "cluster.seed-nodes": seed}) as own:
        own.run(own.cluster.wait_up())
        assert own.run(own.spawn(echo).ask(motet.Message("t.A", 1))).value == 1
        assert own.run(own.ref(path).ask(motet.Message("t.A", 2))).value == 2  # the parent's actor, over the network
        own.cluster.leave(own.address)
        own.run(own.wait_closed())

system = motet.System({"log.level": "off"})
system.cluster.join(system.address)
system.run(system.cluster.wait_up())
ref = system.spawn(echo, "echo")
address, path = system.address, ref.path
"""


def test_an_inherited_system_reports_the_cure():
    result = script(
        PRELOAD
        + """
child = os.fork()
if child == 0:
    message = motet.Message("t.A", 1)
    for call in (
        lambda: ref.tell(message), lambda: system.spawn(print), lambda: system.run(ref.ask(message)),
        lambda: asyncio.run(ref.ask(message)), system.check_ready, system.cluster.state,
    ):
        try:
            call()
        except motet.ClosedError as error:
            assert error.code is motet.Code.FORKED and "after the fork" in str(error), error
        else:
            os._exit(3)
    assert "parent" in repr(system) and ref.path in repr(ref)
    asyncio.run(system.close())
    sys.exit(5)
_, status = os.waitpid(child, 0)
assert os.waitstatus_to_exitcode(status) == 5, status
assert system.run(ref.ask(motet.Message("t.A", 2))).value == 2
print("parent fine")"""
    )
    assert (result.returncode, result.stdout, result.stderr) == (0, "parent fine\n", "")


def test_forked_workers_start_systems_beside_that_of_their_parent():
    result = script(
        PRELOAD
        + """
def fork():
    child = os.fork()
    if child == 0:
        serve(address)
        sys.exit(0)
    return child
for child in [fork() for _ in range(3)]:
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 0
assert system.run(ref.ask(motet.Message("t.A", 3))).value == 3
print("parent fine")"""
    )
    assert (result.returncode, result.stdout, result.stderr) == (0, "parent fine\n", "")


def test_a_fork_inside_a_coroutine():
    """The child leaves the event loop of its parent, which continues, and starts a system in its own loop."""
    result = script(
        """
async def ask():
    async with motet.System(LOCAL) as system:
        ref = system.spawn(lambda context, message: context.reply(message))
        assert (await ref.ask(motet.Message("t.A", 1))).value == 1
        child = os.fork()
        if child == 0:
            with motet.System(LOCAL) as own:
                echo = own.spawn(lambda context, message: context.reply(message))
                answer = own.run(echo.ask(motet.Message("t.A", 2)))
                os._exit(answer.value)
        status = await asyncio.to_thread(os.waitpid, child, 0)
        assert os.waitstatus_to_exitcode(status[1]) == 2
        assert (await ref.ask(motet.Message("t.A", 3))).value == 3
asyncio.run(ask())"""
    )
    assert (result.returncode, result.stderr) == (0, "")


def run_file(folder, text, *arguments):
    """Runs a program from a file. multiprocessing imports this file again in its processes."""
    file = folder / "program.py"
    file.write_text("import multiprocessing, os, sys\nimport motet\n" + text)
    return subprocess.run([sys.executable, file, *arguments], capture_output=True, text=True, timeout=2 * PATIENCE)


@pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])
def test_a_process_pool_may_use_systems(tmp_path, method):
    result = run_file(
        tmp_path,
        """
from concurrent.futures import ProcessPoolExecutor

def square(number):
    with motet.System({"remote.enabled": False, "log.level": "off"}) as system:
        ref = system.spawn(lambda context, message: context.reply(motet.Message("t.A", message.value ** 2)))
        return system.run(ref.ask(motet.Message("t.A", number))).value

if __name__ == "__main__":
    with motet.System({"log.level": "off"}) as system:
        with ProcessPoolExecutor(2, multiprocessing.get_context(sys.argv[1])) as pool:
            print(*pool.map(square, range(4)))
""",
        method,
    )
    assert (result.returncode, result.stdout) == (0, "0 1 4 9\n"), result.stderr


def test_a_system_at_the_top_of_the_main_module_is_not_started_again(tmp_path):
    result = run_file(
        tmp_path,
        """
system = motet.System({"remote.enabled": False, "log.level": "off"})
if __name__ == "__main__":
    process = multiprocessing.get_context("spawn").Process(target=print, args=("not reached",))
    process.start()
    process.join()
    sys.exit(process.exitcode)""",
    )
    assert (result.returncode, result.stdout) == (1, "")
    assert 'if __name__ == "__main__"' in result.stderr.splitlines()[-1]


def test_a_program_restarts_at_its_port_while_a_worker_of_it_lives():
    """The worker was forked, does not use Motet, and outlives the program."""
    text = """
system = motet.System({"log.level": "off", "remote.port": sys.argv[1]})
child = os.fork()
if child == 0:
    os.close(1)
    os.close(2)
    time.sleep(600)
print(system.address, child, flush=True)
os.kill(os.getpid(), 9)"""
    address, worker = script(text, arguments=["0"]).stdout.split()
    try:
        with motet.System({"log.level": "off", "remote.port": address.rsplit(":", 1)[1]}) as system:
            assert system.address == address
    finally:
        os.kill(int(worker), 9)
