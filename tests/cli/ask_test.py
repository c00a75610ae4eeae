"""`motet ask` calls methods and sends messages. Its targets are on real nodes, which run in this process.

ask_test.py BUILD
"""

import concurrent.futures
import dataclasses
import datetime
import json
import pathlib
import re
import sys
import threading
import unittest
from collections.abc import AsyncIterator

from nodes import FAST, PATIENCE, Scratch

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.motet = BUILD / "cli/motet"
sys.path.insert(0, str(BUILD / "python"))

import motet  # noqa: E402

OPEN = {"log.level": "off", "remote.trusted-selection-paths": "/user/echo,/system/receptionist"}


@dataclasses.dataclass
class Item:
    name: str
    count: motet.Int32 = 1


@dataclasses.dataclass
class Gift:
    seal: bytes


@motet.message("shop.Order")
class Order:
    items: list[Item | Gift]
    by_number: dict[int, bytes] = dataclasses.field(default_factory=dict)
    at: datetime.datetime | None = None
    image: motet.Array | None = None
    price: float = 0.0


@motet.message("shop.Note+json")
class Note:
    text: str


@motet.message("shop.Line+utf8")
class Line:
    text: str


class NoFunds(motet.Refusal):
    pass


class Account(motet.Entity, name="accounts"):
    balance: int = 0

    async def deposit(self, amount: int) -> int:
        self.balance += amount
        if self.balance < 0:
            raise NoFunds(f"only {self.balance - amount} left")
        return self.balance

    async def clear(self) -> None:
        self.balance = 0

    async def get_label(self, zip_code: str, tags: list[str] | None = None, seal: bytes = b"") -> list[str]:
        return [zip_code, *(tags or []), seal.decode()]

    async def count(self, up_to: int) -> AsyncIterator[int]:
        for number in range(1, min(up_to, 300) + 1):
            yield number
        if up_to > 300:
            raise NoFunds


class AccountInMemory(Account, durable=False): ...


class OpenAccount(Account, open_to_clients=["deposit", "count"]): ...


class Door(motet.Entity, name="doors", durable=False):
    async def status(self) -> str:  # also the name of a command
        return "shut"

    async def clear(self) -> None:
        pass


def echo(context, message):
    context.reply(message)


class Ask(Scratch):
    def start(self, **settings):
        system = self.enterContext(motet.System(OPEN | {"system.name": "shop"} | settings))
        system.spawn(echo, "echo")
        system.spawn(echo, "closed")
        return system

    def reply(self, *arguments, **variables):
        done = self.run_motet("ask", *arguments, **variables)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        return json.loads(done.stdout)

    def refusal(self, code, *arguments):
        done = self.run_motet("ask", *arguments)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        return done.stderr

    def test_values_that_json_lacks_go_both_ways(self):
        target = self.start(**{"remote.untrusted-mode": "on"}).address + "/user/echo"
        order = {
            "items": [{"$type": "Item", "name": "té", "count": 2}, {"$type": "Gift", "seal": "AP8Q/w=="}],
            "by_number": {"-7": "YWI=", "8": "", "9": "YWJj"},
            "at": {"$date": "2026-01-02T03:04:05Z"},
            "image": {"$type": "motet.Array", "dtype": "u8", "shape": [2], "data": "AQI="},
            "price": 2.5,
        }
        self.assertEqual(self.reply(target, "shop.Order", json.dumps(order)), order)
        short = self.reply(target, "shop.Order", '{"Items": [], "at": "2026-01-02T03:04:05Z"}')
        self.assertEqual(short, {"items": [], "by_number": {}, "at": order["at"], "image": None, "price": 0})
        self.assertEqual(
            self.reply(target, "shop.Note+json", '{"text": "a"}', "--json"),
            {"type": "shop.Note+json", "value": {"text": "a"}},
        )
        self.assertEqual(self.reply(target, "shop.Note+json", "text=5"), {"text": "5"})
        self.assertEqual(self.reply(target, "shop.Line+utf8", '"a=\\nb"'), "a=\nb")
        self.assertEqual(self.reply(target, "other.Type", '{"a": [1]}', "--unchecked"), {"a": [1]})

    def test_errors_name_what_is_wrong(self):
        address = self.start(**{"remote.untrusted-mode": "on"}).address
        target = address + "/user/echo"
        for text, error in {
            "{}": "shop.Order.items: the field is missing",
            '{"items": [], "prize": 1}': "shop.Order.prize: there is no such field; the fields are items, by_number",
            '{"items": [{"$type": "Item", "name": "a", "cont": 1}]}': "shop.Order.items[0].cont: there is no such",
            '{"items": [{"$type": "Item", "name": 5}]}': "shop.Order.items[0].name: text is expected",
            '{"items": [{"$type": "Box"}]}': "shop.Order.items[0].$type: one of Gift, Item is expected",
            '{"items": [{"$type": "Gift", "seal": "a"}]}': "shop.Order.items[0].seal: bytes in base64 are expected",
            '{"items": [], "by_number": {"1": "YWé"}}': "shop.Order.by_number[...]: bytes in base64 are expected",
            '{"items": [], "by_number": {"x": ""}}': "shop.Order.by_number[key]: an integer is expected",
            '{"items": [], "at": "noon"}': "shop.Order.at: ",
            '{"items": ': "shop.Order: ",
        }.items():
            self.assertIn(error, self.refusal(1, target, "shop.Order", text))
        self.assertIn("their types are: shop.Line+utf8, shop.Note+json", self.refusal(1, target, "shop.Ordr"))
        self.assertIn("MOTET_CLUSTER__URL", self.refusal(3, "customers/ada", "shop.Order"))
        done = self.run_motet("ask", target, "shop.Order", "--json")
        self.assertEqual(json.loads(done.stdout)["error"]["name"], "TYPE_MISMATCH")
        done = self.run_motet("ask", address + "/user/closed", "shop.Line+utf8", '"a"', "--timeout", "1")
        self.assertEqual((done.returncode in (1, 4), done.stdout), (True, ""))

    def host_accounts(self):
        """Returns the arguments of `motet ask` up to the method."""
        url = f"sqlite:{self.folder}/shop.db"
        system = self.enterContext(motet.System({"log.level": "off", "cluster.url": url}))
        system.host(Account)
        system.run(system.cluster.wait_up())
        return "--cluster", url, "accounts/ada"

    def test_a_method_takes_json_or_pairs_and_prints_its_result(self):
        ada = self.host_accounts()
        self.assertEqual(self.reply(*ada, "deposit", '{"amount": 10}'), 10)
        self.assertEqual([self.reply(*ada, "Deposit", "amount=5", "--key", "k") for _ in range(2)], [15, 15])
        self.assertEqual(self.refusal(1, *ada, "deposit", "amount=-20"), "motet: NoFunds: only 15 left\n")
        label = self.reply(*ada, "get-label", "zipCode=10115", 'tags=["a=b"]', "seal=YQ==")
        self.assertEqual(label, ["10115", "a=b", "a"])
        done = self.run_motet("ask", *ada, "clear")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))
        described = self.reply(*ada, "accounts.deposit", "amount=1", "--json")
        self.assertEqual(described, {"type": "accounts.deposit.reply", "value": 1})

    def test_a_stream_prints_its_items_and_then_its_error(self):
        ada = self.host_accounts()
        done = self.run_motet("ask", *ada, "count", "up_to=2")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "1\n2\n", ""))
        done = self.run_motet("ask", *ada, "count", "up_to=301")  # more than the window of a stream
        self.assertEqual((done.returncode, done.stderr), (1, "motet: NoFunds\n"))
        self.assertEqual(done.stdout.split(), [str(number) for number in range(1, 301)])
        self.assertIn("is a stream", self.refusal(2, *ada, "count", "up_to=2", "--key", "k"))

    def test_a_wrong_call_says_what_is_accepted(self):
        ada = self.host_accounts()
        self.assertIn(
            "accounts has no method status; the methods are clear(), count(up_to), deposit(amount), get_label(",
            self.refusal(1, *ada, "status"),
        )
        self.assertIn("the methods are clear(),", self.refusal(1, *ada, "accounts.status"))
        self.assertIn("amout: there is no such field", self.refusal(1, *ada, "deposit", "amout=1"))
        self.assertIn(
            "amount: an integer is expected, not the given text", self.refusal(1, *ada, "deposit", "amount=ten")
        )
        self.assertIn("expected NAME=VALUE", self.refusal(2, *ada, "deposit", "amount", "1"))
        self.assertIn("Amount is given twice", self.refusal(2, *ada, "deposit", "amount=1", "Amount=2"))

    def test_the_class_of_a_spawned_actor_is_needed_only_if_several_have_the_method(self):
        system = self.start(**{"remote.trusted-selection-paths": "/user/door"})
        system.spawn(Door, "door")
        door = system.address + "/user/door"
        self.assertEqual(self.reply(door, "status"), "shut")
        self.assertIn("write one of accounts.clear, doors.clear", self.refusal(1, door, "clear"))
        self.assertEqual(self.reply(door, "doors.Clear", "--json"), {"type": "doors.clear.reply", "value": None})

    def test_members_are_found_by_an_address(self):
        settings = {"system.name": "shop", "messages.contracts": "off", "control.socket": str(self.folder / "first")}
        first = self.enterContext(motet.System(OPEN | settings))  # it has no echo, and the lower address
        first.cluster.join(first.address)
        self.start(
            **{
                "cluster.seed-nodes": first.address,
                "control.socket": str(self.folder / "s"),
                "remote.host": "127.0.0.2",
            }
        )
        self.wait_up("first", 2)
        self.assertEqual(self.reply("/user/echo", "shop.Line+utf8", '"a"', "--cluster", first.address), "a")
        self.assertIn("type Order struct", self.run_motet("types", "--generate", "go", "--socket", "s").stdout)

    def start_seeded(self):
        """Returns a host of accounts. Its seed node has the socket "seed", and knows neither actors nor types."""
        _, seed = self.start_node("seed", **{"system.name": "shop"})
        self.ask("seed", "join", seed)
        system = self.start(**FAST | {"log.level": "off", "cluster.seed-nodes": seed})
        system.host(AccountInMemory)
        self.wait_up("seed", 2)
        return system

    def test_a_socket_reaches_all_members_of_a_cluster_of_seed_nodes(self):
        system = self.start_seeded()
        ada = "--socket", "seed", "accounts/ada"
        self.assertEqual(self.reply(*ada, "deposit", "amount=5"), 5)
        self.assertEqual(self.reply("accounts/ada", "deposit", "amount=1", MOTET_CONTROL__SOCKET="seed"), 6)
        self.assertEqual(self.refusal(1, *ada, "deposit", "amount=-20"), "motet: NoFunds: only 6 left\n")
        self.assertEqual(self.run_motet("ask", *ada, "count", "up_to=2").stdout, "1\n2\n")
        long = "a" * 100_000  # longer than the other commands at a socket may be
        for target in "/user/closed", system.address + "/user/closed":
            self.assertEqual(self.reply(target, "shop.Line+utf8", json.dumps(long), "--socket", "seed"), long)
        self.assertIn("no node listens there", self.refusal(3, "--socket", "none", "accounts/ada", "clear"))

    def test_a_call_that_waits_holds_up_neither_the_socket_nor_the_end_of_its_node(self):
        system = self.start(**{"cluster.enabled": "off", "control.socket": str(self.folder / "s")})
        has_arrived = threading.Event()
        system.spawn(lambda context, message: has_arrived.set(), "silent")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            arguments = "/user/silent", "shop.Line+utf8", '"a"', "--socket", "s", "--timeout", "3600"
            call = pool.submit(self.run_motet, "ask", *arguments)
            self.assertTrue(has_arrived.wait(PATIENCE))
            self.ask("s", "alive")
            self.doCleanups()
            self.assertIn(call.result().returncode, (1, 4))

    def test_each_command_for_a_running_node_takes_a_socket(self):
        def commands(*parent):
            listed = self.run_motet(*parent, "--help").stdout.partition("Commands:")[2].partition("exit codes")[0]
            return [(*parent, name) for name in re.findall(r"^  ([a-z-]+)", listed, re.MULTILINE)]

        every = commands() + commands("state")
        without = [words for words in every if "--socket PATH" not in self.run_motet(*words, "--help").stdout]
        self.assertEqual(without, [("state",), ("migrate",), ("keygen",), ("wire",)])

    def test_a_client_reads_a_stream_and_repeats_a_key(self):
        system = self.start(**{"cluster.url": "memory"})
        system.host(OpenAccount)
        ada = "--cluster", system.address, "accounts/ada"
        self.assertEqual([self.reply(*ada, "deposit", "amount=5", "--key", "k") for _ in range(2)], [5, 5])
        self.assertEqual(self.run_motet("ask", *ada, "count", "up_to=2").stdout, "1\n2\n")

    def test_entities_are_reached_through_an_address(self):
        system = self.enterContext(motet.System({"log.level": "off", "system.name": "shop"}))
        system.host("rooms", motet.entities(echo, open_to_clients=["shop.Line+utf8"]))
        self.assertEqual(self.reply("rooms/ada", "shop.Line+utf8", '"a"', "--cluster", system.address), "a")

    def test_members_are_found_with_the_variables_of_one(self):
        settings = {"cluster.url": f"sqlite:{self.folder}/shop.db", "control.socket": str(self.folder / "s")}
        system = self.start(**settings)
        self.wait_up("s", 1)
        variables = {
            "MOTET_SYSTEM__NAME": "shop",
            "MOTET_CLUSTER__URL": settings["cluster.url"],
            "MOTET_CONTROL__SOCKET": settings["control.socket"],
            "MOTET_REMOTE__PORT": system.address.rpartition(":")[2],
        }
        for target in "/user/echo", system.address + "/user/echo":
            self.assertEqual(self.reply(target, "shop.Line+utf8", '"a"', **variables), "a")
        self.assertEqual(len(self.ask("s", "members")), 1)


if __name__ == "__main__":
    unittest.main()
