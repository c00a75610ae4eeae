"""Holds the properties of an actor, and converts typed options to values of settings."""

import copy
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Self

from motet._base.codes import Code
from motet._base.config import setting_text


class Properties:
    """The base class of Props."""

    __slots__ = ("settings",)

    settings: Mapping[str, str]

    def with_setting(self, key: str, value: object) -> Self:
        """Returns a copy with one more property, for keys and values that come from a configuration.

        The value has the same meaning as in the settings of a System. `motet_props_set` in motet/actor.h lists the
        properties. They are checked when the actor is spawned.
        """
        return self._with({key: setting_text(value)})

    def _with(self, properties: Mapping[str, object]) -> Self:
        """Returns a copy with more properties, without those that are None."""
        made = copy.copy(self)
        made.settings = {**self.settings, **given(properties)}
        return made


def given(properties: Mapping[str, object]) -> dict[str, str]:
    """Returns the properties that are not None, as text."""
    return {key: setting_text(value) for key, value in properties.items() if value is not None}


def refuse(keywords: Mapping[str, object], advice: str) -> None:
    """Raises TypeError if there is any keyword."""
    if keywords:
        raise TypeError(f"unexpected keyword {next(iter(keywords))!r}: {advice}")


def duration(value: float | timedelta | None) -> timedelta | str | None:
    return value if value is None or isinstance(value, timedelta) else f"{value * 1e9:.0f}ns"


def items(values: Iterable[str] | None) -> list[str] | None:
    if isinstance(values, str):
        raise TypeError(f"a list is expected, not the text {values!r}")
    return None if values is None else list(values)


def numbers(values: Iterable[int] | None) -> list[int] | None:
    return None if values is None else sorted(values)


def below(prefix: str, values: Mapping[Code, object] | None) -> dict[str, object]:
    return {prefix + (code.name if isinstance(code, Code) else code): value for code, value in (values or {}).items()}
