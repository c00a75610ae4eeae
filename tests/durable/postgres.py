#!/usr/bin/python3
"""Runs a PostgreSQL server in a temporary folder: postgres.py COMMAND [ARGUMENT ...]

The command finds the URL in POSTGRES_URL, and psql in its PATH. POSTGRES_CONTROL is the number of a socket. It takes
lines with stop, start, restart, kill, pause or resume, and answers each with an empty line when that is done.

As a module: `with Postgres() as server`. `scripts/lib/setup postgres` unpacks the programs.
"""

import contextlib
import os
import pathlib
import pwd
import random
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "build/tools"
PATIENCE = 180  # seconds


def find_programs():
    for root in TOOLS, pathlib.Path("/"):
        if found := sorted(root.glob("usr/lib/postgresql/*/bin/initdb")):
            return found[-1].parent
    if found := shutil.which("initdb"):
        return pathlib.Path(found).resolve().parent
    raise RuntimeError("PostgreSQL is missing; run scripts/lib/setup postgres")


def free_port(host):
    """Returns a port below those of outgoing connections, which could take it while the server is stopped."""
    for port in random.SystemRandom().sample(range(10000, 20000), 100):
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind((host, port))
            return port
    raise RuntimeError(f"no port is free on {host}")


def state_and_parent(process):
    try:
        state, parent = pathlib.Path(f"/proc/{process}/stat").read_text(errors="replace").rpartition(")")[2].split()[:2]
        return state, int(parent)
    except (OSError, ValueError):
        return "Z", 0


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"PostgreSQL has not {what} within {PATIENCE} s")
        time.sleep(0.02)


class Postgres:
    """A server with full durability, on an address of this machine. Keywords are its settings, such as
    max_connections=200."""

    def __init__(self, host="127.0.0.1", **settings):
        self.host, self.port = host, free_port(host)
        self.user, self.password, self.database = "motet", secrets.token_hex(12), "postgres"
        self.url = f"postgresql://{self.user}:{self.password}@{host}:{self.port}/{self.database}"
        self.programs = find_programs()
        self._settings = {
            "listen_addresses": host,
            "port": self.port,
            "unix_socket_directories": "",
            "jit": "off",
            **settings,
        }
        self._process = None

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="motet-postgres-"))
        try:
            self._create()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._end(signal.SIGQUIT)
        shutil.rmtree(self.folder)

    def _create(self):
        self._account = {}
        (self.folder / "password").write_text(self.password)
        (self.folder / "password").chmod(0o644)
        if os.geteuid() == 0:  # the server refuses to run as root
            account = pwd.getpwuid(65534)
            self._account = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
            if self.programs.is_relative_to(TOOLS):  # that account may have no access to the repository
                for part in "usr/lib/postgresql", "usr/share/postgresql":
                    shutil.copytree(
                        TOOLS / part, self.folder / part, symlinks=True, ignore=shutil.ignore_patterns("bitcode", "man")
                    )
                self.programs = self.folder / self.programs.relative_to(TOOLS)
            os.chown(self.folder, account.pw_uid, account.pw_gid)
        if self._run(
            "initdb", "--no-sync", "--no-locale", "--encoding=UTF8", f"--username={self.user}", "--pwfile=password"
        ).wait():
            raise RuntimeError("initdb has failed:\n" + self.log())
        (self.folder / "data/pg_hba.conf").write_text("host all all all scram-sha-256\n")

    def _run(self, program, *arguments):
        with open(self.folder / "log", "a") as log:
            return subprocess.Popen(
                [self.programs / program, "-D", self.folder / "data", *arguments],
                cwd=self.folder,
                env={"LC_ALL": "C", "TZ": "UTC"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                **self._account,
            )

    def _is_ready(self):
        if self._process.poll() is not None:
            raise RuntimeError("PostgreSQL has ended:\n" + self.log()[-4000:])
        with contextlib.suppress(FileNotFoundError):
            words = (self.folder / "data/postmaster.pid").read_text().split()
            return words[:1] == [str(self._process.pid)] and words[-1] == "ready"

    def _signal_all(self, number):
        """Each process of the server has its own group. Returns them."""
        parent = self._process.pid
        self._process.send_signal(signal.SIGSTOP)  # so that it starts no further one
        wait_until(lambda: state_and_parent(parent)[0] in "TZ", "paused")
        processes = [
            int(name) for name in os.listdir("/proc") if name.isdigit() and state_and_parent(name)[1] == parent
        ] + [parent]
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, number)
        return processes

    def _end(self, number):
        if self.is_running():
            self.resume()
            self._process.send_signal(number)
            self._process.wait(PATIENCE)

    def is_running(self):
        return self._process is not None and self._process.poll() is None

    def start(self):
        """Returns when the server accepts connections. It keeps its port and its data."""
        if not self.is_running():
            self._process = self._run("postgres", *(f"--{name}={value}" for name, value in self._settings.items()))
            wait_until(self._is_ready, "started")

    def stop(self):
        """Ends all sessions, and shuts down cleanly."""
        self._end(signal.SIGINT)

    def restart(self):
        self.stop()
        self.start()

    def kill(self):
        """Sends SIGKILL to all processes. The next start recovers from the log."""
        if self.is_running():
            processes = self._signal_all(signal.SIGKILL)
            self._process.wait()
            wait_until(lambda: all(state_and_parent(process)[0] == "Z" for process in processes), "ended")

    def pause(self):
        """Sends SIGSTOP to all processes. Connections stay open."""
        processes = self._signal_all(signal.SIGSTOP)
        wait_until(lambda: all(state_and_parent(process)[0] in "TZ" for process in processes), "paused")

    def resume(self):
        self._signal_all(signal.SIGCONT)

    def sql(self, statement):
        """Returns the rows as lines, with | between their values."""
        return subprocess.check_output([self.programs / "psql", "-XAtq", "-c", statement, self.url], text=True).strip()

    def log(self):
        return (self.folder / "log").read_text(errors="replace")


def main(command):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    control, remote = socket.socketpair()
    with Postgres() as server:
        variables = {
            "POSTGRES_URL": server.url,
            "POSTGRES_CONTROL": str(remote.fileno()),
            "PATH": f"{server.programs}:{os.environ['PATH']}",
        }
        child = subprocess.Popen(command, env=os.environ | variables, pass_fds=[remote.fileno()])
        remote.close()
        try:
            for line in control.makefile():
                getattr(server, line.strip())()
                control.sendall(b"\n")
            return child.wait()
        finally:
            child.kill()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
