"""Settle: finds the fields whose values can differ from those that a load would give.

Knows forms. Must never know entities or systems.
"""

from collections import deque
from collections.abc import Iterator

from motet._messages.classes import only_stores_fields
from motet._messages.forms import ANY, Form, Items, Refined
from motet._messages.records import Record


def forms_in(form: Form) -> Iterator[Form]:
    """Yields a form and all forms inside it, each once."""
    seen, waiting = {form}, [form]
    while waiting:
        yield (form := waiting.pop())
        waiting += (new := set(form.inner_forms()) - seen)
        seen |= new


def records_in(form: Form) -> list[Record]:
    return [each for each in forms_in(form) if isinstance(each, Record)]


def has_untyped_part(form: Form) -> bool:
    return ANY in forms_in(form)


def has_checked_part(form: Form) -> bool:
    """Whether a reader passes a part to code of the program, which can change or refuse it."""
    return any(isinstance(each, Refined) or (isinstance(each, Record) and each.can_change) for each in forms_in(form))


def has_unordered_part(form: Form) -> bool:
    """Whether a copy of a value can have another encoding."""
    return any(isinstance(each, Items) and each.is_set for each in forms_in(form))


def has_shareable_part(form: Form) -> bool:
    return any(
        each is ANY or isinstance(each, Items | Record) or len(each.inner_forms()) > 1 for each in forms_in(form)
    )


def containers_in(form: Form) -> dict[type, bool]:
    """Returns the classes besides tuples that hold the parts of a value, and whether their objects can change."""
    found: dict[type, bool] = {list: True, dict: True, set: True, deque: True, frozenset: False}
    for record in records_in(form):
        is_frozen = only_stores_fields(record.cls) and record.cls.__dataclass_params__.frozen
        found |= dict.fromkeys(record.classes, not is_frozen)
    return found
