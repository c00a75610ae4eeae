"""Prepares the programs in each language. Those for entities are made for one plan, and have a command by release."""

import dataclasses
import json
import os
import pathlib
import subprocess
import sys

from plan import ATTEMPT_TIMEOUT, Item, Plan, as_data

import motet

BUILD = pathlib.Path(motet.__file__).absolute().parents[2]
PROGRAMS = pathlib.Path(__file__).resolve().parents[1] / "programs"
RELEASES = "old", "new"
QUICK_JAVA = "-XX:TieredStopAtLevel=1"


def environment_with(settings: dict[str, str]) -> dict[str, str]:
    return os.environ | {f"MOTET_{key.upper().replace('.', '__').replace('-', '_')}": x for key, x in settings.items()}


def python_command(module: str) -> list:
    return ["env", f"PYTHONPATH={BUILD}/python:{PROGRAMS.parent}", sys.executable, "-Bm", f"programs.{module}"]


def build_go(source: pathlib.Path, program: pathlib.Path, *options: str) -> list:
    variables = {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
    variables["GOWORK"] = "off"  # scripts/activate sets one without this module
    command = ["go", "build", "-buildvcs=false", *options, "-o", program]
    subprocess.run(command, cwd=source, env=os.environ | variables, check=True)
    return [program]


def build_java(sources: list[pathlib.Path], folder: pathlib.Path) -> list:
    """Returns the command without its class."""
    path = f"{BUILD}/java/lib/*:{folder}"
    subprocess.run(["javac", f"-J{QUICK_JAVA}", "-parameters", "-cp", path, "-d", folder, *sources], check=True)
    return ["java", QUICK_JAVA, "-cp", path]


def prepare_puppets(folder: pathlib.Path) -> dict[str, list]:
    """Returns the command of the program for plain actors, by language."""
    return {
        "python": python_command("puppet"),
        "go": build_go(PROGRAMS / "go/puppet", folder / "puppet"),
        "java": [*build_java([PROGRAMS / "java/puppet/Puppet.java"], folder), "Puppet"],
    }


def options_of(plan: Plan) -> dict[str, bool | float | str]:
    options = dataclasses.asdict(plan.options) | {"attempt_timeout": ATTEMPT_TIMEOUT}
    return {name: value for name, value in options.items() if isinstance(value, int | float | str)}


def prepare_python(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    (folder / "plan.json").write_text(plan.to_json())
    return {release: [*python_command("host"), release] for release in RELEASES}


def prepare_go(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    (folder / "options.json").write_text(json.dumps(options_of(plan)))
    (folder / "items.json").write_text(json.dumps({id: as_data(item) for id, item in plan.items.items()}))
    return {release: build_go(PROGRAMS / "go", folder / release, "-tags", release) for release in RELEASES}


def prepare_java(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    types = {bool: "boolean", int: "int", float: "double", str: "String"}
    constants = (f"{types[type(x)]} {name.upper()} = {json.dumps(x)};\n" for name, x in options_of(plan).items())
    (folder / "Options.java").write_text(f"interface Options {{\n{''.join(constants)}}}\n")
    fields = ((id, name, getattr(item, name)) for id, item in plan.items.items() for name in as_data(item))
    (folder / "items.properties").write_text("".join(f"{id}.{name}={as_property(x)}\n" for id, name, x in fields))

    command = build_java([*(PROGRAMS / "java").glob("*.java"), folder / "Options.java"], folder)
    return {release: [*command, "Program", release] for release in RELEASES}


def as_property(value) -> str:
    if isinstance(value, dict):
        return " ".join(f"{name}={each}" for name, each in value.items())
    if isinstance(value, list):
        return " ".join(map(as_property, value))
    return str(value.id if isinstance(value, Item) else value)


LANGUAGES = {"python": prepare_python, "go": prepare_go, "java": prepare_java}
