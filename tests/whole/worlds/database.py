"""The store of the real world: PostgreSQL with a synchronous standby, whose queries always lag, and poolers."""

import contextlib
import pathlib
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "durable"))

from postgres import PgBouncer, Pgpool, Postgres, url_of  # noqa: E402

# No fault kills the machine, so the disk would only add the delays of other tests.
SETTINGS = {"fsync": "off", "wal_keep_size": "256MB", "wal_retrieve_retry_interval": "200ms"}


class Database:
    """Its methods block. Those with `seconds` are faults, and return when all is well again."""

    def __init__(self, stack: contextlib.ExitStack):
        self.primary = stack.enter_context(Postgres(**SETTINGS))
        self.standby = stack.enter_context(Postgres(standby_of=self.primary, **SETTINGS))
        servers = [self.primary, self.standby]
        self.pgpool = stack.enter_context(Pgpool(*servers))
        self.url = url_of(*servers)
        #: The three ways to the primary. Each is what a URL lists.
        self.ways = [[self.pgpool], [stack.enter_context(PgBouncer(each)) for each in servers], servers]
        self._wait_for_standby(True)
        self._lag_anew()

    def url_through(self, ports: list[int]) -> str:
        login, _, _ = self.url.partition("@")
        return f"{login}@{','.join(f'127.0.0.1:{port}' for port in ports)}/{self.primary.database}"

    def stop(self, seconds: float):
        self.primary.stop()
        self._start_after(seconds)

    def kill(self, seconds: float):
        self.primary.kill()
        self._start_after(seconds)

    def freeze(self, seconds: float):
        self.primary.pause()
        time.sleep(seconds)
        self.primary.resume()

    def end_sessions(self, seconds: float):
        others = "backend_type = 'client backend' AND pid <> pg_backend_pid()"
        for _ in range(1 + int(2 * seconds)):
            self.primary.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {others}")
            time.sleep(0.4)
        self._attach_both()

    def fail_over(self, seconds: float):
        self.primary.kill()
        time.sleep(seconds)
        self.standby.start()
        self.standby.promote()
        self.primary, self.standby = self.standby, self.primary
        self._wait_for_standby(True)
        self.standby.follow(self.primary)
        self._lag_anew()
        self._attach_both()

    def lose_commits(self, seconds: float):
        """Fails over to a standby that has missed this time."""
        self.standby.stop()
        self._wait_for_standby(False)
        time.sleep(seconds)
        self.fail_over(0)

    def _start_after(self, seconds: float):
        time.sleep(seconds)
        self.primary.start()
        self._attach_both()  # first, because an old session of the pooler could hold up the replay
        self._lag_anew()  # a standby does not connect again while its replay is paused

    def _wait_for_standby(self, waits: bool):
        self.primary.sql(f"ALTER SYSTEM SET synchronous_standby_names = '{'*' if waits else ''}'")
        self.primary.sql("SELECT pg_reload_conf()")

    def _lag_anew(self):
        """Gives the standby states that are plausible, and soon outdated."""
        self.standby.catch_up(self.primary)
        self.standby.lag()

    def _attach_both(self):
        """Pgpool-II never takes back a server that has failed."""
        self.pgpool.kill()
        self.pgpool.start()
