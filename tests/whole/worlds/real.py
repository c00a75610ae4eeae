"""The real world: hosts are processes in Python, Go and Java, with the default timing, and the store is PostgreSQL.

A plan takes as long as it says, and its timing differs each time. Its seed also chooses the language of each process,
the way of each host to the database, and the form of each fault. The logs of the latest run of a seed stay in the
build's folder, under whole/SEED.
"""

import asyncio
import contextlib
import csv
import ctypes
import dataclasses
import io
import json
import logging
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from history import Run
from plan import STORE_FAULTS, Event, Plan
from programs.host import stage_in
from programs.program import Release
from worlds.database import Database
from worlds.languages import BUILD, LANGUAGES, environment_with
from worlds.network import CALLER, TABLE, Network, new_listener, settings_behind
from worlds.world import PRELUDE, World, problems_in

import motet


@dataclasses.dataclass
class Host:
    process: subprocess.Popen
    socket: str  # for commands
    relays: list[asyncio.Server]


class Real(World):
    def __init__(self, plan: Plan):
        self._plan, self._network = plan, Network()
        self._hosts: dict[int, Host] = {}
        self._starts = 0
        self._delay = 0  # for so long, this process has had to wait for a processor since the last look at the console
        self._logs = BUILD / f"whole/{plan.seed}"
        shutil.rmtree(self._logs, ignore_errors=True)
        self._logs.mkdir(parents=True)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # so that the servers end too

        with contextlib.ExitStack() as stack:
            self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="motet-whole-")))
            (self._folder / "runs").touch()
            self._commands = {name: prepare(plan, self._folder) for name, prepare in LANGUAGES.items()}
            self._database = Database(stack)
            self._listener = stack.enter_context(new_listener())
            self._stack = stack.pop_all()

        # Processes need longer to start than the nodes of the kit.
        self.stage = stage_in(self._folder, time.time() + 2 * PRELUDE)
        self.releases = {"new": Release(self.stage, is_new=True)}
        self.settings = {"cluster.url": self._database.url, **settings_behind(self._listener)}

    def __enter__(self):
        log, logger = logging.FileHandler(self._logs / "caller.log"), logging.getLogger("motet")
        log.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(message)s"))
        logger.addHandler(log)
        logger.setLevel(logging.INFO)
        self._stack.callback(logger.removeHandler, log)
        (self._logs / "epoch").write_text(time.strftime("%F %T\n", time.localtime(self.stage.epoch)))
        return self

    def __exit__(self, error, *_):
        with self._stack:
            for host in self._hosts.values():
                host.process.kill()
                host.process.wait()
        for log in sorted(self._logs.glob("*.log")) if error else ():
            print(f"---- {log}", *log.read_text(errors="replace").splitlines()[-30:], sep="\n")

    def run(self, story):
        async def run_beside_the_relay():
            async with asyncio.timeout(self.PATIENCE - 100):  # a run that counts as hung ends no server
                await self._network.relay_to_node(self._listener, CALLER)
                stopwatch = asyncio.create_task(self._add_up_delays())
                try:
                    return await story
                finally:
                    stopwatch.cancel()

        return asyncio.run(run_beside_the_relay())

    async def _add_up_delays(self):
        while True:
            due = time.monotonic() + 0.1
            await asyncio.sleep(0.1)
            self._delay += time.monotonic() - due

    def _draw(self, choices, turn: int, what: str):
        """The first turns get each of the choices once, and so do the next."""
        round, place = divmod(turn, len(choices))
        return random.Random(f"{self._plan.seed} {what} {round}").sample(list(choices), len(choices))[place]

    async def start(self, host, release):
        number, self._starts = self._starts, self._starts + 1
        language, way = self._draw(LANGUAGES, number, "language"), self._draw(self._database.ways, host, "way")
        listener, to_table = new_listener(), [new_listener() for _ in way]
        relays = [await self._network.relay_to_node(listener, host)]
        for each, server in zip(to_table, way, strict=True):
            relays.append(await self._network.relay_to_table(each, host, server.port))
        settings = self._plan.options.settings | settings_behind(listener)
        settings |= {
            "cluster.url": self._database.url_through([each.getsockname()[1] for each in to_table]),
            "store.url": self._database.url_through([server.port for server in way]),
            "control.socket": f"{self._folder}/{number}.sock",
        }
        command = [*self._commands[language][release], self._folder, str(self.stage.epoch)]
        with open(self._logs / f"{number}-host{host}-{language}-{release}.log", "w") as log:
            process = subprocess.Popen(
                command, env=environment_with(settings), stdout=subprocess.PIPE, stderr=log, text=True
            )
        self._network.processes[host] = process.pid
        self._hosts[host] = Host(process, settings["control.socket"], relays)
        if address := (await asyncio.to_thread(process.stdout.readline)).strip():
            return address
        raise RuntimeError(f"the host in {language} has not started")

    async def stop(self, host, crashes):
        process = self._hosts[host].process
        process.send_signal(signal.SIGKILL if crashes else signal.SIGTERM)
        while process.poll() is None:
            await asyncio.sleep(0.01)
        for relay in self._hosts.pop(host).relays:
            relay.close()

    def has_ended(self, host):
        return self._hosts[host].process.poll() is not None

    async def disturb(self, fault: Event):
        chance, host = random.Random(f"{self._plan.seed} {fault.at}"), fault.host
        if fault.kind in STORE_FAULTS:
            database = self._database
            forms = {
                "store_away": [database.stop, database.kill, database.freeze, database.fail_over],
                "store_faults": [database.end_sessions],
                "old_members": [database.fail_over],  # the table cannot go back without the store, as in "restore"
                "restore": [database.lose_commits],
            }
            await asyncio.to_thread(chance.choice(forms[fault.kind]), fault.lasts)
            return []
        count = len(self._plan.options.hosts)
        others, neighbor = [*range(count), CALLER], (host + 1) % count
        hurting = self._network.hurting
        forms = {
            "split": [hurting("blocked", host, others)],
            "link": [hurting("blocked", host, [neighbor if neighbor != host else CALLER])],
            "lossy": [hurting("lossy", host, others)],
            "laggy": [hurting("laggy", host, others), frozen(self._hosts[host].process)],
            "unlisted": [hurting("blocked", host, [TABLE])],
        }
        with chance.choice(forms[fault.kind]):
            await asyncio.sleep(fault.lasts)
        return [host, neighbor] if fault.kind == "link" else [host]  # the cluster may give up either end of a link

    async def command(self, line):
        return (await control("motet_control_call_store", self._database.url, f"state {line}")).splitlines()

    async def query(self, sql):
        statement = f"SET search_path = motet; COPY ({sql}) TO STDOUT (FORMAT csv)"
        return list(csv.reader(io.StringIO(await asyncio.to_thread(self._database.primary.sql, statement))))

    async def execute(self, sql):
        try:
            await asyncio.to_thread(self._database.primary.sql, f"SET search_path = motet; {sql}")
        except subprocess.CalledProcessError:
            raise motet.Error(motet.Code.IO, "the database has not confirmed the statement") from None

    async def metrics(self, host):
        with contextlib.suppress(motet.Error):  # it is frozen, begins or ends
            return await control("motet_control_call", self._hosts[host].socket, "metrics")
        return ""

    def errors(self):
        return [line for log in self._logs.glob("*.log") for line in log.read_text(errors="replace").splitlines()]

    async def problems(self):
        # A console shows only one long pause, but many short ones hold up the relay just as much.
        own, self._delay = {("paused", "")} if self._delay > 1 else set(), 0
        return own.union(*map(problems_in, await asyncio.gather(*map(self.metrics, list(self._hosts)))))

    def runs(self):
        return [Run(**json.loads(line)) for line in (self._folder / "runs").read_text().split("\n")[:-1]]


@contextlib.contextmanager
def frozen(process: subprocess.Popen):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


async def control(function: str, target: str, command: str) -> str:
    """Calls a function of motet/control.h, which the Python package lacks."""
    library, reply = ctypes.CDLL(BUILD / "lib/libmotet.so"), ctypes.c_void_p()
    call = library[function]
    call.restype, library.motet_control_reply_text.restype = ctypes.c_void_p, ctypes.c_char_p
    arguments = target.encode(), command.encode(), ctypes.c_int64(5 * 10**9), ctypes.byref(reply)
    if error := await asyncio.to_thread(call, *arguments):
        library.motet_error_free(ctypes.c_void_p(error))
        raise motet.Error(motet.Code.UNREACHABLE, f"no answer to {command}")
    code, text = library.motet_control_reply_code(reply), library.motet_control_reply_text(reply).decode()
    library.motet_control_reply_free(reply)
    if code:
        raise motet.Error(motet.Code(code), text)
    return text
