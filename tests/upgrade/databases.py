"""The databases of shop.py, and their dumps as SQL."""

import abc
import contextlib
import json
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "stores"
PATIENCE = 180  # seconds
sys.path.insert(0, str(HERE.parent / "durable"))

from postgres import Postgres  # noqa: E402

type Row = dict[str, object]


def without_layout(sql: str) -> str:
    return " ".join(re.sub(r"--(?!\w).*", "", sql).split())


class Database(abc.ABC):
    """An empty database in a temporary folder. Its statements need no name of a schema."""

    url: str

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=folder))

    @abc.abstractmethod
    def run(self, statement: str) -> None: ...

    @abc.abstractmethod
    def rows(self, query: str) -> list[Row]: ...

    @abc.abstractmethod
    def formats(self) -> tuple[int, int]:
        """Returns the format of the store, and that of the table of members."""

    @abc.abstractmethod
    def definitions(self) -> list[str]:
        """Returns the SQL that the database has stored, without comments."""

    @abc.abstractmethod
    def dump(self, target: pathlib.Path) -> None:
        """Leaves out the rows of members, because the next node would wait until they have expired."""

    @abc.abstractmethod
    def restore(self, source: pathlib.Path) -> None: ...

    @contextlib.contextmanager
    def node(self, build: pathlib.Path, mode: str) -> Iterator[subprocess.Popen[str]]:
        with subprocess.Popen(
            [sys.executable, "-B", HERE / "shop.py", mode, self.url, self.folder],
            env={**os.environ, "PYTHONPATH": str(build / "python")},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                process.kill()


def wait_until_equal(node: subprocess.Popen[str], find: Callable[[], object], expected: object) -> None:
    deadline = time.monotonic() + PATIENCE
    while (found := find()) != expected:
        assert node.poll() is None, "the node has ended"
        assert time.monotonic() < deadline, f"found {found}, expected {expected}"
        time.sleep(0.5)


class SqliteDatabase(Database):
    FILES = {"motet.db": "sqlite.sql", "motet.db-members": "sqlite-members.sql"}

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder)
        self.url = f"sqlite:{self.folder}/motet.db"

    def _open(self, file: str = "motet.db") -> contextlib.closing[sqlite3.Connection]:
        return contextlib.closing(sqlite3.connect(self.folder / file, timeout=PATIENCE, autocommit=True))

    def run(self, statement: str) -> None:
        self.rows(statement)

    def rows(self, query: str, file: str = "motet.db") -> list[Row]:
        with self._open(file) as database:
            database.row_factory = sqlite3.Row
            return [dict(row) for row in database.execute(query)]

    def formats(self) -> tuple[int, int]:
        return tuple(self.rows("SELECT max(format) AS last FROM formats", file)[0]["last"] for file in self.FILES)

    def definitions(self) -> list[str]:
        query = "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL ORDER BY name"
        return [without_layout(row["sql"]) for file in self.FILES for row in self.rows(query, file)]

    def dump(self, target: pathlib.Path) -> None:
        for file, name in self.FILES.items():
            with self._open(file) as database:
                pragmas = [
                    f"PRAGMA {pragma} = {database.execute(f'PRAGMA {pragma}').fetchone()[0]};"
                    for pragma in ("application_id", "user_version")
                ]
                lines = [line for line in database.iterdump() if not line.startswith('INSERT INTO "members"')]
            (target / name).write_text("\n".join(pragmas + lines) + "\n")

    def restore(self, source: pathlib.Path) -> None:
        for file, name in self.FILES.items():
            (self.folder / file).touch(0o600)
            with self._open(file) as database:
                database.executescript((source / name).read_text())


class PostgresDatabase(Database):
    def __init__(self, folder: pathlib.Path, server: Postgres) -> None:
        super().__init__(folder)
        self._programs = server.programs
        server.sql(f"CREATE DATABASE {self.folder.name}")
        self.url = f"{server.url.rpartition('/')[0]}/{self.folder.name}"

    def _output(self, program: str, *arguments: str | pathlib.Path) -> str:
        return subprocess.check_output([self._programs / program, *arguments, self.url], text=True)

    def run(self, statement: str) -> str:
        return self._output("psql", "-XAtq", "-c", f"SET search_path = motet; {statement}")

    def rows(self, query: str) -> list[Row]:
        def value(found: object) -> object:
            return bytes.fromhex(found[2:]) if isinstance(found, str) and found.startswith("\\x") else found

        lines = self.run(f"SELECT to_jsonb(one) FROM ({query}) one").splitlines()
        return [{name: value(found) for name, found in json.loads(line).items()} for line in lines]

    def formats(self) -> tuple[int, int]:
        return tuple(int(self.run(f"SELECT max(format) FROM {kind}_formats")) for kind in ("store", "member"))

    def revision(self) -> int:
        """Returns that of the routines."""
        return int(self.run("SELECT obj_description('store_formats'::regclass)").removeprefix("routines").strip() or 0)

    def _dump(self, *options: str) -> str:
        """Leaves out the commands that only some versions of psql know, and which have a random key."""
        return re.sub(r"(?m)^\\(un)?restrict .*\n", "", self._output("pg_dump", "--no-owner", *options))

    def definitions(self) -> list[str]:
        return [without_layout(part) for part in re.split(r"\n--\n-- Name: .*", self._dump("--schema-only"))[1:]]

    def dump(self, target: pathlib.Path) -> None:
        text = self._dump("--column-inserts", "--exclude-table-data=motet.members", "--exclude-table-data=motet.beats")
        (target / "postgres.sql").write_text(re.sub(r"(?m)^--\n-- .*\n--\n\n+", "", text).rstrip() + "\n")

    def restore(self, source: pathlib.Path) -> None:
        self._output("psql", "-Xq", "-1", "-v", "ON_ERROR_STOP=1", "-f", source / "postgres.sql")
