"""`motet ask` sends JSON to the entities and actors of real nodes, which run in this process.

ask_test.py BUILD
"""

import dataclasses
import datetime
import json
import pathlib
import sys
import unittest

from nodes import Scratch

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
        self.assertEqual(self.reply(target, "shop.Line+utf8", '"a\\nb"'), "a\nb")
        self.assertEqual(self.reply(target, "other.Type", '{"a": [1]}', "--unchecked"), {"a": [1]})

    def test_errors_name_what_is_wrong(self):
        address = self.start(**{"remote.untrusted-mode": "on"}).address
        target = address + "/user/echo"
        for text, error in {
            "{}": "shop.Order.items: the field is missing",
            '{"items": [], "prize": 1}': "shop.Order.prize: there is no such field; the fields are items, by_number",
            '{"items": [{"$type": "Item", "name": "a", "cont": 1}]}': "shop.Order.items[0].cont: there is no such",
            '{"items": [{"$type": "Item", "name": 5}]}': "shop.Order.items[0].name: text is expected, not 5",
            '{"items": [{"$type": "Box"}]}': 'shop.Order.items[0].$type: one of Gift, Item is expected, not "Box"',
            '{"items": [{"$type": "Gift", "seal": "a"}]}': "shop.Order.items[0].seal: bytes in base64 are expected",
            '{"items": [], "by_number": {"x": ""}}': "shop.Order.by_number[key]: an integer is expected",
            '{"items": [], "at": "noon"}': "shop.Order.at: ",
            '{"items": ': "shop.Order: ",
        }.items():
            self.assertIn(error, self.refusal(1, target, "shop.Order", text))
        self.assertIn("their types are: shop.Line+utf8, shop.Note+json", self.refusal(1, target, "shop.Ordr"))
        self.assertIn("--cluster", self.refusal(2, "customers/ada", "shop.Order"))
        done = self.run_motet("ask", target, "shop.Order", "--json")
        self.assertEqual(json.loads(done.stdout)["error"]["name"], "TYPE_MISMATCH")
        done = self.run_motet("ask", address + "/user/closed", "shop.Line+utf8", '"a"', "--timeout", "1")
        self.assertEqual((done.returncode in (1, 4), done.stdout), (True, ""))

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

    def test_only_open_entities_answer(self):
        url = f"sqlite:{self.folder}/shop.db"
        system = self.enterContext(motet.System({"log.level": "off", "cluster.url": url}))
        system.host(
            "rooms", lambda context, line: Line(context.self.name + line.text), open_to_clients=["shop.Line+utf8"]
        )
        system.host("vaults", echo)
        self.assertEqual(self.reply("rooms/ada", "shop.Line+utf8", '"!"', "--cluster", url), "ada!")
        done = self.run_motet("ask", "vaults/ada", "shop.Line+utf8", '"!"', "--cluster", url, "--timeout", "2")
        self.assertEqual((done.returncode in (1, 4), done.stdout), (True, ""))
        self.assertIn("vaults", done.stderr)

    def test_entities_are_reached_through_an_address(self):
        system = self.enterContext(motet.System({"log.level": "off", "system.name": "shop"}))
        system.host("rooms", echo, open_to_clients=["shop.Line+utf8"])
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
