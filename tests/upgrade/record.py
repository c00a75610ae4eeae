#!/usr/bin/env python3
"""Records the stores of a new format in tests/upgrade/stores: record.py BUILD

BUILD is a folder such as build/dev, with the Python binding. Its node runs shop.py, and is killed.
"""

import pathlib
import sys
import tempfile

from databases import RECORDED, Database, Postgres, PostgresDatabase, SqliteDatabase, wait_until_equal


def post_from_sql(database: Database, what: str, background: bool = False) -> None:
    database.run(
        "INSERT INTO inbox (entity, key, method, arguments, background)"
        f""" VALUES ('orders', 'inbox', 'note_later', '{{"what": "{what}"}}', {background})"""
    )


def write(build: pathlib.Path, database: Database) -> None:
    with database.node(build, "write") as node:
        assert node.stdout.readline() == "written\n", "shop.py has failed"
        post_from_sql(database, "moved")
        counts = {
            "messages WHERE error IS NOT NULL": 7,  # four outcomes, the parked post, and the first of two queues
            "row_marks": 2,
            "tasks": 10,
            "tasks WHERE state = 'running'": 1,
            "tasks WHERE state = 'parked'": 1,
            "tasks WHERE failures > 0 AND state <> 'parked'": 1,
        }
        query = "SELECT " + ", ".join(f'(SELECT count(*) FROM {rows}) AS "{rows}"' for rows in counts)
        wait_until_equal(node, lambda: database.rows(query), [counts])
    post_from_sql(database, "inserted")
    post_from_sql(database, "background", background=True)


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
