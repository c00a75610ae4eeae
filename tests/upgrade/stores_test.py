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
    without_layout,
)
from record import name_of_formats, write

BUILD = pathlib.Path(sys.argv[1]).resolve()
FIRST_FORMAT, FIRST_RELEASE = 22, "ce3c20483254cbd568048be6f16fe870aa2552f6"
FIRST_RECORD = "0544a1877665538ebe115f98f232b55060a7061040c53be1ce5a1c7ab62b1658"  # the hash of its stores
NEEDS_FORMAT = 'That needs a new format with a migration; see "Changing the format" in docs/internals/store.md'

# The rows that each run of shop.py writes alike, with the columns that depend on time or chance.
COMPARED = {
    "states WHERE key <> CAST('seen' AS {bytes})": "saved",
    "messages": "id backlog line due resumes nonce stored attempts starts error",
    "(SELECT key, line FROM messages WHERE sender_path IS NOT NULL) lines": "",
    "receipts": "expires client",
    "backlogs WHERE id = key_backlog AND path = '/user/couriers'": "",
    "task_kinds": "turn last_start waiting delayed running failing parked",
    "edits": "owner",
    "changes": "made author",
    "tasks": "serial state node run started due deadline alarm turn runs attempts failures error",
    "inbox": "",
    "schemas WHERE is_hosted OR class IN ('mailers', 'wallets')": "number recorded",
    "releases": "",
    "ignored_fields": "",
    "claims": "owner cluster node",
    "row_tables": "builder builder_expires",
    "row_counters": "incarnation writer number saved",
    "row_clears": "",
    "row_marks": "",
    "rows_archives_log": "",
    "rows_archives_index": "",
    "rows_users": "",
    "rows_users_lines": "",
    "rows_users_cart": "",
}

# Each other table of a recorded store must have a row, and each other column a value that is not empty, 0 or false.
EXCUSED = {
    "write_lock": "it is only locked, and has no columns",
    "states.long_key": "it is for keys of more than 512 bytes, which no entity can have",
    "states.upload_expires": "an upload belongs to no key, and only its own node could commit it",
    "row_tables.builder": "it is a lease, which ends seconds after its node",
    "row_tables.builder_expires": "it belongs to that lease",
    "task_hosts.is_failing": "it is a flag in the lease of a node",
    "members.evicted": "it is a flag in the lease of a node",
    "members.unreachable": "it is the view of a running member, which the next cluster ignores",
    "messages.is_alone": "it is a flag beside `starts`, which only a second crash sets",
    "tasks.crashes": "it is a count like `attempts`, which only the node after a crash raises",
    **{
        f"task_notes.{name}": "it is like `running`, and a node adds up such notes at once"
        for name in ("alarm", "waiting", "delayed", "failing", "parked")
    },
}

# The parts of packed values that depend on time or chance.
VARYING = re.compile(
    rb"""(?<=\xd9\x20)[0-9a-f]{32}          # the id of a task
    | (?<=^\x98\x00\xa0\x00\xcf).{8}        # the first time of a reminder
    | (?<=\x00\xcf).{8}\Z                   # the seed of a call whose caller waits
    | (?<=\xa3\xce\x92\x9d\x0e\x0e\x47\x36).{8}  # a span of EXPORTED_TRACE
    | (?<=\xa5error)..?the\ task\ .*        # the wording of a timeout
    """,
    re.DOTALL | re.VERBOSE,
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


def unused_in(database: Database) -> set[str]:
    """Returns the tables without a row, and the columns without a value."""
    unused = set()
    for table, rows in database.tables().items():
        unused |= {f"{table}.{name}" for name in rows[0] if not any(row[name] for row in rows)} if rows else {table}
    return unused


def finish(make: Callable[[], Database], source: pathlib.Path) -> Database:
    """The node checks the effects only when the store has no work left that could run again."""
    database = make()
    database.restore(source)
    subject = f"format {source.name} in {type(database).__name__}"
    unused = sorted(unused_in(database) - EXCUSED.keys())
    assert not unused, f"The record of {subject} lacks {unused}. Let shop.py or record.py write them, or excuse them"
    changes = database.rows("SELECT author, what FROM changes ORDER BY number DESC")

    with database.node(BUILD, "finish") as node:
        # These wait for an operator: four parked messages, two that the fork has paused and a discarded one; a parked
        # task, a forked one and one of a paused kind. A further reminder is not due for a century.
        database.wait_for(node, {"messages": 8, "tasks": 3, "inbox": 0, "row_clears": 0})
        listed = [line.split("\t")[1:3] for line in database.operate(BUILD, "state", "changes").splitlines()]
        assert listed == [[row["author"], row["what"]] for row in changes], f"{subject} lists the changes {listed}"
        kinds = database.operate(BUILD, "tasks")
        assert re.search(r"engravers\s+paused", kinds), f"{subject} has lost a pause:\n{kinds}"

        database.operate(BUILD, "tasks", "resume", "engravers")
        database.wait_for(node, {"messages": 8, "tasks": 2})
        database.operate(BUILD, "state", "retry", "all")
        database.wait_for(node, {"messages": 2, "tasks": 0})
        database.operate(BUILD, "state", "discard", "all")  # which ends the discard that was interrupted
        database.wait_for(node, {"messages": 1, "tasks": 0})
        node.stdin.close()
        assert node.wait(PATIENCE) == 0, f"the work of {subject} has failed"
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
    first_record = RECORDED / str(FIRST_FORMAT)
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sorted(first_record.iterdir())))
    assert digest.hexdigest() == FIRST_RECORD, f"{first_record} has changed. {NEEDS_FORMAT}"
    if git("rev-parse", "--is-shallow-repository") != ["false"]:
        return
    for folder in set(RECORDED.glob("*/")) - {first_record}:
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
