"""The command finds a cluster and its store with nothing but cluster.url.

reach_test.py BUILD sqlite|postgres
"""

import asyncio
import contextlib
import ctypes
import getpass
import json
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import threading
import unittest
from collections.abc import AsyncIterator

from nodes import PATIENCE, Scratch, stop

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
ON_POSTGRES = sys.argv.pop(1) == "postgres"
sys.motet = BUILD / "cli/motet"
sys.path[:0] = [str(BUILD / "python"), str(ROOT / "tests/durable")]

from postgres import Postgres  # noqa: E402

import motet  # noqa: E402

may_go_on, canceled = threading.Event(), threading.Event()


class Account(motet.Entity, name="accounts", partitions=2):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        return self.balance

    async def echo(self, text: str) -> str:
        return text

    async def watch(self) -> AsyncIterator[int]:
        try:
            yield 1
            await asyncio.to_thread(may_go_on.wait, PATIENCE)
            yield 2
            yield 3
            await asyncio.Event().wait()
        finally:
            canceled.set()


def setUpModule():
    global server
    server = unittest.enterModuleContext(Postgres(fsync="off")) if ON_POSTGRES else None


class Reach(Scratch):
    def setUp(self):
        super().setUp()
        self.url = server.url if server else f"sqlite:{self.folder}/shop.db"
        if server:
            self.addCleanup(server.sql, "SET client_min_messages = error; DROP SCHEMA IF EXISTS motet CASCADE")

    def bank(self, settings=None, **options):
        class Hosted(Account, **options): ...

        settings = {"cluster.url": self.url, "system.name": "shop"} if settings is None else settings
        system = self.enterContext(motet.System({"log.level": "off", **settings}))
        system.host(Hosted)
        system.run(system.entity(Account, "ada").deposit(7))
        return system

    def node(self, name, **settings):
        node, address = self.start_node(name, **{"cluster.url": self.url, "system.name": "shop", **settings})
        self.wait_for(
            name, lambda members: (address, "up") in [(m["address"], m["status"]) for m in members], "members"
        )
        return node, address

    def run_with_url(self, *arguments):
        return self.run_motet(*arguments, **({"MOTET_CLUSTER__URL": self.url} if self.url else {}))

    def output(self, *arguments):
        done = self.run_with_url(*arguments)
        self.assertEqual((done.returncode, done.stderr), (0, ""), (arguments, done.stdout))
        return done.stdout

    def error(self, code, *arguments):
        done = self.run_with_url(*arguments)
        self.assertEqual((done.returncode, done.stdout), (code, ""), (arguments, done.stderr))
        return done.stderr

    def sql(self, statement, file="shop.db"):
        if server:
            return server.sql(f"SET search_path = motet; {statement}")
        with contextlib.closing(sqlite3.connect(self.folder / f"{file}-members", timeout=PATIENCE)) as table, table:
            return "\n".join(str(value) for (value,) in table.execute(statement))

    def make_keys(self):
        """Returns a public and a secret key, in hexadecimal."""
        motet.create_keys(self.folder / "key")
        return [re.search("[0-9a-f]{64}", (self.folder / name).read_text())[0] for name in ("key.pub", "key")]

    def greet(self, address, keys, node_key=""):
        """Sends a command, a greeting and another command, as an operator would not. Returns the first reply."""
        zmq = ctypes.CDLL("libzmq.so.5")
        zmq.zmq_ctx_new.restype = zmq.zmq_socket.restype = ctypes.c_void_p
        dealer, linger, receive_timeout, public_key, secret_key, server_key = 5, 17, 27, 48, 49, 50
        context = ctypes.c_void_p(zmq.zmq_ctx_new())
        socket = ctypes.c_void_p(zmq.zmq_socket(context, dealer))
        options = {linger: bytes(4), receive_timeout: bytes(ctypes.c_int(PATIENCE * 1000))}
        if node_key:
            options |= zip((public_key, secret_key, server_key), map(bytes.fromhex, (*keys, node_key)), strict=True)
        for option, value in options.items():
            zmq.zmq_setsockopt(socket, option, value, ctypes.c_size_t(len(value)))
        zmq.zmq_connect(socket, b"tcp://" + address.partition("@")[2].encode())
        for frame in b"MOTO\3leave", b"MOTO\1" + bytes.fromhex(keys[1]), b"MOTO\3status":
            zmq.zmq_send(socket, frame, ctypes.c_size_t(len(frame)), 0)
        reply = ctypes.create_string_buffer(1000)
        size = zmq.zmq_recv(socket, reply, ctypes.c_size_t(len(reply)), 0)
        zmq.zmq_close(socket)
        zmq.zmq_ctx_term(context)
        return reply.raw[: max(size, 0)]

    def use_every_command(self, bank):
        self.assertEqual(self.output("ask", "accounts/ada", "deposit", "amount=3"), "10\n")
        self.assertEqual(self.output("ask", "accounts/a b/c", "deposit", "amount=1", "--key", "k"), "1\n")
        for target, key in ("accounts/ada", "ada"), ("accounts/a%20b%2Fc", "a b/c"):
            self.assertEqual(json.loads(self.output("state", "export", target))["key"], key)
        self.assertEqual(len(self.output("state", "list", "accounts").splitlines()), 2)
        self.assertEqual([member["address"] for member in json.loads(self.output("members", "--json"))], [bank.address])
        self.assertIn("/user/accounts", self.output("top", "--once"))
        self.assertIn("motet_actor_messages_total", self.output("metrics"))
        self.assertIn("accounts.deposit\t", self.output("types"))
        who = "login motet" if server else f"user {getpass.getuser()}"
        self.assertIn(f"Z\t{who}\task accounts.deposit\t/user/accounts\ta%20b%2Fc\n", self.output("state", "changes"))
        self.output("ready")
        self.assertFalse(bank.peers())

    def test_every_command_needs_only_the_url(self):
        bank = self.bank()
        self.use_every_command(bank)
        (self.folder / "shop.toml").write_text(f'cluster.url = "{self.url}"')
        self.assertEqual(self.run_motet("leader", "--config", "shop.toml").stdout, bank.address + "\n")
        self.assertIn("has nodes of shop", self.error(3, "status", "--set", "system.name=other"))

    @unittest.skipIf(ON_POSTGRES, "it needs no server")
    def test_motet_db_is_found_without_a_setting_but_never_created(self):
        self.url = None
        for command in ["status"], ["top", "--once"], ["ask", "accounts/ada", "deposit", "amount=1"]:
            self.assertIn("no node runs in the cluster of sqlite:motet.db", self.error(3, *command))
        self.assertIn("no node has created a store", self.error(1, "state", "list"))
        self.assertEqual(list(self.folder.iterdir()), [])
        bank = self.bank({"store.url": f"sqlite:{self.folder}/motet.db"})
        self.use_every_command(bank)
        # This node has no keys, so its user reaches its port. A row counts only for the member that it names.
        keys = self.make_keys()
        self.assertIn(b"has not found the key", self.greet(bank.address, keys))
        self.sql(f"INSERT INTO operators VALUES ('{keys[0]}', 'elsewhere', {2**62}, 'user ada')", "motet.db")
        self.assertIn(b"has not found the key", self.greet(bank.address, keys))
        self.sql(f"UPDATE operators SET member = '{bank.address}'", "motet.db")
        self.assertEqual(self.greet(bank.address, keys), b"\0")
        self.assertIn("status\tup", self.output("status"))

    def test_a_member_knows_a_store_that_only_its_code_names(self):
        self.bank({"cluster.url": self.url, "store.url": f"sqlite:{self.folder}/elsewhere.db"})
        self.assertIn("/user/accounts\tada", self.output("state", "list"))

    def test_states_are_read_while_no_node_runs(self):
        self.assertIn("no node runs", self.error(3, "stuck"))
        bank = self.bank()
        bank.run(bank.close())
        self.assertIn("no node runs", self.error(3, "ask", "accounts/ada", "deposit", "amount=1"))
        self.assertEqual(json.loads(self.output("state", "export", "accounts/ada"))["value"], {"balance": 7})

    def test_a_key_is_shown_while_only_a_caller_runs(self):
        bank = self.bank()
        bank.run(bank.close())
        self.node("caller")
        self.assertEqual(json.loads(self.output("show", "accounts/ada", "--json"))["state"]["value"], {"balance": 7})

    def test_a_command_for_one_member_needs_its_name(self):
        (_, first), bank = self.node("first"), self.bank()
        for command in "drain", "log-level", "metrics", "alive", "leave":
            listed = re.findall(r"--node (\S+)", self.error(2, command))
            self.assertEqual(listed, [address.partition("@")[2] for address in (first, bank.address)])
        self.assertIn("no member is at", self.error(2, "alive", "--node", "10.0.0.9"))
        self.assertIn("several members are at", self.error(2, "alive", "--node", "127.0.0.1"))
        for name in bank.address, listed[1], listed[1].partition(":")[2]:
            self.assertIn(f"address\t{bank.address}\n", self.output("status", "--node", name))
        self.assertIn("drained\t0", self.output("drain", "--node", listed[0]))
        self.assertIn(f"\tdrain at {first}\t", self.output("state", "changes"))
        # The oldest member neither hosts nor declares the accounts.
        self.assertEqual(self.output("ask", "accounts/ada", "deposit", "amount=1"), "8\n")
        self.assertIn("class Account", self.output("types", "--generate", "python"))

    def test_a_frozen_member_is_passed_over_and_a_dead_one_is_reported(self):
        lease = {"cluster.quorum-lease.duration": "60s"}
        (frozen, first), (other, second) = self.node("first", **lease), self.node("second", **lease)
        stop(frozen)
        self.assertIn(f"address\t{second}\n", self.output("status"))
        self.assertIn("no answer in time", self.error(3, "alive", "--node", first, "--timeout", "1"))
        self.end(other)
        self.end(frozen)
        self.assertRegex(self.error(3, "status"), "no node (runs|of .* answers)")

    def test_a_large_call_arrives_whole(self):
        self.bank()
        ask = [sys.motet, "ask", "accounts/ada", "--cluster", self.url]
        text = "% ü" + os.urandom(300_000).hex()
        answer = subprocess.check_output([*ask, "echo", "-"], input=json.dumps({"text": text}), text=True)
        self.assertEqual(json.loads(answer), text)

    def test_a_stream_outlasts_the_row_of_its_operator_but_not_the_command(self):
        self.bank()
        watch = [sys.motet, "ask", "accounts/ada", "watch", "--cluster", self.url, "--timeout", "3600"]
        reader = subprocess.Popen(watch, stdout=subprocess.PIPE)
        self.addCleanup(self.end, reader)
        self.assertEqual(reader.stdout.readline(), b"1\n")
        self.sql("DELETE FROM operators")
        self.output("status")  # the member reads the table for it
        may_go_on.set()
        self.assertEqual([reader.stdout.readline() for _ in range(2)], [b"2\n", b"3\n"])
        self.assertFalse(canceled.is_set())
        reader.kill()
        self.assertTrue(canceled.wait(PATIENCE))

    def test_the_key_of_a_client_is_not_that_of_an_operator(self):
        bank = self.bank()
        keys = self.make_keys()
        self.sql(
            f"CALL client_keys('shop', '1000', '{keys[0]}', '{bank.address}', 60000, NULL)"
            if server
            else f"INSERT INTO clients VALUES ('shop', '{keys[0]}', '{bank.address}', {2**62})"
        )
        self.assertIn(b"has not found the key", self.greet(bank.address, keys, self.sql("SELECT key FROM members")))
        self.assertIn("status\tup", self.output("status"))

    @unittest.skipUnless(ON_POSTGRES, "SQLite has no logins")
    def test_the_login_of_a_client_gains_nothing(self):
        self.bank(open_to_clients=["echo"])
        self.sql(re.search(r"```sql\n(.*?)```", (ROOT / "docs/security.md").read_text(), re.DOTALL)[1])
        self.url = re.sub("//.*@", "//web:PASSWORD@", self.url)
        for command in "status", "drain", "stuck":
            self.assertIn("not that of a client", self.error(3, command))
        self.assertIn("permission denied", self.error(1, "state", "list"))
        ask = "ask", "accounts/ada", "--set", "system.name=shop"
        self.assertEqual(self.output(*ask, "echo", "text=a"), '"a"\n')
        for call in ["deposit", "amount=1"], ["deposit", "amount=1", "--key", "k"], ["watch"]:
            self.assertIn("open_to_clients", self.error(1, *ask, *call))
        psql = [server.programs / "psql", self.url, "-c", "CALL motet.add_operator('key', 'member', 1000)"]
        self.assertIn("permission denied", subprocess.run(psql, capture_output=True, text=True).stderr)


if __name__ == "__main__":
    unittest.main()
