"""Actor: creates actors from a class, or from a function."""

import copy
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any, ClassVar

from motet._actors.context import Context
from motet._actors.context import Handler as Handler
from motet._actors.options import PropsOptions
from motet._actors.routing import Logic, Resizer
from motet._base.codes import Code
from motet._base.errors import make_error
from motet._entities.entity import Entity
from motet._entities.tasks import Tasks
from motet._handlers.results import UNHANDLED
from motet._messages.messages import Message
from motet._refs.refs import ActorRef, Referent
from motet.signals import PostRestart, PreRestart


def handles[F: Callable[..., Any]](*types: type | str) -> Callable[[F], F]:
    """Marks the method of an Actor that handles messages of these classes.

    For messages without a class (motet.Message), give the names of their types.
    """

    def mark(function: F) -> F:
        function.__motet_handles__ = types  # type: ignore[attr-defined]
        return function

    return mark


_HOOKS = {name.replace("_", ""): name for name in ("pre_start", "post_stop", "pre_restart", "post_restart")}


class Actor:
    """The base class of actors. Methods can be plain or `async def`. All run on the event loop of the system.

        class Counter(motet.Actor):
            def __init__(self):
                self.total = 0

            @motet.handles(Add)
            def add(self, context, message):
                self.total += message.count
                context.reply(Add(self.total))

    A plain method must not block. While an async method waits, other actors run, but this actor handles no other
    message. If a method raises an exception, the actor fails, and its supervisor decides what happens.

    A message that a method returns is the reply. A method with `yield` replies with a stream (`ActorRef.stream`), and
    runs beside the later messages of the actor. If it is not async, it runs in a thread of its own, and may block.
    """

    _handlers: ClassVar[Mapping[type | str, str]] = {}

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        own: dict[type | str, str] = {}
        for name, value in list(vars(cls).items()):
            hook = _HOOKS.get(name.replace("_", "").lower(), name) if not name.startswith("_") else name
            if hook != name and getattr(cls, hook) is getattr(Actor, hook):
                raise TypeError(f"{cls.__name__}.{name} would never be called: name it {hook}")
            own.update(dict.fromkeys(getattr(value, "__motet_handles__", ()), name))
        cls._handlers = {**cls._handlers, **own}

    def receive(self, context: Context, message: Any) -> Any:
        """Handles a message.

        By default, calls the method that is marked with `handles` for its class or a base class of it.
        """
        cls = type(message)
        name = self._handlers.get(message.type_name if cls is Message else cls)
        if name is None:
            name = next((self._handlers[base] for base in cls.__mro__ if base in self._handlers), None)
        return UNHANDLED if name is None else getattr(self, name)(context, message)

    def pre_start(self, context: Context) -> Awaitable[None] | None:
        """Called before the first message of an actor."""

    def post_stop(self, context: Context) -> Awaitable[None] | None:
        """Called when the actor has stopped."""

    def pre_restart(self, context: Context, reason: PreRestart) -> Awaitable[None] | None:
        """Called on the failed instance before a restart. By default, calls post_stop."""
        return self.post_stop(context)

    def post_restart(self, context: Context, reason: PostRestart) -> Awaitable[None] | None:
        """Called on the new instance after a restart. By default, calls pre_start."""
        return self.pre_start(context)


class FunctionActor(Actor):
    """An actor that is a function."""

    def __init__(self, function: Handler) -> None:
        self.receive = function  # type: ignore[assignment, method-assign]


class Props[R: Referent = ActorRef](PropsOptions):
    """Describes an actor: its class and the arguments of the constructor, or its function; and its properties.

    behavior can be None for a singleton or partitions that never run on this node. The node then only sends messages to
    them.

    For type checkers, `Props[Account]` describes an actor whose references have the methods of that class.
    """

    __slots__ = ("_behavior", "_args", "_kwargs", "_type_name")

    def __init__(
        self, behavior: type[R] | type[Actor] | type[Tasks] | Handler | None, *args: Any, **kwargs: Any
    ) -> None:
        if behavior is not None and not (
            issubclass(behavior, Actor | Entity | Tasks) if isinstance(behavior, type) else callable(behavior)
        ):
            raise TypeError(
                f"{behavior!r} is not a behavior: give a subclass of motet.Entity, Tasks or Actor, or a function"
            )
        if not isinstance(behavior, type) and (args or kwargs):
            raise TypeError(f"{behavior!r} is a function: arguments are for classes; use functools.partial")
        self._behavior: Any = behavior
        self._args = args
        self._kwargs = kwargs
        description = getattr(behavior, "_motet_description", None)
        self.settings = {} if description is None else description.settings()
        self._type_name = ""

    @classmethod
    def of_type(cls, type_name: str, *args: Any, **kwargs: Any) -> Props:
        """Describes an actor by the name of a registered type. It can be registered in any language.

        The actor is created on this node, or on the one that `on_node` names. Give its arguments by position or by
        name, but not both. They can have all types that messages can have.
        """
        if args and kwargs:
            raise TypeError(
                "an actor of a type is made with positional arguments or with arguments by name, not with both"
            )
        made: Props[Any] = cls.__new__(cls)
        made._behavior, made._args, made._kwargs, made.settings, made._type_name = None, args, kwargs, {}, type_name
        return made

    def _with_arguments(self, arguments: Any) -> Props[R]:
        """Returns a copy with the arguments with which an actor of a type was created: a list, or a map with names."""
        made = copy.copy(self)
        if isinstance(arguments, dict):
            made._kwargs = {**self._kwargs, **arguments}
        elif isinstance(arguments, list):
            made._args = (*self._args, *arguments)
        elif arguments is not None:
            made._args = (*self._args, arguments)
        return made

    @property
    def _entity(self) -> type[Entity] | None:
        """Its class, if that is an entity."""
        return self._behavior if isinstance(self._behavior, type) and issubclass(self._behavior, Entity) else None

    @property
    def _tasks(self) -> type[Tasks] | None:
        """Its class, if that runs tasks."""
        return self._behavior if isinstance(self._behavior, type) and issubclass(self._behavior, Tasks) else None

    def _make(self) -> Any:
        """Creates a new instance."""
        if self._behavior is None:
            raise TypeError(f"actors of type {self._type_name!r} are made where that is registered")
        if not isinstance(self._behavior, type):
            if self._args or self._kwargs:
                raise TypeError(f"{self._behavior!r} is a function: actors of it are made without arguments")
            return FunctionActor(self._behavior)
        return self._behavior(*self._args, **self._kwargs)


#: All that can describe an actor.
type Behavior[R: Referent = ActorRef] = type[R] | type[Actor] | Handler | Props[R]


def props_of[R: Referent = ActorRef](actor: Behavior[R] | None) -> Props[R]:
    return actor if isinstance(actor, Props) else Props(actor)


def plain_props_of[R: Referent = ActorRef](actor: Behavior[R] | None) -> Props[R]:
    """For `motet.entities`. A class has one place for its options, so that no host can give other ones."""
    props = props_of(actor)
    if (cls := props._entity or props._tasks) is not None:
        raise TypeError(
            f"motet.entities is for plain actors, but {cls.__name__} is a class with methods: declare the options "
            'with the class, as in class Account(motet.Entity, name="accounts", partitions=64)'
        )
    return props


def pool[R: Referent = ActorRef](routee: Behavior[R], logic: Logic, size: int | Resizer) -> Props[R]:
    """Describes a pool: a router that creates its routees and supervises them.

        system.spawn(motet.pool(Worker, motet.routing.RoundRobin(), 5), "workers")

    size: the number of routees, or a resizer that changes it. The properties of the props, such as their
    supervision, apply to each routee. Raises motet.InvalidError if the routee is a router, a singleton or partitions.
    """
    for key in "router", "singleton", "partitions":
        if key in props_of(routee).settings:
            raise make_error(
                Code.BAD_VALUE,
                f'the routee of a pool must be a plain actor, but these props have the property "{key}"; for more '
                "routees, raise the size of one pool; to run a pool as a singleton or in partitions, "
                "put the pool inside",
            )
    settings = size.settings() if isinstance(size, Resizer) else {"router.instances": str(size)}
    return _router(props_of(routee), f"{logic.name}-pool", logic, settings)


def group(logic: Logic, paths: Iterable[str]) -> Props:
    """Describes a group: a router that sends to existing actors on any node.

    system.spawn(motet.group(motet.routing.Random(), ["/user/a", "motet.tcp://Other@host:2551/user/b"]))
    """
    return _router(Props.of_type(""), f"{logic.name}-group", logic, {"router.paths": ",".join(paths)})


def _router[R: Referent = ActorRef](
    props: Props[R], kind: str, logic: Logic, settings: Mapping[str, object]
) -> Props[R]:
    return props._with({"router": kind, **logic.settings(), **settings})
