"""Settle: makes the value in a field equal to the one that a load would give.

Knows Python's containers and records. Must never know entities or systems.
"""

import datetime
from collections import deque
from collections.abc import Collection, Iterator
from typing import Any

from motet._messages.arrays import is_array
from motet._messages.forms import ANY, Form, Refined
from motet._messages.records import Record
from motet._messages.values import TypeMismatch, within


def forms_in(form: Form) -> Iterator[Form]:
    """Yields a form and all forms inside it, each once."""
    seen, waiting = {form}, [form]
    while waiting:
        yield (form := waiting.pop())
        waiting += (new := set(form.inner_forms()) - seen)
        seen |= new


def has_untyped_part(form: Form) -> bool:
    return ANY in forms_in(form)


def has_checked_part(form: Form) -> bool:
    """Whether a reader passes a part to code of the program, which can change or refuse it."""
    return any(isinstance(each, Refined) or (isinstance(each, Record) and each.can_change) for each in forms_in(form))


class Settler:
    """Settles the values of one form."""

    def __init__(self, form: Form) -> None:
        self._attributes = {
            cls: [field.attribute for field in each.fields]
            for each in forms_in(form)
            if isinstance(each, Record)
            for cls in each.classes
        }

    def settle(self, own: Any, loaded: Any) -> Any:
        """Returns a value that a method cannot tell from `loaded`.

        That is `own` unless it has another class or cannot be changed, because a cache may refer to it.
        """
        cls = type(own)
        if cls is not type(loaded):
            return loaded
        if cls in self._attributes:
            return self._settle_record(own, loaded)
        if cls is dict:
            return self._settle_entries(own, loaded)
        if cls is list or cls is deque or isinstance(own, tuple):
            return self._settle_items(own, loaded)
        if cls is set or cls is frozenset:
            return self._settle_set(own, loaded)
        if isinstance(own, datetime.datetime) and own.tzinfo is not loaded.tzinfo:
            return loaded
        return own if is_array(own) or own == loaded else loaded

    def changes(self, own: Any, loaded: Any) -> Iterator[tuple[str, Any]]:
        """Yields each attribute of `own` that must be set, with its value. `loaded` is a record."""
        for name in self._attributes[type(loaded)]:
            value = getattr(own, name)
            try:
                settled = self.settle(value, getattr(loaded, name))
            except TypeMismatch as error:
                raise within(f".{name}", error) from None
            if settled is not value:
                yield name, settled

    def _settle_record(self, own: Any, loaded: Any) -> Any:
        for name, value in self.changes(own, loaded):
            try:
                setattr(own, name, value)
            except Exception:  # it is frozen, and each library has its own error for that
                return loaded
        return own

    def _settle_items(self, own: Any, loaded: Any) -> Any:
        if getattr(own, "maxlen", None) is not None:
            raise TypeMismatch("the maxlen of a deque is not stored: remove the oldest items yourself")
        if len(own) != len(loaded):
            return loaded
        items = list(map(self.settle, own, loaded, strict=True))
        if all(new is old for new, old in zip(items, own, strict=True)):
            return own
        if isinstance(own, tuple):
            return getattr(own, "_make", tuple)(items)
        own.clear()
        own.extend(items)
        return own

    def _settle_set(self, own: Any, loaded: Any) -> Any:
        if self._have_same_keys(own, loaded):
            return own
        if type(own) is frozenset:
            return loaded
        own.clear()
        own.update(loaded)
        return own

    def _settle_entries(self, own: dict[Any, Any], loaded: dict[Any, Any]) -> dict[Any, Any]:
        entries = {key: self.settle(own[key], item) if key in own else item for key, item in loaded.items()}
        if not self._have_same_keys(own, entries):
            own.clear()
        own.update(entries)
        return own

    def _have_same_keys(self, own: Collection[Any], loaded: Collection[Any]) -> bool:
        keys = {key: key for key in loaded}
        return len(own) == len(keys) and all(key in keys and self.settle(key, keys[key]) is key for key in own)
