"""What the queue of tasks costs PostgreSQL, and how it meets open transactions: queue_test.py BUILD_FOLDER [TEST]

These tests call the routines of the store as nodes do, so that they decide what happens between two exchanges.
"""

import concurrent.futures
import itertools
import pathlib
import random
import subprocess
import sys
import unittest

from postgres import Postgres, wait_until

SQL = pathlib.Path(__file__).resolve().parents[2] / "core/store/postgres/sql"
SCRIPTS = "schema", "claims", "states", "rows", "task_queues", "tasks", "messages", "write_lock"
numbers = itertools.count(1)


class Session(subprocess.Popen):
    """A connection, which can also play a node that serves the kind mail."""

    def __init__(self, server):
        psql = [server.programs / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", server.url]
        super().__init__(psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.taken, self.run = [], 0
        self.sql("SET enable_seqscan = off")

    def sql(self, statement):
        print(statement, ";\n\\echo .", file=self.stdin, flush=True)
        lines = []
        while (line := self.stdout.readline()) != ".\n":
            assert line, "the statement has failed"
            lines.append(line)
        return "".join(lines).strip()

    def start(self, count):
        """Starts tasks with a timeout of a day, and returns their serials."""
        serials = list(itertools.islice(numbers, count))
        self.sql(
            "SELECT motet.change_tasks(ARRAY(SELECT ('/user/shops', int8send(n), 'name', n, 1, 'mail', n, 0, 0, "
            "86400000, NULL, n % 10000, 'Send', '', '', 'failed', 'late', repeat('x', 150)::bytea)::motet.task_change "
            f"FROM unnest(ARRAY{serials}) n), 0)"
        )
        return serials

    def exchange(self, room=10):
        """Lets the tasks of its last exchange succeed, and returns the serials of the next ones."""
        ends = ", ".join(f"({each}, {self.run}, 'succeeds', 0, 0, 0, NULL, 'Sent', '', '', '')" for each in self.taken)
        self.run = next(numbers)
        taken = self.sql(
            f"CALL motet.exchange_tasks('{self.pid}', 0, {self.run}, 12000, ARRAY[{ends}]::motet.task_end[], "
            f"false, false, '{{}}', '{{\"(mail,{room},0,1000,1,f,0,-,0,{{}},f)\"}}', false, 'Failure', 4000000, false, "
            f"true{', NULL' * 8})"
        ).split("|")[3]
        self.taken = [int(row.split(",")[0]) for row in taken.split("(")[1:]]
        return self.taken

    def counts(self):
        return self.sql("SELECT waiting, running FROM motet.survey_tasks(0)")


class Queue(unittest.TestCase):
    def setUp(self):
        settings = {"shared_preload_libraries": "pg_stat_statements", "fsync": "off", "autovacuum": "off"}
        self.server = self.enterContext(Postgres(**settings))
        self.node, self.other = self.connect(), self.connect()
        scripts = "".join((SQL / f"{name}.sql").read_text() for name in SCRIPTS)
        self.node.sql(
            f"CREATE EXTENSION pg_stat_statements; CREATE SCHEMA motet; {scripts} CALL motet.initialize('', '')"
        )

    def connect(self):
        return self.enterContext(Session(self.server))

    def work(self, rounds, starts=10, room=10):
        for _ in range(rounds):
            if starts:
                self.node.start(starts)
            self.assertEqual(len(self.node.exchange(room)), room)

    def pages(self, starts=10):
        """Returns the pages for an exchange that ends ten tasks and takes ten, and those for a count."""
        self.work(50, starts)
        self.node.counts()
        self.node.sql("SELECT pg_stat_statements_reset()")
        self.work(20, starts)
        self.node.counts()
        mean = "SELECT sum(shared_blks_hit + shared_blks_read) / sum(calls) FROM pg_stat_statements WHERE query ~ '^{}'"
        found = [round(float(self.node.sql(mean.format(query)))) for query in ("CALL motet.exchange", "SELECT waiting")]
        print(self.id(), found)
        return found

    def test_a_rewrite_of_a_table_hides_no_task(self):
        waiters = "SELECT count(*) FROM pg_locks WHERE NOT granted"
        for table in "task_kinds", "task_notes", "task_queues", "tasks":
            self.node.exchange()
            started = self.other.start(1)
            self.other.sql(f"BEGIN; ALTER TABLE motet.{table} ADD more float DEFAULT random()")
            self.other.sql(f"ALTER TABLE motet.{table} DROP more")
            with self.subTest(table), concurrent.futures.ThreadPoolExecutor() as pool:
                taken = pool.submit(self.node.exchange)
                wait_until(lambda: self.other.sql(waiters) == "1", "let the exchange wait")
                self.other.sql("COMMIT")
                self.assertEqual(taken.result(), started)

    def check_a_million(self, groups, barred=""):
        without, _ = self.pages()
        self.other.sql(
            "INSERT INTO motet.tasks (serial, state, kind, started, due, group_id, barred, turn, path, key, hash, "
            f"count, name, label, data) SELECT -n, 'ready', 'mail', 0, n, 20000 + n % {groups}, '{barred}', "
            "n - 1000000, '/user/shops', '', n, 1, '', sha512(int8send(n)), repeat('x', 150)::bytea "
            "FROM generate_series(0, 999999) n; "
            f"INSERT INTO motet.task_groups SELECT 'mail', '{barred}', n - 1000000, 20000 + n, n - 1000000 "
            f"FROM generate_series(0, {groups} - 1) n; "
            f"UPDATE motet.task_queues SET rings = ARRAY[('{barred}', -1000000)::motet.task_ring]"
        )
        self.assertEqual(self.node.counts(), "1000000|10")
        for starts in (10,) if barred else (0, 10):
            exchange, count = self.pages(starts)
            self.assertLessEqual(exchange, 3 * without)
            self.assertLess(count, 50)

    def test_a_million_in_ten_thousand_groups_cost_at_most_three_times_the_pages(self):
        self.check_a_million(10_000)

    def test_so_do_a_million_in_one_group(self):
        self.check_a_million(1)

    def test_so_do_a_million_groups(self):
        self.check_a_million(1_000_000)

    def test_so_do_a_million_that_this_release_has_given_back(self):
        self.check_a_million(1_000_000, barred="- ")

    def check_beside(self, transaction, backlog=0):
        if backlog:
            self.node.start(backlog)
        before, _ = self.pages()
        self.other.sql(transaction)
        self.work(2000)
        exchange, count = self.pages()
        self.assertLessEqual(exchange, 1.5 * before)
        self.assertLess(count, 50)

    def test_twenty_thousand_beside_a_dump_raise_the_cost_by_at_most_half(self):
        self.check_beside("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")

    def test_so_do_they_with_a_backlog_beside_a_transaction_that_has_written(self):
        self.check_beside("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_xact_id()", backlog=2000)

    def test_no_floor_hides_a_slow_commit(self):
        self.work(1)
        self.other.sql("BEGIN")
        slow = self.other.start(1)
        self.work(5)
        self.other.sql("COMMIT")
        self.assertEqual(self.node.exchange(), slow)

    def test_no_floor_hides_a_task_whose_cancel_rolls_back(self):
        for has_turn in False, True:
            spared = self.node.start(1)
            if has_turn:
                self.node.exchange(room=0)
            self.other.sql(f"BEGIN; SELECT motet.cancel_tasks(ARRAY{spared})")
            self.work(5)
            self.other.sql("ROLLBACK")
            self.assertEqual(self.node.exchange(), spared)

    def test_no_floor_hides_a_task_after_a_restore_to_lower_transaction_ids(self):
        self.work(1)
        self.other.sql("UPDATE motet.task_queues SET next_xid = '1000000000', era = 'of another server'")
        self.work(2)
        self.assertEqual(self.node.counts(), "0|10")

    def test_nodes_that_start_cancel_and_take_at_once_lose_and_double_nothing(self):
        started, canceled, taken = [], [], []

        def act(node, seed):
            chance = random.Random(seed)
            for _ in range(150):
                victims = chance.sample(started[-40:], min(len(started), 2))
                node.sql(f"BEGIN; SELECT motet.cancel_tasks(ARRAY{victims}::bigint[])")
                new, ending = node.start(6), chance.choice(["COMMIT", "COMMIT", "ROLLBACK"])
                node.sql(ending)
                if ending == "COMMIT":
                    started.extend(new)
                    canceled.extend(victims)
                taken.extend(node.exchange(room=4))

        nodes = [self.connect() for _ in range(4)]
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as threads:
            list(threads.map(act, nodes, itertools.count()))
        for node in nodes:
            while node.exchange():
                taken.extend(node.taken)
        self.assertEqual(len(taken), len(set(taken)))
        self.assertEqual({*taken, *canceled}, set(started))
        self.assertEqual(self.node.counts(), "0|0")


if __name__ == "__main__":
    del sys.argv[1]  # they need no build
    unittest.main()
