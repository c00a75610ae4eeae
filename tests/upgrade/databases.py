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
from collections.abc import Iterator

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
    def tables(self) -> dict[str, list[Row]]:
        """Returns the rows of each table, including those for members."""

    @abc.abstractmethod
    def keeping(self, table: str, condition: str = "true") -> contextlib.AbstractContextManager[None]:
        """Makes each transaction fail that deletes such a row, so that work stays half done."""

    @abc.abstractmethod
    def formats(self) -> tuple[int, int]:
        """Returns the format of the store, and that of the table of members."""

    @abc.abstractmethod
    def definitions(self) -> list[str]:
        """Returns the SQL that the database has stored, without comments."""

    @abc.abstractmethod
    def dump(self, target: pathlib.Path) -> None: ...

    @abc.abstractmethod
    def restore(self, source: pathlib.Path) -> None: ...

    def counts(self, *selections: str) -> dict[str, int]:
        """Counts rows in one snapshot. A selection is a table, and perhaps a WHERE clause."""
        columns = (f"(SELECT count(*) FROM {rows}) AS n{place}" for place, rows in enumerate(selections))
        [row] = self.rows(f"SELECT {', '.join(columns)}")
        return {rows: row[f"n{place}"] for place, rows in enumerate(selections)}

    def wait_for(self, process: subprocess.Popen[str], expected: dict[str, int]) -> None:
        deadline = time.monotonic() + PATIENCE
        while True:
            has_ended, found = process.poll() is not None, self.counts(*expected)
            if found == expected:
                return
            problem = f"{type(self).__name__} has {dict(found.items() - expected.items())}, expected {expected}"
            assert not has_ended, f"{process.args} has ended, and {problem}"
            assert time.monotonic() < deadline, problem
            time.sleep(0.3)

    def command(self, build: pathlib.Path, *words: str) -> list[str | pathlib.Path]:
        return [build / "cli/motet", *words, "--store", self.url, "--timeout", str(PATIENCE)]

    def operate(self, build: pathlib.Path, *words: str) -> str:
        return subprocess.check_output(self.command(build, *words), text=True)

    @contextlib.contextmanager
    def node(self, build: pathlib.Path, mode: str) -> Iterator[subprocess.Popen[str]]:
        """Runs shop.py until it has made its first calls, and kills it at the end."""
        with subprocess.Popen(
            [sys.executable, "-B", HERE / "shop.py", mode, self.url, self.folder],
            env={**os.environ, "PYTHONPATH": str(build / "python")},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                assert process.stdout.readline() == "written\n", f"shop.py {mode} has failed in {type(self).__name__}"
                yield process
            finally:
                process.kill()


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

    def tables(self) -> dict[str, list[Row]]:
        query = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'"
        names = [(row["name"], file) for file in self.FILES for row in self.rows(query, file)]
        return {name: self.rows(f"SELECT * FROM {name}", file) for name, file in names}

    @contextlib.contextmanager
    def keeping(self, table: str, condition: str = "true") -> Iterator[None]:
        self.run(
            f"CREATE TRIGGER keep_{table} BEFORE DELETE ON {table} WHEN {condition}"
            " BEGIN SELECT RAISE(ABORT, 'kept'); END"
        )
        yield
        self.run(f"DROP TRIGGER keep_{table}")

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
                lines = list(database.iterdump())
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

    def tables(self) -> dict[str, list[Row]]:
        query = "SELECT schemaname, tablename FROM pg_tables WHERE schemaname LIKE 'motet%'"
        return {
            row["tablename"]: self.rows(f"SELECT * FROM {row['schemaname']}.{row['tablename']}")
            for row in self.rows(query)
        }

    @contextlib.contextmanager
    def keeping(self, table: str, condition: str = "true") -> Iterator[None]:
        self.run(
            f"CREATE FUNCTION keep_{table}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'kept'; END $$;"
            f"CREATE TRIGGER keep BEFORE DELETE ON {table} FOR EACH ROW WHEN ({condition})"
            f" EXECUTE FUNCTION keep_{table}()"
        )
        yield
        self.run(f"SET client_min_messages = warning; DROP FUNCTION keep_{table} CASCADE")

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
        text = self._dump("--column-inserts")
        (target / "postgres.sql").write_text(re.sub(r"(?m)^--\n-- .*\n--\n\n+", "", text).rstrip() + "\n")

    def restore(self, source: pathlib.Path) -> None:
        self._output("psql", "-Xq", "-1", "-v", "ON_ERROR_STOP=1", "-f", source / "postgres.sql")
