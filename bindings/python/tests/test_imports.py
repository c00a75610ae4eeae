"""Classes whose hints name what is defined later, or whose modules are imported late or import each other."""

import pathlib
import subprocess

import msgpack
import pytest
from conftest import PATIENCE

import motet

#: With this first line, all hints of a module are text. Without it, Python evaluates them when Motet asks for them.
AS_TEXT = "from __future__ import annotations\n"
each_kind_of_hint = pytest.mark.parametrize("head", ["", AS_TEXT], ids=["deferred", "text"])
each_kind_of_import = pytest.mark.parametrize("is_lazy", [False, True], ids=["module", "lazy"])


def uses(module, name, is_lazy):
    """Returns the statement that imports a class before its module is complete, and the hint for that class."""
    return (f"lazy from {module} import {name}", name) if is_lazy else (f"import {module}", f"{module}.{name}")


def run(folder, *options, head="", **modules):
    """Returns what the module `main` prints. Only Python 3.15 has lazy imports."""
    for name, text in modules.items():
        (folder / f"{name}.py").write_text(f"{head}import motet\n{text}")
    for package in motet, msgpack:  # msgpack also works without its native part, which fits only one Python
        (folder / package.__name__).symlink_to(pathlib.Path(package.__file__).parent)
    command = ["python3.15", "-B", "-E", *options, "main.py"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, done.stderr
    return done.stdout


@each_kind_of_hint
def test_each_hint_of_a_class_can_name_a_class_that_comes_later(tmp_path, head):
    main = """import dataclasses, enum
from collections.abc import AsyncIterator
from typing import Annotated, ClassVar, NamedTuple, NotRequired, TypedDict

class Caller(motet.Entity, name="carts"):
    async def add(self, line: Line, note: Note | None = None) -> Page[Line]: ...
    async def clear(self, why: Annotated[Why, motet.Fallback(Why.OTHER)]) -> None: ...
    def read(self) -> AsyncIterator[Line]: ...

class Cart(Caller):
    shared: ClassVar[Line | None] = None
    last: Annotated[Line | None, motet.field(was="latest")] = None
    lines: Annotated[motet.RowList[Line], motet.field(name="items")]
    notes: motet.RowMap[Note]

    async def add(self, line: Line, note: Note | None = None) -> Page[Line]:
        self.last = line
        self.notes.put(str(self.lines.append(line)), note)
        return Page([self.last], await self.notes.get("1"))

    async def clear(self, why: Why) -> None:
        self.last = None

    async def read(self) -> AsyncIterator[Line]:
        for row in await self.lines.range():
            yield row.value

@motet.message("shop.Line")
class Line:
    count: Annotated[int, motet.field(name=COUNT)] = dataclasses.field(default=1, repr=False, kw_only=True)
    price: Price
    parts: list["Line"]

class Note(TypedDict):
    price: Price
    old: NotRequired[Price]

@dataclasses.dataclass
class Page[T]:
    items: list[T]
    note: Note | None

class Price(NamedTuple):
    cents: Cents

type Cents = motet.Int32
COUNT = "n"
Why = enum.Enum("Why", ["SOLD", "OTHER"])

async def main(cart):
    print(await cart.add(Line(Price(1), [Line(Price(2), [])]), {"price": Price(3)}), await cart.clear(Why.OTHER))
    print([line.price async for line in cart.read()])

with motet.System({"log.level": "error", "cluster.url": "memory"}) as system:
    system.host(Cart)
    system.run(main(system.entity(Caller, 1)))
print(Cart._motet_description.settings()["durable.row-lists"])
"""
    assert run(tmp_path, head=head, main=main) == (
        "Page(items=[Line(price=Price(cents=1), parts=[Line(price=Price(cents=2), parts=[])])], "
        "note={'price': Price(cents=3)}) None\n[Price(cents=1)]\nitems\n"
    )


@each_kind_of_hint
def test_a_field_or_method_does_not_hide_the_type_that_has_its_name(tmp_path, head):
    main = """import uuid
from datetime import date

@motet.message("diary.Entry")
class Entry:
    date: date
    uuid: uuid.UUID | None = None
    int: int = 3

class Diary(motet.Entity, name="diaries", durable=False):
    date: date | None = None
    entries: list[Entry] = []

    async def add(self, entry: Entry) -> date:
        self.date = entry.date
        self.entries.append(entry)
        return self.date

    async def list(self) -> list[Entry]:
        return self.entries

with motet.System({"log.level": "error"}) as system:
    diary, entry = system.spawn(Diary), Entry(date(2026, 1, 2), uuid.UUID(int=1))
    print(system.run(diary.add(entry)), system.run(diary.list()) == [entry])
"""
    assert run(tmp_path, head=head, main=main) == "2026-01-02 True\n"


@each_kind_of_hint
@each_kind_of_import
@pytest.mark.parametrize("first", ["orders", "customers"])
def test_classes_can_name_each_other_across_modules(tmp_path, first, is_lazy, head):
    import_customer, customer = uses("customers", "Customer", is_lazy)
    import_order, order = uses("orders", "Order", is_lazy)
    orders = f"""{import_customer}
@motet.message("shop.Offer")
class Offer:
    to: {customer}

class Order(motet.Entity, name="orders"):
    buyer: {customer} | None = None
    viewers: motet.RowList[{customer}]

    async def place(self, buyer: {customer}) -> int:
        self.buyer = buyer
        self.viewers.append(buyer)
        return await buyer.add(self.context.self)
"""
    customers = f"""{import_order}
class Customer(motet.Entity, name="customers"):
    placed: list[{order}] = []

    async def add(self, order: {order}) -> int:
        self.placed.append(order)
        return len(self.placed)
"""
    main = f"""import {first}
from customers import Customer
from orders import Order
with motet.System({{"log.level": "error", "cluster.url": "memory"}}) as system:
    system.host(Order)
    system.host(Customer)
    print(system.run(system.entity(Order, 1).place(system.entity(Customer, "ada"))))
"""
    assert run(tmp_path, head=head, orders=orders, customers=customers, main=main) == "1\n"


@each_kind_of_hint
@each_kind_of_import
def test_a_name_that_its_module_never_defines_fails_the_start_of_a_system(tmp_path, is_lazy, head):
    statement, hint = uses("customers", "Custmer", is_lazy)
    main = f"""{statement}
class Order(motet.Entity, name="orders"):
    async def place(self, buyer: {hint}) -> None: ...
try:
    motet.System()
except TypeError as error:
    print(error)
"""
    printed = run(tmp_path, head=head, customers="", main=main)
    assert "Order.place.buyer" in printed and "Custmer" in printed


@pytest.mark.parametrize("rival", ["", "class NoFunds(motet.Refusal): ..."], ids=["alone", "with a namesake"])
def test_a_refusal_is_caught_by_a_class_that_its_except_imports(tmp_path, rival):
    main = f"""import sys
from errors import NoFunds as Caught
def define():
    {rival or "pass"}
define()
with motet.System({{"log.level": "error"}}) as system:
    bank = system.spawn(lambda context, _: context.reply(motet.Failure(motet.Code.REFUSAL, "NoFunds: none left")))
    for _ in range(2):
        print("errors" in sys.modules, end=" ")
        try:
            system.run(bank.ask(motet.Message("bank.Pay")))
        except Caught as refusal:
            print(refusal)
"""
    printed = run(tmp_path, "-X", "lazy_imports=all", errors="class NoFunds(motet.Refusal): ...", main=main)
    assert printed == "False none left\nTrue none left\n"
