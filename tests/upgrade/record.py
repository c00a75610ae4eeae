#!/usr/bin/env python3
"""Records the stores of a new format in tests/upgrade/stores: record.py BUILD

BUILD is a folder such as build/dev, with the command and the Python binding. Its nodes run shop.py.
"""

import pathlib
import subprocess
import sys
import tempfile

from databases import PATIENCE, RECORDED, Database, Postgres, PostgresDatabase, SqliteDatabase

PARKED, AT_CLAIM = 2**63 - 1, 2**63 - 2  # values of the column `due`


def post_from_sql(database: Database, key: str, method: str, what: str, background: bool = False) -> None:
    database.run(
        "INSERT INTO inbox (entity, key, method, arguments, background, traceparent)"
        f""" VALUES ('orders', '{key}', '{method}', '{{"what": "{what}"}}', {background},"""
        " '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01')"
    )


def id_of_message(build: pathlib.Path, database: Database, entity: str, text: str = "") -> str:
    [line] = (line for line in database.operate(build, "state", "messages", entity).splitlines() if text in line)
    return line.split()[0]


def interrupt(build: pathlib.Path, database: Database, words: list[str], counts: dict[str, int]) -> None:
    """Ends a command after its first transaction."""
    quiet = subprocess.DEVNULL
    with subprocess.Popen(database.command(build, *words), stdout=quiet, stderr=quiet, text=True) as process:
        try:
            database.wait_for(process, counts)
        finally:
            process.kill()


def write_and_fork(build: pathlib.Path, database: Database) -> None:
    with database.node(build, "begin") as node:
        database.wait_for(node, {"messages WHERE is_of_task": 1, "tasks": 2})
        node.stdin.close()
        assert node.wait(PATIENCE) == 0, "shop.py begin has failed"
    database.operate(build, "state", "ignore", "orders", "frozen", "--unchecked")
    database.operate(build, "state", "fork")
    database.operate(build, "tasks", "retry", "engravers")
    # The next node moves a writer into past_writers if it has been gone for a day.
    long_ago = "'2000-01-01'" if isinstance(database, PostgresDatabase) else "0"
    database.run(f"UPDATE commits SET made = {long_ago}")


def write_and_crash(build: pathlib.Path, database: Database) -> None:
    with database.node(build, "write") as node:
        ask = [build / "cli/motet", "ask", "orders/repaired", "note", "what=wrong", "--cluster", database.url]
        ask += ["--set", "remote.tcp=false", "--set", f"remote.ipc.directory={database.folder}"]
        subprocess.run([*ask, "--timeout", str(PATIENCE)], check=True, stdout=subprocess.DEVNULL)
        post_from_sql(database, "inbox", "note_later", "moved")
        post_from_sql(database, "rollback", "note_anew", "anew")
        counts = {
            # Four outcomes, the first posts of two queues, and the one that needs the other release.
            f"messages WHERE error IS NOT NULL AND due <> {PARKED}": 7,
            f"messages WHERE due = {PARKED}": 7,  # two by the fork
            "messages WHERE starts > 0": 1,
            "receipts WHERE is_awaited AND type IS NULL": 1,
            f"backlogs WHERE id = key_backlog AND count = 2 AND due = {AT_CLAIM}": 1,
            f"backlogs WHERE id <> key_backlog AND due = {AT_CLAIM}": 1,
            "changes": 4,
            "row_marks": 2,
            "schemas WHERE is_hosted AND class = 'couriers'": 4,
            "tasks": 15,
            "tasks WHERE state = 'running' AND name IN ('running', 'canceled')": 2,
            "tasks WHERE state = 'ready' AND name = 'ready'": 1,
            "tasks WHERE state = 'delayed' AND name = 'put off'": 1,
            "tasks WHERE state = 'ready' AND barred <> ''": 1,
            "tasks WHERE state = 'parked'": 2,
            "tasks WHERE failures > 0 AND state <> 'parked'": 1,
        }
        database.wait_for(node, counts)
        print(file=node.stdin, flush=True)
        database.wait_for(node, {"row_clears": 2})


def operate(build: pathlib.Path, database: Database) -> None:
    post_from_sql(database, "inbox", "note_later", "inserted")
    post_from_sql(database, "inbox", "note_later", "background", background=True)
    database.operate(build, "tasks", "pause", "engravers")
    database.operate(build, "tasks", "cancel", "printers", "--name", "canceled")
    database.operate(build, "state", "retry", id_of_message(build, database, "orders/parked", "retried reminder"))
    interrupt(build, database, ["put", "orders/repaired", '{"events": ["right"]}', "--unchecked"], {"edits": 1})
    interrupt(build, database, ["erase", "orders/erased"], {"edits": 2})
    discard = ["state", "discard", id_of_message(build, database, "wallets/bob")]
    interrupt(build, database, discard, {"messages WHERE is_discarded": 1})


def write(build: pathlib.Path, database: Database) -> None:
    write_and_fork(build, database)
    with database.keeping("row_clears"), database.keeping("edits"), database.keeping("messages", "old.is_discarded"):
        write_and_crash(build, database)
        operate(build, database)


def name_of_formats(*databases: Database) -> str:
    """Both kinds of database have the same formats. The table of members adds its own once that differs."""
    [(store, members)] = {database.formats() for database in databases}
    return f"{store}" if members == store else f"{store}-{members}"


def main(build: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as name, Postgres() as server:
        databases = SqliteDatabase(pathlib.Path(name)), PostgresDatabase(pathlib.Path(name), server)
        for database in databases:
            write(build, database)
        target = RECORDED / name_of_formats(*databases)
        if target.exists():
            sys.exit(f"{target} exists. Users have such stores, so a change needs a new format and a migration.")
        target.mkdir(parents=True)
        for database in databases:
            database.dump(target)
        print(f"Recorded {target}. Its reminders are due in two minutes.")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).resolve())
