"""Entity: the base of classes whose fields are their state, and whose methods are what callers can ask.

Knows what such a class may contain. Must never know steps and replies: instances.py runs its methods.
"""

import asyncio
import contextlib
import contextvars
import dataclasses
import dis
import functools
import inspect
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, Concatenate, Self, overload

from motet._base import properties
from motet._base.codes import Code
from motet._base.errors import make_error
from motet._entities.context import EntityContext
from motet._entities.members import check_private, named_by_constructor
from motet._entities.options import EntityOptions
from motet._entities.rows import Collection
from motet._handlers import calls
from motet._handlers.results import UNHANDLED
from motet._messages import methods
from motet._messages.classes import own_annotations
from motet._messages.fields import is_transient, names_of
from motet._messages.forms import TypedReference
from motet._messages.messages import add_class, check_names
from motet._messages.methods import Method
from motet._messages.values import fold
from motet._refs.invocations import Activity, Call, Invocation, Reference, StreamCall, handled
from motet._refs.refs import ActorRef

_HOOKS = ("pre_start", "post_stop", "receive")
_NOT_HANDLED = (None, None, None)
_NOT_BEGUN = object()
_YIELD = dis.opmap["YIELD_VALUE"]


class Entity(EntityOptions):
    """The base class of entities, and of other actors with methods. Its references have the same methods.

        class Account(motet.Entity, name="accounts"):
            balance: int = 0

            async def deposit(self, amount: int) -> int:
                self.balance += amount
                return self.balance

        system.host(Account)
        await system.entity(Account, "ada").deposit(10)

    A class is durable unless it declares `durable=False`, whether it is hosted, a singleton, or spawned with a name.
    Its other keywords are the options that all hosts must share, such as `followed=["lines"]` or `partitions=64`.
    `__init_subclass__` describes them.

    The attributes with hints are the state, and need defaults. After each method they are saved if they have changed,
    and only then does the caller get the result. If the method raises a `motet.Refusal`, they are restored. Any other
    exception restarts the instance. After a method, they have the values that a load would give: a time is in UTC,
    and no list or other mutable object is shared, not even with a cache.
    A cache has the hint `motet.Transient[...]`, and is neither saved nor restored. An attribute whose name begins with
    `_` needs that hint only if the class declares it with a type that could be stored.
    A default is saved when the instance starts, unless it is written with literals and members of enums alone.
    A task that sets a field after its method has ended gets a motet.Error with Code.INVALID_STATE.
    What keeps growing belongs in a `motet.RowList` or `motet.RowMap`, which has no default and is stored row by row.

    Each public method is `async def`, or has the decorator `motet.blocking`. One with `yield` replies with a stream,
    and must not change a durable entity.
    An instance runs one method at a time. `await self.other()` runs another method as a part of the same step.
    A method fails if it drops a call without using it, as after a forgotten `await`.

    A caller needs only the signatures, so its class can have `...` for each body. There, a stream is a plain `def`
    that returns an `AsyncIterator`.
    """

    _motet_description: ClassVar[Description | None] = None
    _motet_indexes: ClassVar[tuple[str, ...]] = ()
    #: The properties for the keywords of this class itself.
    _motet_options: ClassVar[dict[str, str]] = {}
    #: None in the constructor, and in an object that no system runs.
    _motet_activity: Activity | None = None

    @classmethod
    def _motet_declare(cls, name: str | None, indexes: str | Iterable[str], options: Mapping[str, object]) -> None:
        cls._motet_indexes, cls._motet_options = names_of(indexes), properties.given(options)
        base = cls._motet_description
        if name is not None or base is not None:  # a base class for several entities has no name
            cls._motet_description = Description(cls, name, base)
            cls._motet_description.publish()

    @classmethod
    def _motet_interface(cls) -> Description:
        if cls._motet_description is None:
            raise TypeError(f'{cls.__name__} has no name: write class {cls.__name__}(motet.Entity, name="...")')
        return cls._motet_description

    @classmethod
    def _motet_form(cls) -> TypedReference:
        """As a hint, the class stands for its references."""
        return TypedReference(lambda ref: cls._motet_interface().reference(ref))

    if not TYPE_CHECKING:  # which would accept every attribute

        def __new__(cls, *args, **kwargs):
            made = super().__new__(cls)
            for name, declared in cls._motet_interface().defaults:
                is_constant = declared.default is not dataclasses.MISSING
                object.__setattr__(made, name, declared.default if is_constant else declared.default_factory())
            return made

        def __setattr__(self, name, value):
            if name not in self._motet_description.settable and name[0] != "_":
                raise AttributeError(
                    f"{type(self).__name__} has no field {name!r}, so it would never be stored: declare it in the "
                    f"class with a hint and a default, or name it _{name}"
                )
            activity = self._motet_activity
            if activity is not None and handled.get(_NOT_HANDLED) is not activity.running:
                _check_late(self, name, activity)
            object.__setattr__(self, name, value)

    @property
    def context(self) -> EntityContext[Self]:
        """The context of the running method or hook. Its tasks and `asyncio.to_thread` have it too."""
        try:
            return EntityContext(handled.get())
        except LookupError:
            raise make_error(
                Code.INVALID_STATE,
                f"this {type(self).__name__} has no context here: only its constructor, hooks and methods have one, "
                "when a system calls them",
            ) from None

    def pre_start(self) -> Awaitable[None] | None:
        """Called before the first method of each instance, after its fields were loaded. Its changes are saved."""

    def post_stop(self) -> Awaitable[None] | None:
        """Called when the instance ends. Its changes are saved, unless a method has failed or was interrupted."""

    def receive(self, message: Any) -> Any:
        """Handles a message that is not a call, such as one of a topic. Its changes are saved.

        It can be `async def`. A message that it returns is the reply.
        """
        return UNHANDLED


def _check_late(entity: Entity, name: str, activity: Activity) -> None:
    """A thread without any context may work for the running method, but a task of an earlier method does not."""
    instance = handled.get(_NOT_HANDLED)[0]
    is_late = activity.running is None or (instance is not None and instance.activity is activity)
    if is_late and name in entity._motet_interface().stored:
        raise make_error(
            Code.INVALID_STATE,
            f"{type(entity).__name__}.{name} is set outside a running method or hook, so no step would store it: "
            "await the task in its method, or let it call a method with motet.tell",
        )


class Description:
    """What a class with a name declares."""

    hooks: ClassVar[tuple[str, ...]] = _HOOKS

    def __init__(self, cls: type, name: str | None, base: Description | None) -> None:
        inherited = base if base is not None and name in (None, base.name) else None
        self.cls = cls
        self.name: str = inherited.name if inherited else name  # type: ignore[assignment]
        check_names(self.name)
        classes = [each for each in reversed(cls.__mro__) if each not in Entity.__mro__]
        sources = {key: each for each in classes for key in vars(each)}
        members = {key: vars(source)[key] for key, source in sources.items()}
        hints = {key: (hint, each) for each in classes for key, hint in own_annotations(each).items()}
        self.indexes = [index for each in classes for index in vars(each).get("_motet_indexes", ())]
        self.options = {key: text for each in classes for key, text in vars(each).get("_motet_options", {}).items()}
        self.collections = self._collections(members, hints)
        rows = {each.attribute: each for each in self.collections}
        members |= rows
        fields = self._fields(members, {key: hint for key, hint in hints.items() if key not in rows})
        self.defaults = [(each.name, each.declared) for each in fields]
        stored = [each for each in fields if each.name[0] != "_" and not is_transient(each.hint)]
        self.stored = {each.name for each in stored}
        #: The stored fields that a constructor may compute.
        self.constructed = self.stored & named_by_constructor(classes)
        self.settable = self.stored | {key for key, value in members.items() if inspect.isdatadescriptor(value)}
        self.settable |= {key for key, (hint, _) in hints.items() if is_transient(hint)}
        self._declared = members, hints
        self._check_members()
        self.state = methods.state_type(cls, self.name, stored)
        self.methods: dict[str, Method] = {}
        #: For the class of each call: its method, the function, and whether that can wait.
        self.handlers: dict[type, tuple[Method, Callable[..., Any], bool]] = {}
        self._new_methods: list[Method] = []
        for key, value in members.items():
            if key[0] != "_" and key not in hints and key not in self.hooks and self._is_method(key, value):
                self._add(key, value, sources[key], inherited)
        self.types = [known for method in self.methods.values() for known in method.types]
        self.reference = Reference._derive(cls, list(self.methods.values()), rows)

    def settings(self) -> dict[str, str]:
        """Returns the properties of its actors, however they are started. Only `System.host` adds `hosting`."""
        self._check_members()  # again, because a hint can name a class that was not defined yet
        derived = {
            "durable.row-lists": ",".join(each.name for each in self.collections if each.is_list),
            "durable.row-maps": ",".join(each.name for each in self.collections if not each.is_list),
            "durable.indexes": ";".join(self.indexes),
        }
        settings = {key: text for key, text in (derived | self.options).items() if text and key not in self.hosting}
        return {"class": self.name, "durable": "on", **settings}

    @property
    def hosting(self) -> dict[str, str]:
        """The options that the engine takes only for hosted entities."""
        return {key: text for key, text in self.options.items() if text and key.startswith("entities.")}

    def _check_members(self) -> None:
        check_private(self.cls, *self._declared)

    def _collections(self, members: dict[str, Any], hints: dict[str, Any]) -> list[Collection]:
        collections = []
        for key, (hint, source) in hints.items():
            if not Collection.kind_of(hint):
                continue
            if key[0] == "_" or key in vars(Entity) or (key in members and type(members[key]) is not Collection):
                raise TypeError(
                    f"{self.cls.__name__}.{key} has rows: give it no default, and a public name that no method has"
                )
            if self.options.get("durable") == "off":
                raise TypeError(f"{self.cls.__name__}.{key} has rows, which need a store: remove durable=False")
            collections.append(Collection(self.cls, source, self.name, key, hint))
            setattr(self.cls, key, collections[-1])
        return collections

    def _fields(self, members: dict[str, Any], hints: dict[str, Any]) -> list[methods.Field]:
        """Returns the stored fields, and the others that need a default of their own in each object."""
        fields = []
        for key, (hint, source) in hints.items():
            default, place = members.get(key, dataclasses.MISSING), f"{self.cls.__name__}.{key}"
            if "ClassVar" in str(hint):
                continue
            if key[0] == "_" or (is_transient(hint) and key not in vars(Entity)):
                if not methods.is_mutable(default) and not isinstance(default, dataclasses.Field):
                    continue
            elif inspect.isfunction(default) or key in vars(Entity):
                raise TypeError(
                    f"{place} is a field, but also the name of a method or of the context: rename the field"
                )
            elif default is dataclasses.MISSING:
                raise TypeError(f"{place} has no default: give it the value that a new entity has")
            fields.append(methods.Field(key, hint, source, methods.declaration(default, kw_only=True)))
        return fields

    def _is_method(self, key: str, value: Any) -> bool:
        """Raises TypeError for a public member without a hint that is neither a method nor a constant."""
        place = f"{self.cls.__name__}.{key}"
        if key == "context":
            raise TypeError(f"{place} would hide the context of the entity: rename it")
        if isinstance(value, functools.cached_property):
            raise TypeError(
                f"{place} would keep its value until the next load: make it a property, or name it _{key} if it does "
                "not depend on the fields"
            )
        if not (key.isupper() or isinstance(value, type) or hasattr(type(value), "__get__")):
            raise TypeError(f"{place} has no hint, so it would never be stored: give it one, or ClassVar to share it")
        return inspect.isfunction(value)

    def _add(self, key: str, value: Any, source: type, inherited: Description | None) -> None:
        place, function = f"{self.cls.__name__}.{key}", _function_of(value)
        if not inspect.iscoroutinefunction(function) and not methods.is_stream(function):
            raise TypeError(
                f"{place} is a plain function: make it `async def`, mark it with @motet.blocking if it blocks, "
                f"or name it _{key} if it is not for callers"
            )
        if fold(key) in map(fold, _HOOKS[:2]):
            raise TypeError(f"{place} would never be called as a hook: name it pre_start or post_stop")
        method = self.methods.get(fold(key))
        if method is not None:
            raise TypeError(f"{place} and {method.title} have the same name in calls: rename one of them")
        method = inherited.methods.get(fold(key)) if inherited else None
        if method is None:
            self._new_methods.append(method := Method(self.cls, source, self.name, key, function))
        elif (method.attribute, method.is_stream, list(own_annotations(method.call))) != (
            key,
            methods.is_stream(function),
            [each.name for each in methods.parameters_of(function)],
        ):
            raise TypeError(f"{place} differs from {method.title}, which callers use: give it the same parameters")
        self.methods[fold(key)] = method
        self.handlers[method.call] = method, _with_arguments(function, method), _can_wait(function)
        if function is value or method in self._new_methods:
            self._wrap(key, method, function)

    def _wrap(self, key: str, method: Method, function: Callable[..., Any]) -> None:
        """Makes a call on `self` a value, so that it can also be a reminder or get an outcome."""
        setattr(self.cls, key, _own_method(method, function))

    def publish(self) -> None:
        """Registers the calls and replies. Hosts of an earlier definition of the class go on with this one."""
        if added := [known for method in self._new_methods for known in method.types]:
            for known in added:
                known.of_class = self.types
            add_class(self.name, self.cls, added)
        if "<locals>" not in self.cls.__qualname__:  # a function can define a class for each of its systems
            for host in list(hosts):
                host.redefine(self.name, self.cls)


#: The systems that host a class. Each has the method `redefine`.
hosts: weakref.WeakSet[Any] = weakref.WeakSet()


def _can_wait(function: Callable[..., Any]) -> bool:
    """Whether a coroutine function has an `await`, also in `async for` or `async with`. Only then it needs a task."""
    code = function.__code__
    return not code.co_flags & inspect.CO_COROUTINE or _YIELD in code.co_code[::2]


def _with_arguments(function: Callable[..., Any], method: Method) -> Callable[[Any, Any], Any]:
    """Returns a function that calls a method of an entity with the fields of a call."""
    arguments = "".join(
        f", {each.name}=call.{each.name}" if each.kw_only else f", call.{each.name}"
        for each in dataclasses.fields(method.call)
    )
    made: Callable[[Any, Any], Any] = eval(f"lambda entity, call: function(entity{arguments})", {"function": function})
    return made


class _Own(Invocation):
    """A call of an entity on itself. It runs at once if it is awaited, and becomes a message only if it is sent."""

    __slots__ = ()

    def take(self) -> tuple[ActorRef, Any]:
        self.is_used = True
        _, (entity, *args), kwargs = self.message
        return entity.context._context.self, self.method.call(*args, **kwargs)

    def _run(self) -> Any:
        self.is_used = True
        function, args, kwargs = self.message
        return function(*args, **kwargs)


class _OwnCall(_Own, Call):
    __slots__ = ()

    def __await__(self) -> Generator[Any, Any, Any]:
        return self._run().__await__()  # type: ignore[no-any-return]


class _OwnStreamCall(_Own, StreamCall):
    __slots__ = ()

    def _open(self) -> Any:
        return self._run()


def _own_method(method: Method, function: Callable[..., Any]) -> Callable[..., Invocation]:
    kind: Any = _OwnStreamCall if method.is_stream else _OwnCall

    @functools.wraps(function)
    def own(*args: Any, **kwargs: Any) -> Any:
        return kind(None, method, (function, args, kwargs))

    return own


def _function_of(member: Any) -> Any:
    """Returns the function that the program wrote, for a member that _own_method() may have replaced."""
    return member.__wrapped__ if member.__code__.co_qualname == "_own_method.<locals>.own" else member


@overload
def blocking[S, **P, T](  # type: ignore[overload-overlap]
    function: Callable[Concatenate[S, P], Iterator[T]],
) -> Callable[Concatenate[S, P], AsyncIterator[T]]: ...
@overload
def blocking[S, **P, T](
    function: Callable[Concatenate[S, P], T],
) -> Callable[Concatenate[S, P], Coroutine[Any, Any, T]]: ...
def blocking(function: Callable[..., Any]) -> Callable[..., Any]:
    """Makes a plain method or hook run in a thread, so that it may block, as the ORM of Django does.

    It can use the fields and the context, and callers await it like any other method. To wait for a call, it uses
    `self.context.system.run(call)`. Entities share the threads of `asyncio.to_thread`. A task gets its own, and so does
    a method with `yield`.

    A thread cannot be interrupted, so its entity takes nothing else until the function has returned.
    """
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(f"{function.__qualname__} is async, so it must not block: remove `async` or @motet.blocking")

    @functools.wraps(function)
    async def in_thread(*args: Any, **kwargs: Any) -> Any:
        instance, context, _ = handled.get(_NOT_HANDLED)
        of_task = getattr(instance, "threads", None)
        # A cancel can come while the thread starts. A call that follows the cancel cleans up, and so must run.
        wanted = context if of_task and context and not context.canceled else None

        def work() -> Any:
            if wanted and wanted.canceled:
                return _NOT_BEGUN  # asyncio would log an error that the canceled coroutine no longer takes
            try:
                return function(*args, **kwargs)
            except StopIteration as error:  # a future cannot hold it, and would never end
                raise RuntimeError(f"{function.__qualname__} raised StopIteration") from error

        running = asyncio.get_running_loop().run_in_executor(of_task, contextvars.copy_context().run, work)
        try:
            if (result := await asyncio.shield(running)) is _NOT_BEGUN:
                raise make_error(Code.CANCELED)
            return result
        finally:
            if not running.done():  # after a cancel, the thread would change the fields beside the next method
                await asyncio.wait([running])

    @functools.wraps(function)
    async def items_in_thread(*args: Any, **kwargs: Any) -> AsyncIterator[Any]:
        items: Any = calls.in_thread(function(*args, **kwargs), handled.get()[1]._cell.scheduler.simulated)
        async with contextlib.aclosing(items):
            async for item in items:
                yield item

    return items_in_thread if inspect.isgeneratorfunction(function) else in_thread
