"""Classes of pydantic, attrs and msgspec as messages, with their own names, defaults and checks."""

import dataclasses
import datetime
import enum
import math
from typing import Annotated, Literal

import attrs
import msgspec
import numpy
import pydantic
import pytest
from conftest import script
from wire import holder, register

import motet


@register
class Order(pydantic.BaseModel, arbitrary_types_allowed=True):
    item: str
    count: motet.Int32 = pydantic.Field(1, gt=0)
    retries: int = pydantic.Field(3, alias="attempts")
    within: Annotated[datetime.timedelta, motet.field(was="timeout")] = datetime.timedelta(0)
    parts: list[Part] = []
    secret: str = pydantic.Field("", exclude=True)

    @pydantic.field_validator("item")
    @classmethod
    def is_sold(cls, item):
        if item == "gold":
            raise ValueError("it is not for sale")
        return item


@attrs.define
class Part:
    _serial: int = attrs.field(validator=attrs.validators.ge(0))
    tags: list[str] = attrs.Factory(list)


@register
class Line(msgspec.Struct, rename={"text": "body"}, kw_only=True):
    width: Annotated[int, msgspec.Meta(le=80)] = 80
    text: str
    marks: list[Annotated[str, msgspec.Meta(min_length=1)]] = []


@pydantic.dataclasses.dataclass
class Limit:
    most: int = pydantic.Field(3, alias="maximum", lt=10)


class Size(enum.Enum):
    SMALL = "small"


class Cat(pydantic.BaseModel):
    kind: Literal["cat"] = "cat"


class Dog(pydantic.BaseModel):
    kind: Literal["dog"] = "dog"


class Box[T](pydantic.BaseModel):
    content: T


@register
class Profile(pydantic.BaseModel, strict=True, use_enum_values=True, validate_by_name=True, extra="allow"):
    size: Size
    pet: Cat | Dog = pydantic.Field(discriminator="kind")
    since: pydantic.AwareDatetime
    home: pydantic.HttpUrl
    box: Box[datetime.date]
    rank: pydantic.PositiveInt = pydantic.Field(validation_alias=pydantic.AliasChoices("place", "position"))


def test_a_model_of_pydantic_keeps_its_aliases_and_its_values(wire):
    order = Order(item="tea", attempts=5, within=datetime.timedelta(seconds=1.5), parts=[Part(7)], secret="s")
    assert wire.send(order) == order.model_copy(update={"secret": ""})
    parts = [{"serial": 7, "tags": []}]
    assert wire.payload(order) == {"item": "tea", "count": 1, "attempts": 5, "within": 1_500_000_000, "parts": parts}
    assert wire.read(Order, {"Item": "tea", "timeout": 1000}) == Order(
        item="tea", within=datetime.timedelta(microseconds=1)
    )


def test_a_strict_model_with_the_types_of_pydantic(wire):
    since = datetime.datetime(2026, 1, 2, tzinfo=datetime.UTC)
    fields = {
        "size": Size.SMALL,
        "pet": Dog(),
        "since": since,
        "home": "https://example.org/",
        "box": {"content": since.date()},
        "rank": 1,
    }
    profile = Profile(**fields)
    assert wire.send(profile) == profile
    payload = wire.payload(profile)
    payload["position"] = payload.pop("rank")
    assert wire.read(Profile, payload) == profile
    assert wire.rejects(Profile, payload | {"home": "nowhere"}) == ".home: a URL is expected, not the given text"
    assert wire.refuses(Profile(**fields, more=1)).endswith(".more: the class has no such field: declare it")


def test_classes_of_the_libraries_are_values_everywhere(wire):
    line = Line(text="a", marks=["b"])
    assert wire.send(line) == line and wire.payload(line) == {"width": 80, "body": "a", "marks": ["b"]}
    parts = [Part(1), Limit(maximum=4), line, Cat()]
    assert wire.send(holder(list[Part | Limit | Line | Cat])(parts)).value == parts
    assert wire.send(holder(Box[int])(Box(content=1))).value.content == 1
    untyped = [{"serial": 1, "tags": []}, {"maximum": 4}, wire.payload(line), {"kind": "cat"}]
    assert wire.send(holder(object)(parts)).value == untyped

    @register
    @attrs.frozen
    class Wheel:
        size: int = 3

    assert attrs.has(Wheel) and not dataclasses.is_dataclass(Wheel) and wire.read(Wheel, {}) == Wheel()


@pytest.mark.parametrize(
    ("cls", "payload", "error"),
    [
        (Order, {"item": "tea", "count": -5}, ".count: Input should be greater than 0"),
        (Order, {"item": "gold"}, ".item: Value error, it is not for sale"),
        (
            Order,
            {"item": "tea", "count": "5"},
            ".count: an integer from -2147483648 to 2147483647 is expected, not the given text",
        ),
        (Order, {"item": "tea", "parts": [{"serial": -1}]}, ".parts[0]: ValueError: '_serial' must be >= 0: -1"),
        (Line, {"body": "a", "width": 81}, ".width: Expected `int` <= 80"),
        (Line, {"body": "a", "marks": [""]}, ".marks[0]: Expected `str` of length >= 1"),
        (Line, {"text": "a"}, ".body: the field is missing"),
        (holder(Limit), {"value": {"maximum": 10}}, ".value.maximum: Input should be less than 10"),
    ],
)
def test_the_receiver_runs_the_checks_of_the_class(wire, cls, payload, error):
    assert wire.rejects(cls, payload) == error


def test_what_cannot_be_made_from_its_fields_is_rejected():
    class Hidden(pydantic.BaseModel):
        key: str = pydantic.Field(exclude=True)

    class Deep(pydantic.BaseModel):
        key: str = pydantic.Field(validation_alias=pydantic.AliasPath("a", 0))

    class Derived(Part):
        more: int = 0

    for cls, cure in [
        (Hidden, "key is excluded, so it needs a default"),
        (Deep, "set validate_by_name=True"),
        (Derived, "needs the decorator of its base class"),
        (attrs.make_class("Untyped", ["a"]), "the field a has no hint"),
    ]:
        with pytest.raises(TypeError, match=cure):
            register(cls)


def model(hint, **config):
    return register(pydantic.create_model("Model", __config__=config, value=(hint, ...)))


@dataclasses.dataclass
class Prefixed:
    value: str

    def __post_init__(self):
        self.value = f"id-{self.value}"


@dataclasses.dataclass
class Appended:
    value: list[int]

    def __post_init__(self):
        self.value.append(0)


@attrs.define
class Doubled:
    value: int = attrs.field(converter=lambda value: 2 * value)


@pytest.mark.parametrize(
    ("cls", "value"),
    [
        (model(Annotated[int, pydantic.AfterValidator(lambda euros: 100 * euros)]), 5),
        (model(pydantic.Base64Bytes), b"YUdWc2JHOD0="),
        (register(Prefixed), "a"),
        (register(Appended), [1]),
        (register(Doubled), 1),
    ],
)
def test_a_value_that_the_constructor_would_change_again_is_a_mismatch(wire, cls, value):
    error = wire.rejects(cls, wire.payload(cls(value=value)))
    assert error.startswith(f".value: {cls.__name__} changes the value each time it is constructed")


def test_a_constructor_can_normalize_and_copy(wire):
    class Mail(pydantic.BaseModel, strict=True, use_enum_values=True, str_to_lower=True, arbitrary_types_allowed=True):
        to: list[str]
        size: Size
        score: Annotated[float, pydantic.AfterValidator(lambda score: score + 0.0)] = math.nan
        parts: Annotated[
            list[numpy.ndarray], pydantic.AfterValidator(lambda parts: [part.copy() for part in parts])
        ] = []

    mail = Mail(to=["ada"], size=Size.SMALL, parts=[numpy.arange(3)])
    payload = wire.payload(register(Mail).model_validate(mail))
    assert repr(wire.send(mail)) == repr(wire.read(Mail, payload | {"to": ["ADA"]})) == repr(mail)


def test_a_dataclass_of_pydantic_keeps_a_field_that_its_constructor_does_not_take(wire):
    @motet.register_message("libraries.Counted")
    @pydantic.dataclasses.dataclass
    class Counted:
        count: int = dataclasses.field(init=False, default=0)

    counted = Counted()
    counted.count = 5
    assert wire.send(counted).count == 5


def test_a_model_of_pydantic_can_have_a_reference(wire):
    cls, ref = model(motet.ActorRef), wire.system.spawn(lambda context, message: None)
    assert wire.send(cls(value=ref)).value == ref
    with pytest.raises(pydantic.ValidationError):
        cls(value="/user/a")


def test_motet_imports_none_of_the_libraries():
    result = script("""
echo = lambda context, message: context.reply(message)
run_local(lambda system: system.spawn(echo).ask(motet.Message("a.B", [{1}]), PATIENCE))
print({"pydantic", "attr", "msgspec", "numpy", "typing_extensions"} & set(sys.modules))
""")
    assert (result.stdout, result.stderr) == ("set()\n", "")
