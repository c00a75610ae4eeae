"""Prepares the program in each language for one plan. Each function returns the command of a host, by release."""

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


def options_of(plan: Plan) -> dict[str, bool | float | str]:
    options = dataclasses.asdict(plan.options) | {"attempt_timeout": ATTEMPT_TIMEOUT}
    return {name: value for name, value in options.items() if isinstance(value, int | float | str)}


def prepare_python(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    (folder / "plan.json").write_text(plan.to_json())
    path = f"PYTHONPATH={BUILD}/python:{PROGRAMS.parent}"
    return {release: ["env", path, sys.executable, "-Bm", "programs.host", release] for release in RELEASES}


def prepare_go(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    (folder / "options.json").write_text(json.dumps(options_of(plan)))
    (folder / "items.json").write_text(json.dumps({id: as_data(item) for id, item in plan.items.items()}))
    variables = {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
    variables["GOWORK"] = "off"  # scripts/activate sets one without this module
    for release in RELEASES:
        command = ["go", "build", "-buildvcs=false", "-tags", release, "-o", folder / release]
        subprocess.run(command, cwd=PROGRAMS / "go", env=os.environ | variables, check=True)
    return {release: [folder / release] for release in RELEASES}


def prepare_java(plan: Plan, folder: pathlib.Path) -> dict[str, list]:
    types = {bool: "boolean", int: "int", float: "double", str: "String"}
    constants = (f"{types[type(x)]} {name.upper()} = {json.dumps(x)};\n" for name, x in options_of(plan).items())
    (folder / "Options.java").write_text(f"interface Options {{\n{''.join(constants)}}}\n")
    fields = ((id, name, getattr(item, name)) for id, item in plan.items.items() for name in as_data(item))
    (folder / "items.properties").write_text("".join(f"{id}.{name}={as_property(x)}\n" for id, name, x in fields))

    path, quick = f"{BUILD}/java/lib/*:{folder}", "-XX:TieredStopAtLevel=1"
    sources = [*(PROGRAMS / "java").glob("*.java"), folder / "Options.java"]
    subprocess.run(["javac", f"-J{quick}", "-parameters", "-cp", path, "-d", folder, *sources], check=True)
    return {release: ["java", quick, "-cp", path, "Program", release] for release in RELEASES}


def as_property(value) -> str:
    if isinstance(value, dict):
        return " ".join(f"{name}={each}" for name, each in value.items())
    if isinstance(value, list):
        return " ".join(map(as_property, value))
    return str(value.id if isinstance(value, Item) else value)


LANGUAGES = {"python": prepare_python, "go": prepare_go, "java": prepare_java}
