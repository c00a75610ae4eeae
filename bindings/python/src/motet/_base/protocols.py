"""Protocols: tell type checkers which messages an actor takes, and what it replies.

    class Greeter: ...

    @motet.message("demo.Greet")
    class Greet(motet.Request[Greeter, Greeting]):
        name: str

    class Host(motet.Actor[Greeter]): ...

A protocol is any class. An actor whose protocol derives from others takes their messages too.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Generic, TypeVar

if TYPE_CHECKING:  # `typing` has defaults only from Python 3.13 on
    import typing_extensions

    #: The protocol of an actor. Without one, the actor takes every message.
    P_co = typing_extensions.TypeVar("P_co", covariant=True, default=Any)
    P = typing_extensions.TypeVar("P", default=Any)
else:
    P_co = TypeVar("P_co", covariant=True)
    P = TypeVar("P")

_P_contra = TypeVar("_P_contra", contravariant=True)
_R_co = TypeVar("_R_co", covariant=True)


class Command(Generic[_P_contra]):
    """The base class of a message that can be told to the actors of a protocol: `Command[Greeter]`."""

    __slots__ = ()


class Request(Command[_P_contra], Generic[_P_contra, _R_co]):
    """The base class of a message with a reply: `Request[Greeter, Greeting]`.

    The reply is a message class, or a union of some. `ask` raises motet.Error with Code.TYPE_MISMATCH for any other
    reply.
    """

    __slots__ = ()


class NoProtocol:
    """Only the protocol `Any` matches this class. It selects the overloads of references without a protocol."""
