"""This build opens the recorded stores of all formats, and stores what the last of them has: stores_test.py BUILD

docs/internals/store.md says how to change the format.
"""

import concurrent.futures
import difflib
import functools
import hashlib
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable

from databases import (
    HERE,
    PATIENCE,
    RECORDED,
    Database,
    Postgres,
    PostgresDatabase,
    SqliteDatabase,
    wait_until_equal,
    without_layout,
)
from record import name_of_formats, write

BUILD = pathlib.Path(sys.argv[1]).resolve()
FIRST_FORMAT, FIRST_RELEASE = 22, "ce3c20483254cbd568048be6f16fe870aa2552f6"
NEEDS_FORMAT = 'That needs a new format with a migration; see "Changing the format" in docs/internals/store.md'

# The rows that each run of shop.py writes alike, with the columns that depend on time or chance.
COMPARED = {
    "states WHERE key <> CAST('cursor' AS {bytes})": "saved",
    "messages": "id backlog line due nonce stored attempts starts error",
    "(SELECT key, line FROM messages WHERE sender_path IS NOT NULL) lines": "",
    "receipts": "expires",
    "tasks": "serial state node run started due deadline alarm turn runs attempts failures error",
    "inbox": "",
    "schemas": "number recorded",
    "releases": "",
    "claims": "owner cluster node",
    "row_tables": "builder builder_expires",
    "row_counters": "incarnation writer number saved",
    "row_marks": "",
    "rows_users": "",
    "rows_users_lines": "",
    "rows_users_cart": "",
}

# Within packed values: the ids of tasks, the first time of a reminder, and the wording of a timeout.
VARYING = re.compile(
    rb"(?<=\xd9\x20)[0-9a-f]{32}|(?<=^\x98\x00\xa0\x00\xcf).{8}|(?<=\xa5error)..?the task .*", re.DOTALL
)


def values_of(database: Database) -> list[str]:
    lines = []
    for rows, left_out in COMPARED.items():
        rows = rows.format(bytes="bytea" if isinstance(database, PostgresDatabase) else "BLOB")
        for row in database.rows(f"SELECT * FROM {rows}"):
            values = {
                name: VARYING.sub(b"*", value) if isinstance(value, bytes) else value
                for name, value in sorted(row.items())
                if name not in left_out.split()
            }
            lines.append(f"{rows.split()[0]} {values}")
    return sorted(lines)


def check_same(recorded: list[str], written: list[str], problem: str) -> None:
    difference = "\n".join(difflib.unified_diff(recorded, written, "recorded", "this build", lineterm="", n=0))
    assert not difference, f"{problem}:\n{difference}"


def finish(make: Callable[[], Database], source: pathlib.Path) -> Database:
    """The node checks the effects only when the store has no work left that could run again."""
    database = make()
    database.restore(source)
    tables = "messages", "tasks", "inbox"
    query = "SELECT " + ", ".join(f"(SELECT count(*) FROM {table}) AS {table}" for table in tables)
    with database.node(BUILD, "finish") as node:
        # The parked post and task stay until they are retried, and one reminder is not due for a century.
        wait_until_equal(node, lambda: database.rows(query), [{"messages": 2, "tasks": 1, "inbox": 0}])
        retry = [BUILD / "cli/motet", "state", "retry", "all", "--store", database.url]
        subprocess.run(retry, check=True, stdout=subprocess.DEVNULL)
        wait_until_equal(node, lambda: database.rows(query), [{"messages": 1, "tasks": 0, "inbox": 0}])
        node.stdin.close()
        assert node.wait(PATIENCE) == 0, f"the work of format {source.name} in {type(database).__name__} has failed"
    return database


def check_values(make: Callable[[], Database]) -> Database:
    written, recorded = make(), make()
    write(BUILD, written)
    source = RECORDED / name_of_formats(written)
    assert source.exists(), f"format {source.name} has no recorded stores; run tests/upgrade/record.py {BUILD}"
    recorded.restore(source)
    check_same(values_of(recorded), values_of(written), f"A stored value has changed. {NEEDS_FORMAT}")
    before, now = ([each for each in one.definitions() if " IMMUTABLE " in each] for one in (recorded, written))
    check_same(before, now, f"Stored rows and indexes depend on the immutable functions. {NEEDS_FORMAT}")
    return written


def check_revision(database: PostgresDatabase) -> None:
    """Opening a recorded store replaces older routines, so only this finds a second change under one revision."""
    texts = [file.read_text() for file in sorted((HERE.parents[1] / "core/store/postgres/sql").glob("*.sql"))]
    digest = hashlib.sha256(without_layout("\n".join(text for text in texts if "\n-- name: " not in text)).encode())
    key, file = f"{name_of_formats(database)} {database.revision()} ", RECORDED / "routines.txt"
    lines = [line for line in file.read_text().splitlines() if line.startswith(key)]
    assert lines, f"add this line to {file}: {key}{digest.hexdigest()}"
    assert lines == [key + digest.hexdigest()], (
        "The SQL that PostgreSQL stores has changed. For a function or procedure, raise kRoutinesRevision. "
        f"For anything else: {NEEDS_FORMAT}"
    )


def git(*arguments: str | pathlib.Path) -> list[str]:
    return subprocess.run(["git", "-C", HERE, *arguments], capture_output=True, text=True).stdout.split()


def check_history(latest: tuple[int, int]) -> None:
    """No format loses its record, and none is recorded again. Without the history of Git, it checks less."""
    names = [folder.name.split("-") for folder in RECORDED.glob("*/")]
    for place, last in zip((0, -1), latest, strict=True):
        missing = set(range(FIRST_FORMAT, last + 1)) - {int(name[place]) for name in names}
        assert not missing, f"the formats {missing} have no recorded stores"
    if git("rev-parse", "--is-shallow-repository") != ["false"]:
        return
    for folder in RECORDED.glob("*/"):
        for first in git("log", "--diff-filter=A", "--format=%H", "--", folder)[-1:]:
            assert not git("diff", "--name-only", first, "--", folder), f"{folder} has changed. {NEEDS_FORMAT}"
    previous = (HERE / "previous.txt").read_text().split()[-1]
    if previous != FIRST_RELEASE:
        assert git("tag", "--list", "v*", "--points-at", previous), "previous.txt must name the commit of a release"


def main(folder: pathlib.Path, server: Postgres) -> None:
    """All nodes run at once, because each mostly waits for the leases of the killed one."""
    kinds = functools.partial(SqliteDatabase, folder), functools.partial(PostgresDatabase, folder, server)
    sources = sorted(RECORDED.glob("*/"))
    with concurrent.futures.ThreadPoolExecutor(len(kinds) * (1 + len(sources))) as pool:
        finishing = [[pool.submit(finish, make, source) for source in sources] for make in kinds]
        written = list(pool.map(check_values, kinds))
        check_revision(written[-1])
        check_history(written[0].formats())
        for created, finished in zip(written, finishing, strict=True):
            for source, opened in zip(sources, finished, strict=True):
                problem = f"A new store differs from a migrated one of format {source.name}. {NEEDS_FORMAT}"
                check_same(opened.result().definitions(), created.definitions(), problem)
    print("The stores of these formats have done their work:", *(source.name for source in sources))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name, Postgres(fsync="off") as postgres:
        main(pathlib.Path(name), postgres)
