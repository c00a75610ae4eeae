"""Type checkers accept right programs that call methods, and reject wrong ones."""

import importlib
import inspect
import json
import pathlib
import pkgutil
import re
import subprocess
import sys
import typing

from conftest import script

import motet

PROGRAM = pathlib.Path(__file__).parent / "typed/shop.py"
WRONG = {number for number, line in enumerate(PROGRAM.read_text().splitlines(), 1) if line.endswith("# wrong")}


def output_of(*arguments, folder):
    result = subprocess.run(
        [sys.executable, "-m", *map(str, arguments)], capture_output=True, text=True, timeout=500, cwd=folder
    )
    assert result.returncode == 1, result.stdout + result.stderr
    return result.stdout


def test_mypy_rejects_the_wrong_lines_and_nothing_in_the_package(tmp_path):
    (tmp_path / "motet").symlink_to(pathlib.Path(motet.__file__).parent)  # mypy hides the errors of installed packages
    (tmp_path / "mypy.ini").write_text("[mypy]\nstrict = True\n[mypy-msgpack.*]\nignore_missing_imports = True\n")
    output = output_of("mypy", "motet", PROGRAM, folder=tmp_path)
    errors = {
        (pathlib.Path(file).name, int(line)) for file, line in re.findall(r"^(.*?):(\d+): error", output, re.MULTILINE)
    }
    assert errors == {(PROGRAM.name, line) for line in WRONG}, output


def test_pyright_rejects_the_wrong_lines(tmp_path):
    output = output_of("pyright", "--outputjson", "--pythonpath", sys.executable, PROGRAM, folder=tmp_path)
    assert {problem["range"]["start"]["line"] + 1 for problem in json.loads(output)["generalDiagnostics"]} == WRONG, (
        output
    )


def test_the_hints_of_public_functions_can_be_evaluated():
    names = [module.name for module in pkgutil.iter_modules(motet.__path__) if not module.name.startswith("_")]
    modules = [motet, *(importlib.import_module(f"motet.{name}") for name in names)]
    public = [getattr(module, name) for module in modules for name in module.__all__]
    members = [
        each for cls in public if inspect.isclass(cls) for name, each in inspect.getmembers(cls) if name[0] != "_"
    ]
    functions = [
        getattr(each, "fget", each) for each in [*public, *members, motet.System.__init__, motet.Props.__init__]
    ]
    hints = {
        each: typing.get_type_hints(each) for each in functions if inspect.isfunction(each) or inspect.ismethod(each)
    }
    assert hints[motet.System.ref]["return"] is motet.ActorRef


def test_the_right_program_runs():
    result = script("from typed.shop import right\nrun_local(right)\nprint('done')")
    assert (result.stdout, result.stderr) == ("done\n", "")
