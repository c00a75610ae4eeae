"""Defaults: finds the defaults that the body of a class has computed, as in `year: int = date.today().year`.

Such a value looks like a constant, but the next process can have another one. Only the source tells.

Knows the syntax of Python. Must never know entities or systems.
"""

import ast
import builtins
import collections
import datetime
import decimal
import enum
import inspect
import math
import sys
import uuid
from collections.abc import Iterator
from typing import Any

from motet._messages.classes import COMPUTED, REQUIRED, VARYING, is_typed_dict, only_stores_fields, own_annotations
from motet._messages.forms import Choice
from motet._messages.records import Field, Record
from motet._messages.settle import forms_in, records_in

_PLAIN = (type(None), bool, int, float, str, bytes, list, dict, set, frozenset, tuple)
#: The classes whose objects depend only on the arguments of their constructors.
_PURE = (
    *_PLAIN,
    *(bytearray, collections.deque, decimal.Decimal, uuid.UUID),
    *(datetime.date, datetime.time, datetime.datetime, datetime.timedelta, datetime.timezone),
)
#: The functions with which the libraries declare a field.
_DECLARERS = ("field", "Field", "ib")


def computed_in_body(cls: type, fields: list[Field], *, trusts_records: bool, trusts_unseen: bool = False) -> set[str]:
    """Returns the attributes whose default values are not provably constant.

    trusts_records: whether the records inside these fields have only constant defaults.
    trusts_unseen: whether each default without a source counts as constant, and not only an empty one.
    """
    computed = set[str]()
    bodies: dict[type, ast.AST] = {}
    for field in fields:
        if any(field.default is mark for mark in (REQUIRED, COMPUTED, VARYING)):
            continue
        name = field.attribute
        owner = next((each for each in cls.__mro__ if name in vars(each) or name in own_annotations(each)), cls)
        if owner not in bodies:
            bodies[owner] = _body_of(owner)
        if values := list(_assigned(bodies[owner], name)):
            is_constant = all(map(_Judge(owner, field, trusts_records).is_constant_default, values))
        else:  # without a source, as in a notebook
            is_constant = trusts_unseen or _is_empty(field.default)
        if not is_constant:
            computed.add(name)
    return computed


def varying_fields(root: Record) -> Iterator[tuple[Record, Field]]:
    """Yields the fields in all records of a type whose defaults can differ in another object or process.

    An older row is not read with such a default. So a class without a source, which could never prove one, is trusted.
    """
    records = records_in(root)
    varying = {
        each: computed_in_body(each.cls, each.fields, trusts_records=True, trusts_unseen=True)
        | {field.attribute for field in each.fields if field.default is VARYING}
        for each in records
    }
    for record in records:
        for field in () if is_typed_dict(record.cls) else record.fields:
            if field.attribute in varying[record] or (
                field.default is not REQUIRED
                and not _is_empty(field.default)
                and any(varying[each] or hasattr(each.cls, "__post_init__") for each in records_in(field.form))
            ):
                yield record, field


def _is_empty(value: Any) -> bool:
    return type(value) in _PLAIN and not value


def _body_of(cls: type) -> ast.AST:
    """Returns the definition of a class, or an empty node if its source is not available."""
    try:
        source = inspect.getsource(cls)
        tree = ast.parse(f"if 1:\n{source}" if source[0].isspace() else source)
        return next(each for each in ast.walk(tree) if isinstance(each, ast.ClassDef) and each.name == cls.__name__)
    except Exception:  # the file can also have changed since the import
        return ast.Pass()


def _assigned(block: ast.AST, name: str) -> Iterator[ast.expr]:
    """Yields each expression that a body gives to a name. In a branch or loop, that is the name, as for a variable."""
    for node in ast.iter_child_nodes(block):
        match node:
            case ast.AnnAssign(ast.Name(target), value=ast.expr() as value) | ast.Assign([ast.Name(target)], value):
                if target == name:
                    yield value
            case ast.Name(target, ast.Store()) if target == name:  # as in `a = b = 1`, or `a += 1`
                yield node
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
                pass
            case _:
                yield from (ast.Name(name) for _ in _assigned(node, name))


class _Judge:
    """Decides on the expressions for one field. A variable is not a constant, because it can have any origin."""

    def __init__(self, owner: type, field: Field, trusts_records: bool) -> None:
        classes = [record.cls for record in records_in(field.form)]
        self._records = [cls for cls in classes if trusts_records and only_stores_fields(cls)]
        classes += (type(each.members[0]) for each in forms_in(field.form) if isinstance(each, Choice))
        module = getattr(sys.modules.get(owner.__module__), "__dict__", {})
        # A function can have defined these classes, and then the module lacks them.
        self._names = collections.ChainMap(module, {cls.__name__: cls for cls in classes}, vars(builtins))

    def is_constant_default(self, node: ast.expr) -> bool:
        match node:
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name), arguments, keywords) if name in _DECLARERS:
                given = [each.value for each in keywords if each.arg in ("default", None)]
                return all(map(self._is_constant, [*arguments, *given]))
        return self._is_constant(node)

    def _is_constant(self, node: ast.AST) -> bool:
        match node:
            case ast.Name() | ast.Attribute() if self._find(node) is datetime.UTC:
                return True
            case ast.Attribute(owner):  # as in Color.RED, or datetime.min
                found = self._find(owner)
                return found is math or (self._is_pure(found) and found not in self._records)
            case ast.Call(function, arguments, keywords):
                parts = [*arguments, *(each.value for each in keywords)]
                return self._is_pure(self._find(function)) and all(map(self._is_constant, parts))
            case ast.Constant() | ast.List() | ast.Tuple() | ast.Set() | ast.Dict() | ast.BinOp() | ast.UnaryOp():
                return all(self._is_constant(each) for each in ast.iter_child_nodes(node) if isinstance(each, ast.expr))
        return False

    def _is_pure(self, cls: Any) -> bool:
        if not isinstance(cls, type):
            return False
        is_declared = issubclass(cls, enum.Enum) or (issubclass(cls, tuple) and not getattr(cls, "_field_defaults", 0))
        return is_declared or cls in _PURE or cls in self._records

    def _find(self, node: ast.AST) -> Any:
        """Returns what a name such as `datetime.date` stands for; None if that is not known."""
        match node:
            case ast.Name(name):
                return self._names.get(name)
            case ast.Attribute(owner, name) if inspect.ismodule(found := self._find(owner)) or isinstance(found, type):
                return getattr(found, name, None)
        return None
