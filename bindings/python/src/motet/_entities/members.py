"""Members: finds the members of a class that look like state but would be lost, and those that its constructor can set.

Knows hints and the code of functions. Must never know systems or steps.
"""

import dis
import inspect
from collections.abc import Iterable, Iterator
from types import CodeType
from typing import Any

from motet._messages import methods
from motet._messages.fields import is_transient

_PLAIN = (bool, int, float, str, bytes, list, dict, set, tuple)


def check_private(cls: type, members: dict[str, Any], hints: dict[str, tuple[Any, type]]) -> None:
    """Raises TypeError for a declared member with a private name that could be state as well as a cache."""
    for key, (hint, source) in hints.items():
        is_open = key[0] == "_" and "ClassVar" not in str(hint) and not is_transient(hint)
        if is_open and methods.is_storable(cls, source, hint):
            raise _ambiguous(cls, key)
    private = [key for key, value in members.items() if key[0] == "_" and key[:2] != "__" and type(value) in _PLAIN]
    if unhinted := {key for key in private if key not in hints and not key.startswith("_motet_")}:
        for code in _codes_in(members.values()):
            for instruction in dis.get_instructions(code):
                if instruction.opname == "STORE_ATTR" and instruction.argval in unhinted:
                    raise _ambiguous(cls, instruction.argval)


def _ambiguous(cls: type, key: str) -> TypeError:
    return TypeError(
        f"{cls.__name__}.{key} would never be stored, because its name begins with _: name it {key.lstrip('_')} and "
        "give it a hint and a default to store it, or give it the hint motet.Transient[...] if it is a cache"
    )


def named_by_constructor(classes: list[type]) -> set[str]:
    """Returns the names that the constructors of these classes use, also through their other functions."""
    names, waiting = {"__init__"}, ["__init__"]
    while waiting:
        name = waiting.pop()
        for code in _codes_in(vars(each).get(name) for each in classes):
            waiting += (new := set(code.co_names) - names)
            names |= new
    return names


def _codes_in(members: Iterable[Any]) -> Iterator[CodeType]:
    """Yields the code of the functions among these members, and of all functions inside them."""
    codes = [getattr(inspect.unwrap(each), "__code__", None) for each in members if inspect.isfunction(each)]
    while codes:
        if isinstance(code := codes.pop(), CodeType):
            yield code
            codes += code.co_consts
