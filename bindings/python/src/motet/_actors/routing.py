"""The base classes of motet.routing."""

import dataclasses
from collections.abc import Iterator
from dataclasses import dataclass
from typing import ClassVar


@dataclass(frozen=True, slots=True)
class Logic:
    """The base class of all logics."""

    name: ClassVar[str]

    def settings(self) -> dict[str, str]:
        """Returns the properties of this logic, without "router"."""
        return {f"router.{key}": value for key, value in _fields(self)}


@dataclass(frozen=True, slots=True)
class Resizer:
    """The base class of all resizers, which change the number of routees of a pool within limits."""

    name: ClassVar[str]

    def settings(self) -> dict[str, str]:
        """Returns the properties of this resizer."""
        own = {f"router.resizer.{key}": value for key, value in _fields(self)}
        return {"router.resizer": self.name, **own}


def _fields(value: Logic | Resizer) -> Iterator[tuple[str, str]]:
    for field in dataclasses.fields(value):
        set_to = getattr(value, field.name)
        if set_to is not None:
            text = f"{round(set_to * 1e9)}ns" if field.metadata.get("unit") == "seconds" else str(set_to)
            yield field.name.replace("_", "-"), text
