#!/usr/bin/env python3
"""Runs a PostgreSQL server in a temporary folder: postgres.py [--pgbouncer | --pgpool] COMMAND [ARGUMENT ...]

The command finds the URL in POSTGRES_URL, and psql in its PATH. POSTGRES_CONTROL is the number of a socket. It takes
lines with stop, start, restart, kill, pause or resume, and answers each with an empty line when that is done.
POSTGRES_STORE_URL leads through the pooler, if there is one. Pgpool-II sends queries to a standby that replays nothing.

As a module: `with Postgres() as server`. `scripts/lib/setup test postgres` unpacks the programs.
"""

import contextlib
import os
import pathlib
import pwd
import random
import re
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
    raise RuntimeError("PostgreSQL is missing; run scripts/lib/setup test")


def hand_over(folder, programs):
    """The server refuses to run as root, so root gives the folder to another account.

    Returns the options of subprocess for that account, and a folder of the programs to which it has access.
    """
    if os.geteuid() != 0:
        return {}, programs
    if programs.is_relative_to(TOOLS):
        for part in "usr/lib/postgresql", "usr/share/postgresql":
            shutil.copytree(TOOLS / part, folder / part, symlinks=True, ignore=shutil.ignore_patterns("bitcode", "man"))
        programs = folder / programs.relative_to(TOOLS)
    account = pwd.getpwuid(65534)
    os.chown(folder, account.pw_uid, account.pw_gid)
    return {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}, programs


def free_port(host):
    """Returns a port that stays free while its server is stopped.

    It is below those of outgoing connections, and an abstract socket keeps other tests from choosing it too.
    """
    for port in random.SystemRandom().sample(range(10000, 20000), 100):
        with socket.socket() as probe, socket.socket(socket.AF_UNIX) as claim, contextlib.suppress(OSError):
            claim.bind(f"\0motet-test-port-{port}")
            probe.bind((host, port))
            claim.detach()  # it stays open until this process ends
            return port
    raise RuntimeError(f"no port is free on {host}")


def state_and_parent(process):
    try:
        state, parent = pathlib.Path(f"/proc/{process}/stat").read_text(errors="replace").rpartition(")")[2].split()[:2]
        return state, int(parent)
    except OSError, ValueError:
        return "Z", 0


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"PostgreSQL has not {what} within {PATIENCE} s")
        time.sleep(0.02)


class Postgres:
    """A server with full durability, on an address of this machine. Keywords are its settings, such as
    max_connections=200. With standby_of, it follows that server, and must end before it."""

    def __init__(self, host="127.0.0.1", standby_of=None, **settings):
        self.host, self.port, self._origin = host, free_port(host), standby_of
        self.user, self.database = "motet", "postgres"
        self.password = standby_of.password if standby_of else secrets.token_hex(12)
        self.url = f"postgresql://{self.user}:{self.password}@{host}:{self.port}/{self.database}"
        self.programs = standby_of.programs if standby_of else find_programs()
        self._settings = {
            "listen_addresses": host,
            "port": self.port,
            "unix_socket_directories": "",
            "jit": "off",
            "max_standby_streaming_delay": -1,  # a standby that catches up after a pause would cancel queries at once
            "max_standby_archive_delay": -1,
            **settings,
        }
        self.environment = {"LC_ALL": "C", "TZ": "UTC"}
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
        self._account, self.programs = hand_over(self.folder, self.programs)
        (self.folder / "password").write_text(self.password)
        (self.folder / "password").chmod(0o644)
        if self._origin:
            self.follow(self._origin)
            return
        if self._run(
            "initdb", "--no-sync", "--no-locale", "--encoding=UTF8", f"--username={self.user}", "--pwfile=password"
        ).wait():
            raise RuntimeError("initdb has failed:\n" + self.log())
        (self.folder / "data/pg_hba.conf").write_text("host all,replication all all scram-sha-256\n")

    def _run(self, program, *arguments):
        with open(self.folder / "log", "a") as log:
            return subprocess.Popen(
                [self.programs / program, "-D", self.folder / "data", *arguments],
                cwd=self.folder,
                env=self.environment,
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

    def follow(self, primary):
        """Replaces the data with a copy of that of the primary, and starts as its standby."""
        self._end(signal.SIGQUIT)
        shutil.rmtree(self.folder / "data", ignore_errors=True)
        if self._run("pg_basebackup", "--no-sync", "--checkpoint=fast", "-R", "-d", primary.url).wait():
            raise RuntimeError("pg_basebackup has failed:\n" + self.log())
        self.start()
        wait_until(lambda: primary.sql("SELECT state FROM pg_stat_replication") == "streaming", "begun to replicate")

    def catch_up(self, primary):
        """Makes a standby replay all that the primary has written so far."""
        position = primary.sql("SELECT pg_current_wal_flush_lsn()")
        self.sql("SELECT pg_wal_replay_resume()")
        wait_until(lambda: self.sql(f"SELECT pg_last_wal_replay_lsn() >= '{position}'") == "t", "caught up")

    def lag(self):
        """A standby still stores what it receives, but its queries see no further change until catch_up()."""
        self.sql("SELECT pg_wal_replay_pause()")
        wait_until(lambda: self.sql("SELECT pg_get_wal_replay_pause_state()") == "paused", "paused its replay")

    def promote(self):
        """Ends the sessions that hold up the replay. A pooler can keep one in mid-query until it sees a new primary."""
        self.sql("SELECT pg_wal_replay_resume(); SELECT pg_promote(false)")
        is_held_up = """EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
            AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event LIKE 'RecoveryConflict%'))"""
        others = "backend_type = 'client backend' AND pid <> pg_backend_pid()"

        def is_promoted():
            self.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {others} AND {is_held_up}")
            return self.sql("SELECT pg_is_in_recovery()") == "f"

        try:
            wait_until(is_promoted, "been promoted")
        except TimeoutError as error:
            error.add_note(self.sql("SELECT backend_type, state, wait_event, query FROM pg_stat_activity"))
            error.add_note(self.log()[-4000:])
            raise

    def sql(self, statement, through=None):
        """Returns the rows as lines, with | between their values. through: a pooler."""
        url = (through or self).url
        return subprocess.check_output([self.programs / "psql", "-XAtq", "-c", statement, url], text=True).strip()

    def log(self):
        return (self.folder / "log").read_text(errors="replace")


def url_of(*hosts):
    """Returns a URL that lists these servers or poolers."""
    return hosts[0].url.replace(
        f"@{hosts[0].host}:{hosts[0].port}", "@" + ",".join(f"{h.host}:{h.port}" for h in hosts)
    )


def change_routine(server, name, pattern, replacement):
    """Edits a function or procedure of the store. The pattern must match once, so a change of the SQL is noticed."""
    changed, count = re.subn(pattern, replacement, server.sql(f"SELECT pg_get_functiondef('{name}'::regproc)"))
    assert count == 1, f"{name} has {count} matches of {pattern}"
    server.sql(changed)


def remove_fence(server):
    """Makes the store accept repeated commits, and those of a node that has lost its claim."""
    for refusal in "a claim", "the last commit":
        change_routine(server, "motet.commit", f"RAISE '{refusal} [^;]*;", "NULL;")


class Pooler:
    """A connection pooler. It keeps its files in the folder of its first server, and must end before that."""

    def __init__(self, program, server):
        self.host, self.port, self._server = server.host, free_port(server.host), server
        self.url = server.url.replace(f":{server.port}/", f":{self.port}/")
        self.folder = server.folder / program
        self.folder.mkdir()
        self.folder.chmod(0o777)
        found = shutil.which(program, path=f"{TOOLS}/usr/sbin:{os.environ['PATH']}:/usr/sbin")
        if not found:
            raise RuntimeError(f"{program} is missing; run scripts/lib/setup postgres")
        self._command = [shutil.copy(found, self.folder)]  # its account may have no access to the repository
        self._process = None

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_):
        self.kill()

    def _write(self, name, text):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o666)
        return self.folder / name

    def _is_ready(self):
        if self._process.poll() is not None:
            raise RuntimeError("the pooler has ended:\n" + (self.folder / "log").read_text(errors="replace")[-4000:])
        command = [self._server.programs / "psql", "-Xc", "SELECT 1", self.url]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def start(self):
        """Returns when a query has passed."""
        with open(self.folder / "log", "a") as log:
            self._process = subprocess.Popen(
                self._command,
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                **self._server._account,
            )
        wait_until(self._is_ready, "answered through its pooler")

    def kill(self):
        """Ends it at once, without waiting for its clients."""
        if self._process is not None:
            self._process.send_signal(self.STOP)
            self._process.wait(PATIENCE)


class PgBouncer(Pooler):
    """In transaction mode, where the statements of one client can run in different sessions."""

    STOP = signal.SIGKILL  # it has no handler for SIGQUIT, which a job in the background of a script ignores

    def __init__(self, server):
        super().__init__("pgbouncer", server)
        users = self._write("users", f'"{server.user}" "{server.password}"\n')
        settings = f"""[databases]
* = host={server.host} port={server.port}
[pgbouncer]
listen_addr = {self.host}
listen_port = {self.port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {users}
pool_mode = transaction
server_round_robin = 1
server_login_retry = 1
"""
        self._command.append(self._write("pgbouncer.ini", settings))


class Pgpool(Pooler):
    """Sends each query that it takes for read-only to the standby. It detaches a server that fails, and waits for
    the promotion of the other. After kill() and start(), it uses both again."""

    STOP = signal.SIGQUIT  # which ends its children too

    def __init__(self, first, second):
        super().__init__("pgpool", first)
        settings = {
            "backend_clustering_mode": "streaming_replication",
            "load_balance_mode": "on",
            "database_redirect_preference_list": f"{first.database}:standby",
            "allow_sql_comments": "on",  # so that it ignores the hint NO LOAD BALANCE
            "num_init_children": 12,
            "listen_addresses": self.host,
            "port": self.port,
            "pcp_listen_addresses": "",
            "pool_passwd": self._write("passwords", f"{first.user}:TEXT{first.password}\n"),
            "pid_file_name": self.folder / "pid",
            "health_check_period": 1,
            "health_check_timeout": PATIENCE,
        }
        for check in "sr_check", "health_check":
            settings |= {f"{check}_user": first.user, f"{check}_password": first.password}
        for name in "socket_dir", "unix_socket_directories", "pcp_socket_dir", "logdir":  # 4.4 has renamed the first
            settings[name] = self.folder
        for number, server in enumerate((first, second)):
            settings |= {f"backend_hostname{number}": server.host, f"backend_port{number}": server.port}
            settings[f"backend_weight{number}"] = 1
        file = self._write("pgpool.conf", "".join(f"{name} = '{value}'\n" for name, value in settings.items()))
        self._command += ["--dont-detach", "--discard-status", "-f", file, "-F", self._write("pcp.conf", "")]


def main(command):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    control, remote = socket.socketpair()
    with Postgres() as server, contextlib.ExitStack() as stack:
        entrance = server
        if command[0] == "--pgbouncer":
            entrance = stack.enter_context(PgBouncer(server))
        elif command[0] == "--pgpool":
            standby = stack.enter_context(Postgres(standby_of=server))
            standby.lag()
            entrance = stack.enter_context(Pgpool(server, standby))
        command = command if entrance is server else command[1:]
        variables = {
            "POSTGRES_URL": server.url,
            "POSTGRES_STORE_URL": entrance.url,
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
