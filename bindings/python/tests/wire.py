"""Shared by the tests of values: sends a message directly and through the engine, and compares what arrives."""

import dataclasses
import itertools
import queue

import msgpack
import pytest
from conftest import LOCAL, PATIENCE

import motet

_numbers = itertools.count()


def register(cls, codec=""):
    """Registers a class under a new name."""
    return motet.message(f"wire.T{next(_numbers)}{codec}")(cls)


def holder(hint, codec=""):
    """Returns a new message class with the one field `value`."""
    return register(dataclasses.make_dataclass("Holder", [("value", hint)], frozen=True), codec)


class Wire:
    def __init__(self, system):
        self.system, self.codec = system, system._node.codec
        self._received = queue.Queue()
        self._direct = system.spawn(lambda context, message: self._received.put(message))
        self._echo = system.spawn(lambda context, message: context.reply(message))

    def send(self, message):
        """Returns the message as it arrives, which must be the same on both paths."""
        assert self._direct.tell(message) is motet.Code.OK
        told, echoed = self._received.get(timeout=PATIENCE), self.system.run(self._echo.ask(message, PATIENCE))
        assert repr(told) == repr(echoed)
        return told

    def refuses(self, message):
        """Returns the error of the sender, which must be the same on both paths."""
        with pytest.raises(ValueError) as told:
            self._direct.tell(message)
        with pytest.raises(ValueError) as asked:
            self.system.run(self._echo.ask(message))
        assert str(told.value) == str(asked.value)
        return str(told.value)

    def payload(self, message):
        return msgpack.unpackb(self.codec.encode(message)[1], strict_map_key=False)

    def read(self, cls, payload):
        """Returns the message for a payload of another program."""
        return self.codec.decode(self.codec.number_of(cls), msgpack.packb(payload), None)

    def rejects(self, cls, payload):
        """Returns the error of the receiver, without the name of the type."""
        with pytest.raises(ValueError) as caught:
            self.read(cls, payload)
        return str(caught.value).removeprefix(self.codec.name(self.codec.number_of(cls)))


@pytest.fixture(scope="module")
def wire():
    with motet.System(LOCAL) as system:
        yield Wire(system)
