"""The native module has exactly the functions of its stub files."""

import _interpreters
import ast
import sys
from pathlib import Path

import pytest

import motet
from motet import _native


def test_the_stub_names_everything_and_nothing_else():
    stub = ast.parse("".join(file.read_text() for file in Path(motet.__file__).parent.glob("*.pyi")))
    functions = {node.name for node in stub.body if isinstance(node, ast.FunctionDef)}
    classes = [node for node in stub.body if isinstance(node, ast.ClassDef) and not node.name.endswith("_t")]
    for node in classes:
        members = {each.name if isinstance(each, ast.FunctionDef) else each.target.id for each in node.body}
        assert members == {name for name in vars(getattr(_native, node.name)) if not name.startswith("__")}
    functions |= {node.name for node in classes}
    constants = {node.target.id for node in stub.body if isinstance(node, ast.AnnAssign) and node.value is None}
    offered = {name for name in dir(_native) if not name.startswith(("_", "SWIG"))}
    assert functions | constants == offered
    assert {name for name in offered if callable(getattr(_native, name))} == functions


@pytest.mark.parametrize(("kind", "problem"), [("isolated", "subinterpreters"), ("legacy", "another interpreter")])
def test_a_second_interpreter_is_refused(kind, problem):
    """Python itself keeps the module out of an isolated interpreter, but not out of one as mod_wsgi creates it."""
    second = _interpreters.create(kind)
    try:
        error = _interpreters.run_string(second, f"import sys\nsys.path[:] = {sys.path!r}\nimport motet\n")
    finally:
        _interpreters.destroy(second)
    assert problem in error.formatted
    with pytest.raises(motet.InvalidError, match="no.such.key"):
        motet.System({"no.such.key": 1})


def test_the_codes_are_those_of_the_header():
    for code in motet.Code:
        name = "OK" if code == 0 else f"E_{code.name}"
        assert getattr(_native, name) == code and _native.code_name(code) == code.name
