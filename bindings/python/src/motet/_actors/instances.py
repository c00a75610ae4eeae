"""Instance: the actor that runs an object of an Entity class. It calls its methods, and saves and restores its fields.

Knows steps and replies. Must never decide whether a step is stored, which the engine does. It only keeps the fields
equal to the state that the engine has.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._actors.actor import Actor
from motet._base.codes import Code
from motet._base.errors import Error, describe, make_error, sayable
from motet._entities import tasks
from motet._entities.entity import Entity
from motet._handlers import calls
from motet._handlers.results import UNHANDLED
from motet._messages.messages import Message, is_registered, type_of
from motet._messages.values import fold
from motet._refs.invocations import Activity, Invocation, handled

if TYPE_CHECKING:
    from motet._actors.context import Context
    from motet._entities.step import Step
    from motet._messages.methods import Method
    from motet.signals import PreRestart

#: In place of an origin: the fields may differ from the state, because they are not loaded or a method has not ended.
_UNKNOWN = -1


class Instance(Actor):
    """Fields are restored before the next method or hook, since only then it is known whether their step was kept."""

    def __init__(self, make: Callable[[], Entity], context: Context) -> None:
        handled.set((self, context))
        self.activity = Activity()
        self.entity = make()
        object.__setattr__(self.entity, "_motet_activity", self.activity)
        description = self.entity._motet_interface()
        self._calls = description.handlers
        self._codec = context._cell.node.codec.for_state(description.state, description.cls)
        self._initial = self._codec.encode(self.entity)
        #: The own encoding of the state. The stored bytes can differ, if another release has written them.
        self._saved = self._initial
        #: The result of motet_step_state_origin() for the state that the fields hold; 0 if it is not durable.
        self._origin = _UNKNOWN if context._step is not None else 0
        self._is_loaded = False

    def receive(self, context: Context, message: Any) -> Any:
        found = self._calls.get(type(message))
        if found is None:
            return self._receive_other(context, message)
        method, function, can_wait = found
        if method.is_stream:
            return self._stream(context, method, function, message)
        origin = self._begin(context)
        if origin is None:
            return None
        if can_wait:
            return self._await(context, origin, method, function, message)
        try:
            function(self.entity, message).send(None)
        except StopIteration as end:
            result = end.value
        finally:
            self.activity.running = None
        return self._end(context, origin, method, result)

    async def _await(
        self, context: Context, origin: int, method: Method, function: Callable[..., Any], message: Any
    ) -> None:
        try:
            if context._step is None and tasks.is_attempt(context._encoded):
                with calls.interruptible(context):
                    result = await function(self.entity, message)
            else:
                result = await function(self.entity, message)
        finally:
            self.activity.running = None
        self._end(context, origin, method, result)

    def _stream(self, context: Context, method: Method, function: Callable[..., Any], message: Any) -> Any:
        if not _native.call_is_stream(context._call):
            return iter(())  # the cell refuses a stream for any other message
        origin = self._begin(context)
        return None if origin is None else self._produce(context, origin, method, function, message)

    async def _produce(
        self, context: Context, origin: int, method: Method, function: Callable[..., Any], message: Any
    ) -> None:
        """Unlike the producer of a plain handler, it never runs beside later messages, which share the fields."""
        activity = self.activity

        def check(is_end: bool) -> None:
            activity.check_calls()
            if is_end and context._step is not None and self._codec.encode(self.entity) != self._saved:
                raise make_error(
                    Code.INVALID_STATE,
                    f"{method.title} has changed a field, but a stream can only read its durable entity: "
                    "make the change in another method, or start a task",
                )

        try:
            has_succeeded = await calls.produce(context, function(self.entity, message), method.reply, check)
        finally:
            activity.running = activity.forgotten = None  # a reader that leaves can keep it from using its calls
        if has_succeeded:
            self._end(context, origin)

    def _receive_other(self, context: Context, message: Any) -> Any:
        cls = type(message)
        name = message.type_name if cls is Message else type_of(cls).name if is_registered(cls) else ""
        for method, _, _ in self._calls.values():
            if method.name == name:  # a call of another definition of the class
                codec = context._cell.node.codec
                _, data = context._encoded or codec.encode(message)
                return self.receive(context, codec.typed_decoder(type_of(method.call))(data))
        owner, _, member = name.rpartition(".")
        if owner == self.entity._motet_interface().name and member == fold(member):
            return UNHANDLED  # a method of a newer release, which `receive` must not swallow
        return self._hook(context, "receive", message)

    def _hook(self, context: Context, name: str, *arguments: Any, saves: bool = True) -> Any:
        hook = getattr(type(self.entity), name)
        if hook is getattr(Entity, name):
            return UNHANDLED if arguments else None
        origin = self._begin(context)
        if origin is None:
            return None
        finish = functools.partial(self._end_hook, context, origin if saves else None)
        result = None
        try:
            result = hook(self.entity, *arguments)
        finally:
            if not isawaitable(result):
                self.activity.running = None
        return self._await_hook(result, finish) if isawaitable(result) else finish(result)

    async def _await_hook(self, work: Awaitable[Any], finish: Callable[[Any], Any]) -> Any:
        try:
            result = await work
        finally:
            self.activity.running = None
        return finish(result)

    def _end_hook(self, context: Context, origin: int | None, result: Any) -> Any:
        if origin is not None and result is not UNHANDLED:
            self._end(context, origin, result=result)
        return result

    def pre_start(self, context: Context) -> Any:
        return self._hook(context, "pre_start")

    def post_stop(self, context: Context) -> Any:
        return self._hook(context, "post_stop")

    def pre_restart(self, context: Context, reason: PreRestart) -> Any:
        return self._hook(context, "post_stop", saves=False)

    def _begin(self, context: Context) -> int | None:
        """Makes the fields hold the state. Returns its origin; None if it cannot be read, which has failed the step."""
        handled.set(running := (self, context))
        step = context._step
        origin = 0 if step is None else _native.step_state_origin(step._cell, step._number)
        if origin != self._origin or origin < 0:
            self._origin = _UNKNOWN
            if step is None:
                self._codec.restore(self.entity, self._saved, only_changed=True)
            elif not self._load(step):
                return None
        self._origin = _UNKNOWN
        self.activity.running, self.activity.forgotten = running, None
        return origin

    def _load(self, step: Step) -> bool:
        try:
            number = step.call(_native.step_state_type)
            data = step.call(_native.step_state) if number else self._initial
        except Error as error:
            if error.code is not Code.TYPE_MISMATCH:
                raise
            return False
        try:
            self._codec.restore(self.entity, data, number, only_changed=self._is_loaded)
            self._saved = self._codec.encode(self.entity) if number else data
        except Exception as error:
            with contextlib.suppress(Error):
                step.call(_native.step_reject_state, sayable(str(error)) or describe(error))
            return False
        self._is_loaded = True
        return True

    def _end(self, context: Context, origin: int, method: Method | None = None, result: Any = None) -> None:
        """Saves the fields if they have changed, and sends the result of a method."""
        if isinstance(result, Invocation) and not result.is_used:
            result.is_used, self.activity.forgotten = True, result.method.title
        if self.activity.forgotten is not None:
            self.activity.check_calls()
        data, step = self._codec.encode(self.entity), context._step
        # Only a key with a state is listed, so the first row saves even the defaults.
        if step is not None and (
            data != self._saved or (step.has_written_rows and not step.call(_native.step_state_type))
        ):
            try:
                _native.step_save(step._cell, step._number, self._codec.number, data)
            except Error:  # the engine has dropped the step, and reports why
                return
            origin = step._number
        # A timer names its own actor as the sender, and a post has none.
        is_timer = context._encoded is None and not context._is_direct
        if method is not None and not is_timer and (context._sender is not None or context.attempt):
            context.reply(method.reply(result) if method.has_result else method.reply())
        self._saved, self._origin = data, origin

    def delete_state(self, context: Context) -> None:
        """Resets the fields. The origin of the state has changed then, so the next method reads it again."""
        if context._step is not None:
            context._step.call(_native.step_delete_state)
            context._step.has_written_rows = False
            self._saved = self._initial
        elif self.activity.running is not handled.get():
            raise make_error(Code.INVALID_STATE, "delete_state: the method of this context has ended")
        self._codec.restore(self.entity, self._initial)
