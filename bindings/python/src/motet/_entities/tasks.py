"""Tasks: the classes that run them, the calls that describe them, and their attempts. See docs/tasks.md.

Knows the entries that the engine puts into the call of an attempt. Must never know when or where a task runs.
"""

import inspect
import re
from collections.abc import Callable, Iterable
from datetime import timedelta
from typing import Any, ClassVar

import msgpack

import motet  # only for annotations: typing.get_type_hints() must find Context and System
from motet._base import properties
from motet._base.codes import Code
from motet._base.errors import Refusal, make_error
from motet._entities.entity import Description, Entity
from motet._entities.rows import Collection
from motet._entities.step import milliseconds
from motet._messages.methods import Field, Method
from motet._messages.values import fold
from motet._refs.invocations import Kind, handled

#: The head of a map, and its first key.
_ATTEMPT = re.compile(rb"(?:[\x80-\x8f]|\xde..|\xdf....)\xa5\$task", re.DOTALL)
#: The two entries end within so many bytes.
_ENTRIES = 1024


class Tasks:
    """The base class of what runs tasks, such as the client of a payment provider or a model.

        class Mailer(motet.Tasks, name="mailers"):
            async def send(self, to: str) -> str:
                return await self.smtp.send(to, key=motet.attempt().task_id)

        system.serve(Mailer, limit=10)

    name: the same in all languages; it names the tasks and their message types. A derived class inherits it.
    retired: parameters and methods that were removed, such as "send(note)" and "fax()". A stored task runs without such
        a parameter, and one of such a method is refused (docs/changes.md).

    Its public methods are declared as those of a `motet.Entity`. In all else it is an ordinary class: it can have any
    attributes, and nothing is stored or undone. A program that only starts the tasks can have `...` for each body.
    """

    _motet_description: ClassVar[Description | None] = None
    _motet_options: ClassVar[dict[str, str]] = {}

    def __init_subclass__(cls, *, name: str | None = None, retired: Iterable[str] | None = None) -> None:
        super().__init_subclass__()
        cls._motet_options = properties.given({"tasks.retired": properties.items(retired)})
        base = cls._motet_description
        if name is not None or base is not None:  # a base class for several others has no name
            cls._motet_description = _Signatures(cls, name, base)
            cls._motet_description.publish()


class _Signatures(Description):
    """What a class of tasks declares: only methods."""

    hooks = ()

    def settings(self) -> dict[str, str]:
        return {"class": self.name, **self.options}

    def _check_members(self) -> None:
        """It has no state, so no member can be mistaken for that."""

    def _collections(self, members: dict[str, Any], hints: dict[str, Any]) -> list[Collection]:
        return []

    def _fields(self, members: dict[str, Any], hints: dict[str, Any]) -> list[Field]:
        return []

    def _is_method(self, key: str, value: Any) -> bool:
        if fold(key) in ("prestart", "poststop"):
            raise TypeError(f"{self.cls.__name__}.{key} would never be called: tasks have no hooks, so use __init__")
        return inspect.isfunction(value)

    def _wrap(self, key: str, method: Method, function: Callable[..., Any]) -> None:
        """A call on `self` stays an ordinary one."""


def signatures_of(cls: Any) -> Description:
    """Raises TypeError unless the argument is a subclass of Tasks with a name."""
    if isinstance(cls, type) and issubclass(cls, Tasks) and cls._motet_description is not None:
        return cls._motet_description
    title = getattr(cls, "__name__", repr(cls))
    what = "is an entity, which cannot run tasks" if Entity in getattr(cls, "__mro__", ()) else "declares no tasks"
    raise TypeError(f'{title} {what}: write class {title}(motet.Tasks, name="..."), whose methods use motet.attempt()')


class RetryAfter(Refusal):
    """The method of a task raises this to run again after some seconds, as a provider's Retry-After asks.

    That costs no attempt, so only the timeout of the task limits it. Anywhere else, it is an ordinary refusal.
    """

    __module__ = "motet"

    def __init__(self, delay: float | timedelta) -> None:
        super().__init__(f"{milliseconds(delay, 'the delay of RetryAfter')}ms")
        self.name = RetryAfter.name  # by which the engine knows a derived class too


class Attempt:
    """One run of a task. `motet.attempt()` returns it, and any thread can use it."""

    def __init__(self, context: motet.Context, task_id: str, number: int) -> None:
        self._context, self._task_id, self._number = context, task_id, number

    @property
    def task_id(self) -> str:
        """The same in each attempt of a task, so it serves as the idempotency key of a call to another service."""
        return self._task_id

    @property
    def number(self) -> int:
        """1 plus the number of attempts that have failed."""
        return self._number

    @property
    def canceled(self) -> bool:
        """Whether the result is no longer wanted. A coroutine is canceled then, but a blocking method must ask."""
        return self._context.canceled

    @property
    def system(self) -> motet.System:
        """The system that runs the task, with which it can call entities."""
        return self._context.system


def attempt() -> Attempt:
    """Returns the attempt that the running method of a `motet.Tasks` class works on.

    Its asyncio tasks and `asyncio.to_thread` get it too. Anywhere else, it raises motet.Error with Code.INVALID_STATE.
    """
    running = handled.get(None)
    encoded = None if running is None else running[1]._encoded
    if running is None or encoded is None or _ATTEMPT.match(encoded[1]) is None:
        raise make_error(Code.INVALID_STATE, "motet.attempt() works only in a method that runs as a task")
    entries = msgpack.Unpacker()
    entries.feed(encoded[1][:_ENTRIES])
    entries.read_map_header()
    _, id, _, number = (entries.unpack() for _ in range(4))
    return Attempt(running[1], id, number)


def task[T: Tasks](cls: type[T]) -> T:
    """Returns an object whose calls describe tasks for `EntityContext.start_task`: `motet.task(Mailer).send(to)`.

    They run on the nodes that serve this class with `System.serve`. Such a call cannot be used in any other way.
    """
    description = signatures_of(cls)
    described: T = description.reference(Kind(description.name))  # type: ignore[assignment, arg-type]
    return described
