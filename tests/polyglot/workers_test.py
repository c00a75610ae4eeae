"""Actors in worker processes, with real processes: all languages, failures, the end, output, and keys.

workers_test.py BUILD_FOLDER
"""

import asyncio
import itertools
import logging
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.dont_write_bytecode = True
sys.path[:0] = [str(HERE / "python"), str(HERE.parent / "cli"), str(BUILD / "python")]
os.environ.update(PYTHONPATH=str(BUILD / "python"), PYTHONDONTWRITEBYTECODE="1")

from nodes import reserve_port  # noqa: E402
from worker import Request, Worker  # noqa: E402

import motet  # noqa: E402

PATIENCE = 60
WORKER = motet.Props.of_type("test.Worker")
PROGRAMS = {
    "c": [f"{BUILD}/tests/polyglot/parent_c"],
    "cpp": [f"{BUILD}/tests/polyglot/parent_cpp"],
    "python": ["/usr/bin/python3", f"{HERE}/python/worker.py"],
    "java": [f"{BUILD}/java/bin/worker"],
    "go": [f"{BUILD}/tests/polyglot/worker_go"],
}


def command(text="text", language="python"):
    return shlex.join([*PROGRAMS[language], "worker", text])


def in_process(line, settings=None, props=WORKER):
    for key, value in {"process.command": line, **(settings or {})}.items():
        props = props.with_setting(key, value)
    return props


def exists(pid):
    """A zombie exists too."""
    return os.path.exists(f"/proc/{pid}")


def runs(pid):
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


async def until(condition):
    async with asyncio.timeout(PATIENCE):
        while not (result := condition()):
            await asyncio.sleep(0.01)
        return result


async def ask(worker, action=""):
    return await worker.ask(Request(action), timeout=PATIENCE)


class Log(logging.Handler):
    def __init__(self):
        super().__init__()
        self.lines = []

    def emit(self, record):
        self.lines.append(f"{record.levelname} {record.getMessage()}")

    def find(self, pattern):
        return [match for line in list(self.lines) if (match := re.search(pattern, line))]

    def problems(self):
        return [line for line in self.lines if not line.startswith("INFO")]


class Parent(motet.Actor):
    """Has one child, to which it forwards messages, and reports its end."""

    def __init__(self, props, ended):
        self.props, self.ended = props, ended

    def pre_start(self, context):
        self.child = context.spawn(self.props, "child")
        context.watch(self.child)

    def receive(self, context, message):
        if isinstance(message, motet.Terminated):
            self.ended.append(message)
        else:
            context.forward(self.child)


class Fixture(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="motet-workers-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.log = Log()
        self.ended = []

    def start(self, settings=None):
        logger = logging.Logger("engine")
        logger.addHandler(self.log)
        system = motet.System(settings or {}, log=logger)
        self.addAsyncCleanup(system.close)
        return system

    def spawn(self, line, settings=None):
        """Returns the parent of an actor in a process."""
        return self.start().spawn(motet.Props(Parent, in_process(line, settings), self.ended), "parent")

    async def logged(self, pattern, count=1):
        try:
            await until(lambda: len(self.log.find(pattern)) >= count)
        except TimeoutError:
            self.fail(f"{pattern} is not in the log:\n" + "\n".join(self.log.lines))
        return self.log.find(pattern)


class Languages(Fixture):
    @classmethod
    def setUpClass(cls):
        environment = {
            **os.environ,
            "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
            "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/capi",
        }
        subprocess.run(
            ["/usr/bin/go", "build", "-o", PROGRAMS["go"][0], "./worker"], cwd=HERE / "go", env=environment, check=True
        )

    async def test_a_worker_in_each_language_leaves_signals_to_its_parent(self):
        for language in "go", "java":  # worker_service_test.py has Python
            with self.subTest(language):
                worker = self.spawn(command(language=language))
                first = await ask(worker)
                for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP:
                    os.kill(first.pid, number)
                    self.assertEqual(await ask(worker), first)

    def test_each_language_is_a_parent(self):
        text = "two words, \"both\" 'quotes'"
        for parent, worker in ("c", "go"), ("cpp", "python"), ("python", "java"), ("java", "go"), ("go", "python"):
            with self.subTest(f"{parent} starts {worker}"):
                done = subprocess.run(
                    [*PROGRAMS[parent], "parent", command(text, worker)],
                    input=b"",
                    capture_output=True,
                    timeout=PATIENCE,
                )
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn(f"{worker} {text}".encode(), done.stdout)
                self.assertNotIn(b"killed", done.stderr)


class Messages(Fixture):
    async def test_messages_wait_for_the_start(self):
        props = motet.Props.of_type("test.Worker", "an argument")
        worker = self.start().spawn(in_process(command(), props=props))
        replies = await asyncio.gather(*(ask(worker) for _ in range(100)))
        self.assertEqual({reply.text for reply in replies}, {"python an argument"})
        self.assertNotEqual(replies[0].pid, os.getpid())

    async def test_waiting_messages_are_limited(self):
        worker = self.start().spawn(in_process("sleep 3600", {"mailbox.capacity": 2, "process.stop-timeout": "100ms"}))
        with self.assertRaises(motet.Error) as refused:
            await asyncio.gather(*(ask(worker) for _ in range(3)))
        self.assertEqual(refused.exception.code, motet.Code.MAILBOX_FULL)

    async def test_messages_wait_for_a_slow_worker(self):
        system = self.start({"remote.queue-size": "1MiB"})
        lost = []
        system.events.subscribe(system.spawn(lambda context, letter: lost.append(letter)), motet.DeadLetter)
        worker = system.spawn(in_process(command(), {"process.max-in-flight": 1000}))
        pid = (await ask(worker)).pid
        os.kill(pid, signal.SIGSTOP)
        replies = [asyncio.create_task(ask(worker, "x" * 30_000)) for _ in range(1000)]
        await asyncio.sleep(0)  # all tasks send
        os.kill(pid, signal.SIGCONT)
        self.assertEqual({reply.pid for reply in await asyncio.gather(*replies)}, {pid})
        self.assertEqual(lost, [])

    async def test_parent_and_worker_compare_their_types(self):
        await ask(self.spawn(command(), {"process.environment.DEFAULT_ACTION": "rest"}))
        for default in "", "rest":  # the output of the worker is in the same log
            await self.logged(
                f'a message type is suspect: test.Request.action: the default is "{default}" for the writer'
            )

    async def test_messages_wait_for_an_actor_that_starts(self):
        worker = self.start().spawn(in_process(command(), {"process.environment.FAIL_ONCE": self.folder / "failed"}))
        self.assertEqual(len({reply.pid for reply in await asyncio.gather(*(ask(worker) for _ in range(3)))}), 1)
        await self.logged("is restarted .*no model file")

    async def test_a_configured_pool_has_a_process_for_each_routee(self):
        deployed = {"router": "round-robin-pool", "router.instances": 2, "process.command": command()}
        system = self.start({f'actor.deployment."/pool".{key}': value for key, value in deployed.items()})
        system.register_actor("test.Worker", Worker)
        pool = system.spawn(motet.Props.of_type("test.Worker"), "pool")
        routees = (await pool.ask(motet.router.GetRoutees(), timeout=PATIENCE)).routees
        self.assertEqual(len({(await ask(routee)).pid for routee in routees} - {os.getpid()}), 2)


class Failures(Fixture):
    async def test_a_process_that_ends_is_restarted(self):
        worker = self.spawn(command())
        pids = [(await ask(worker)).pid]
        for end, text in (
            (lambda: os.kill(pids[-1], signal.SIGKILL), r"was ended by signal 9 \(Killed\)"),
            (lambda: worker.tell(Request("exit")), "exited with code 7"),
            (lambda: worker.tell(Request("close")), "exited with code 0"),
        ):
            end()
            await self.logged(rf"worker process {pids[-1]} \(/usr/bin/python3\) {text}")
            self.assertFalse(exists(pids[-1]))
            pids.append((await ask(worker)).pid)
            self.assertEqual(len(set(pids)), len(pids))

    async def test_a_failed_handler_keeps_its_process(self):
        worker = self.spawn(command())
        pid = (await ask(worker)).pid
        worker.tell(Request("raise"))
        self.assertEqual((await ask(worker)).pid, pid)

    async def test_a_running_process_is_replaced_with_its_sibling(self):
        system = self.start()
        worker = system.spawn(in_process(command()))
        pid = (await ask(worker)).pid
        system.spawn(in_process(command(), {"supervision.strategy": "all-for-one"})).tell(Request("exit"))
        await until(lambda: not exists(pid))
        self.assertNotEqual((await ask(worker)).pid, pid)

    async def test_an_actor_that_cannot_start_is_a_failure(self):
        props = motet.Props.of_type("test.Worker", "too", "many")
        self.start().spawn(in_process(command(), {"supervision.directive": "stop"}, props))
        await self.logged(r"is stopped: worker process \d+ .*TypeError")

    async def test_restarts_pause_and_are_limited(self):
        self.spawn("sh -c 'cat /proc/uptime; exit 3'", {"supervision.max-retries": 3, "supervision.within": "1h"})
        await until(lambda: self.ended)
        await self.logged("exited with code 3", 4)
        starts = [float(match[1]) for match in await self.logged(r"\]: (\d+\.\d+) ", 4)]
        self.assertEqual(len(starts), 4)
        for pause, (before, after) in zip((0.1, 0.2, 0.4), itertools.pairwise(starts), strict=True):
            self.assertGreater(after - before, pause - 0.02)  # a slow machine only makes it longer

    async def test_resume_pauses_as_a_restart_does(self):
        self.spawn("false", {"supervision.directive": "resume"})
        await self.logged(r"is restarted in 200 ms: worker process \d+ \(false\) exited with code 1")

    async def test_a_process_must_register_the_type_in_time(self):
        self.spawn("sleep 3600", {"process.start-timeout": "50ms", "supervision.directive": "stop"})
        failure = await self.logged(
            r"worker process (\d+) \(sleep\): it has not started a system within process.start-timeout"
        )
        self.assertFalse(exists(failure[0][1]))

    async def test_a_file_that_cannot_run_is_a_failure(self):
        (self.folder / "text").write_text("not a program")
        (self.folder / "text").chmod(0o700)
        self.spawn("./text", {"process.directory": self.folder, "supervision.directive": "stop"})
        await self.logged('cannot start ".*text": Exec format error')

    async def test_spawn_rejects_what_cannot_work(self):
        plain = self.start()
        for system, props, text in (
            (plain, in_process("no-such-program"), 'the program "no-such-program" was not found in PATH'),
            (plain, in_process("'open"), "with closed quotes"),
            (plain, in_process("true", {"process.directory": "/no/such"}), "is not a directory"),
            (plain, in_process("true", props=motet.Props(Worker)), "must name a type"),
            (plain, in_process("true", props=motet.Props.of_type("test.Worker", bytes(40_000))), "bytes of arguments"),
            (plain, in_process("true", {"singleton": "on"}), "fencing cannot stop it"),
            (plain, in_process("true", {"remote": "motet.tcp://motet@127.0.0.1:1"}), "leave out one of the two"),
            (self.start({"remote.enabled": "off"}), in_process("true"), "remote.enabled is off"),
            (self.start({"remote.untrusted-mode": "on"}), in_process("true"), "give it keys"),
        ):
            with self.subTest(text), self.assertRaisesRegex(motet.Error, text):
                system.spawn(props)


class End(Fixture):
    async def test_an_idle_process_ends_and_starts_again(self):
        worker = self.spawn(command(), {"process.idle-timeout": "100ms"})
        pid = (await ask(worker)).pid
        await until(lambda: not exists(pid))
        self.assertNotEqual((await ask(worker)).pid, pid)
        self.assertEqual(self.log.problems() + self.ended, [])

    async def test_the_process_ends_with_its_parent(self):
        parent = self.spawn(command())
        pid = (await ask(parent)).pid
        parent.tell(motet.PoisonPill())
        await until(lambda: not exists(pid))
        await self.logged("the actor has stopped")
        self.assertEqual(self.log.problems(), [])

    async def test_the_process_ends_with_its_actor(self):
        pid = (await ask(self.spawn(command()), "stop")).pid
        await until(lambda: self.ended)
        self.assertFalse(exists(pid))

    async def test_a_poison_pill_follows_earlier_messages(self):
        worker = self.start().spawn(in_process(command()))
        reply = asyncio.ensure_future(ask(worker))
        await asyncio.sleep(0)  # lets it send
        worker.tell(motet.PoisonPill())
        pid = (await reply).pid
        await until(lambda: not exists(pid))

    async def test_close_kills_a_process_that_does_not_exit(self):
        system = self.start()
        pid = (await ask(system.spawn(in_process(command("stubborn"), {"process.stop-timeout": "300ms"})))).pid
        await system.close()
        self.assertFalse(exists(pid))

    def with_children(self):
        """Returns a command and a function for the ids of its children. One leaves its group, and one is a daemon."""
        note = f'trap "" HUP; echo $$ >> {self.folder}/children; exec sleep 3600'
        start = f"sh -c '{note}' & setsid sh -c '{note}' & (setsid sh -c '{note}' &); "
        start += f"until [ $(cat {self.folder}/children | wc -l) = 3 ]; do :; done"
        (self.folder / "children").touch()
        line = shlex.join(["sh", "-c", f"{start}; exec {command()}"])
        return line, lambda: [int(pid) for pid in (self.folder / "children").read_text().split()]

    async def test_the_children_of_a_worker_end_when_it_crashes(self):
        line, children = self.with_children()
        worker = self.spawn(line, {"supervision.directive": "stop"})
        pid = (await ask(worker)).pid
        self.assertEqual([runs(child) for child in children()], 3 * [True])
        os.kill(pid, signal.SIGKILL)
        await until(lambda: not any(map(runs, children())))

    async def test_no_process_outlives_a_killed_parent(self):
        with_children, children = self.with_children()
        wrapped = shlex.join(["sh", "-c", command("stubborn") + "; true"])
        parents = [
            await asyncio.create_subprocess_exec(
                *PROGRAMS["python"], "parent", line, stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
            for line in (with_children, wrapped)
        ]
        pids = [int((await parent.stdout.readline()).split()[-1]) for parent in parents]
        pids += children()
        self.assertEqual([runs(pid) for pid in pids], 5 * [True])
        os.kill(pids[0], signal.SIGSTOP)  # it cannot end itself
        for parent in parents:
            parent.kill()
            await parent.communicate()
        await until(lambda: not any(map(runs, pids)))


class Surroundings(Fixture):
    async def test_a_new_log_level_reaches_a_running_worker_past_the_level_of_the_logger(self):
        logger = logging.Logger("engine", logging.CRITICAL)
        logger.addHandler(self.log)
        system = motet.System({"control.socket": str(self.folder / "socket")}, log=logger)
        self.addAsyncCleanup(system.close)
        quiet = {"process.environment.MOTET_LOG__LEVEL": "off", "process.environment.MOTET_LOG__FAILURE_COUNT": "1000"}
        worker = system.spawn(in_process(command(), quiet))
        first = await ask(worker)
        change = [BUILD / "cli/motet", "log-level", "info", "--socket", self.folder / "socket"]
        await asyncio.to_thread(subprocess.run, change, check=True, capture_output=True)
        async with asyncio.timeout(PATIENCE):
            while not self.log.find(rf"\[{first.pid}\]: Traceback"):
                with self.assertRaises(motet.Error):
                    await ask(worker, "raise")
                await asyncio.sleep(0.1)

    async def test_output_goes_to_the_log(self):
        script = 'echo "$GREETING from $(pwd)"; echo problem >&2; printf unfinished'
        settings = {
            "process.environment.GREETING": "good day",
            "process.directory": "/usr",
            "supervision.directive": "stop",
        }
        self.spawn(shlex.join(["sh", "-c", script]), settings)
        for line in "INFO {}good day from /usr", "WARNING {}problem", "INFO {}unfinished":
            await self.logged("^" + line.format(r"motet: /user/parent/child \[\d+\]: ") + "$")

    async def test_dropped_lines_are_reported_during_silence(self):
        self.spawn("sh -c 'seq 3000; exec sleep 3600'", {"process.start-timeout": "0s"})
        await self.logged("lines were dropped")

    async def test_endless_output_does_not_delay_the_end(self):
        self.spawn("yes", {"process.start-timeout": "200ms", "supervision.directive": "stop"})
        await until(lambda: self.ended)

    async def test_descriptors_and_signals_are_not_inherited(self):
        with open("/dev/zero") as file:
            os.set_inheritable(file.fileno(), True)
            self.spawn("sh -c 'echo $$; exec sleep 3600'")
            pid = (await self.logged(r"\]: (\d+)$"))[0][1]
        await until(lambda: sorted(os.listdir(f"/proc/{pid}/fd")) == ["0", "1", "2", "3"])
        self.spawn("grep -E 'SigBlk|SigIgn' /proc/self/status", {"supervision.directive": "stop"})
        for mask in await self.logged(r"Sig(?:Blk|Ign):.*([0-9a-f]{16})$", 2):
            self.assertEqual(int(mask[1], 16) & 0x7FFFFFFF, 0)  # the C library owns the next two


class Security(Fixture):
    def with_keys(self):
        """The list has the key of the parent only for the port of the parent."""
        port = reserve_port(self)
        motet.create_keys(self.folder / "key")
        (self.folder / "authorized").write_text(f"{(self.folder / 'key.pub').read_text().strip()} 127.0.0.1:{port}\n")
        (self.folder / "authorized").chmod(0o644)
        return {
            "remote.port": port,
            "remote.curve.key-file": str(self.folder / "key"),
            "remote.curve.authorized-keys-file": str(self.folder / "authorized"),
        }

    async def test_with_keys_only_the_parent_reaches_the_worker(self):
        system = self.start(self.with_keys())
        await ask(system.spawn(in_process(command(), {"process.environment.MOTET_REMOTE__CURVE__ENABLED": "off"})))
        (address,) = (peer.address for peer in system.peers())
        motet.create_keys(self.folder / "other")
        (self.folder / "known").write_text((self.folder / "key.pub").read_text().strip() + " *\n")
        (self.folder / "known").chmod(0o644)
        stranger = self.start(
            {
                "remote.curve.key-file": str(self.folder / "other"),
                "remote.curve.authorized-keys-file": str(self.folder / "known"),
            }
        )
        stranger.ref(f"{address}/user/$worker").tell(Request("exit"))
        await self.logged(r"\]: .*refused a connection .* which is not in remote.curve.authorized-keys-file")

    async def test_the_worker_ignores_the_ports_of_its_parent(self):
        system = self.start(
            {
                "remote.tcp": "off",
                "remote.ipc.directory": str(self.folder),
                "remote.ipc.name": "parent",
                "remote.cookie": "secret",
            }
        )
        inherited = {
            "REMOTE__IPC__NAME": "parent",
            "HTTP__ENABLED": "on",
            "HTTP__HOST": "192.0.2.1",
            "CLUSTER__SEED_NODES": system.address,
        }
        await ask(
            system.spawn(
                in_process(command(), {f"process.environment.MOTET_{key}": value for key, value in inherited.items()})
            )
        )


if __name__ == "__main__":
    unittest.main()
