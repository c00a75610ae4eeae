"""Config: the settings of a system, from a file, the environment and code."""

import os
from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from motet import _native


def make_config(settings: Mapping[str, object] | None, file: str | os.PathLike[str] | None, environment: bool) -> Any:
    """Returns the configuration of the engine: defaults, then the file, then MOTET_* of the environment, then the
    settings.
    """
    config = _native.config_new()
    _native.config_set(config, "system.language", "python")
    if file is not None:
        _native.config_load_file(config, os.fspath(file))
    if environment:
        _native.config_load_environment(config)
    for key, value in (settings or {}).items():
        _native.config_set(config, key, setting_text(value))
    return config


def parse_arguments(arguments: list[str]) -> dict[str, str]:
    """Returns the settings in command line arguments of the form --key=value.

    Raises ValueError for an argument of another form.
    """
    settings = {}
    for argument in arguments:
        key, equals, value = argument.removeprefix("--").partition("=")
        if not argument.startswith("--") or not equals or not key:
            raise ValueError(f"argument {argument!r}: --key=value was expected, with a configuration key")
        settings[key] = value
    return settings


def setting_text(value: object) -> str:
    """Converts a value to a setting: on and off, durations with a unit, lists with commas."""
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, timedelta):
        return (
            f"{value // timedelta(microseconds=1)}us"
            if value.microseconds % 1000
            else f"{value // timedelta(milliseconds=1)}ms"
        )
    if isinstance(value, (list, tuple, set, frozenset)):
        return ",".join(map(setting_text, value))
    return str(value)
