"""Classes with methods, setters and constructors of their own, and errors that must name their field."""

import dataclasses
import enum
import functools
import math
from typing import Any

import pytest
from wire import holder, register

import motet


def test_methods_of_a_plain_class_can_use_super_and_cache(wire):
    class Base:
        def price(self):
            return 2

    @register
    class Order(Base):
        count: int

        @functools.cached_property
        def total(self):
            return self.count * super().price()

    assert wire.send(Order(3)).total == 6
    with pytest.raises(dataclasses.FrozenInstanceError):
        Order(3).count = 4


def test_setters_run_on_both_paths(wire):
    class Lower:
        def __get__(self, instance, owner):
            return "" if instance is None else instance.stored

        def __set__(self, instance, value):
            instance.stored = value.lower()

    @register
    @dataclasses.dataclass
    class Described:
        text: str = Lower()

    @register
    @dataclasses.dataclass
    class Guarded:
        text: str

        def __setattr__(self, name, value):
            super().__setattr__(name, value.lower())

    guarded = Guarded("a")
    vars(guarded)["text"] = "A"
    assert wire.send(guarded).text == wire.send(Described("A")).text == "a"
    assert wire.codec.field_shapes(Described) is None


def test_classes_that_could_not_arrive_are_rejected():
    class Manual:
        def __init__(self, count=1):
            self.count = count

    @dataclasses.dataclass(init=False)
    class Partial:
        count: int

        def __init__(self):
            self.count = 1

    mixed = enum.Enum("Mixed", {"A": "B", "B": 1})
    for attempt, cure in [
        (lambda: register(Manual), "has its own __init__"),
        (lambda: register(Partial), "does not take the field count"),
        (lambda: register(mixed), "can be the hint of a field, but not a message"),
        (lambda: holder(mixed), "the value of one member of Mixed is the name of another"),
        (lambda: motet.register_message("classes.Plain")(type("Plain", (), {})), "use @motet.message"),
    ]:
        with pytest.raises(TypeError, match=cure):
            attempt()


@pytest.mark.parametrize(
    ("hint", "codec", "value", "place"),
    [
        (list[float], "+json", [1.0, math.nan], ".value[1]: "),
        (dict[int, str], "+json", {1: "a"}, ".value: "),
        (Any, "+json", {"schema": {"$ref": "#/a"}}, ".value[...]: "),
        (Any, "+json", [motet.Array("u8", (1,), b"a")], ".value[0]: JSON has no arrays"),
        (bytes, "", memoryview(b"abcd")[::2], ".value: "),
    ],
)
def test_the_sender_names_the_field(wire, hint, codec, value, place):
    assert place in wire.refuses(holder(hint, codec)(value))


def test_a_list_as_a_key_is_read_as_a_tuple(wire):
    assert wire.read(holder(Any), {"value": {(1, (2,)): 3}}).value == {(1, (2,)): 3}
    assert wire.send(holder(dict[frozenset[int], int])({frozenset({1}): 2})).value == {frozenset({1}): 2}
    assert wire.rejects(holder(dict[str, int]), {"value": {(1, 2): 3}}).startswith(".value[key]: text is expected")
    assert wire.read(holder(int), {"value": 1, "newer": {(1, 2): 3}}).value == 1
