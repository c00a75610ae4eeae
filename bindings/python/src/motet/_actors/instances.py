"""Instance: the actor that runs an object of an Entity class. It calls its methods, and saves and restores its fields.

Knows steps and replies. Must never decide whether a step is stored, which the engine does. It only keeps the fields
equal to the state that the engine has. Without a store, it passes them on to the next instance through the engine.
"""

import contextlib
import functools
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._actors.actor import Actor
from motet._base.codes import Code
from motet._base.errors import Error, describe, make_error, sayable
from motet._entities.entity import Entity
from motet._handlers import calls
from motet._handlers.results import UNHANDLED
from motet._messages.messages import Message, is_registered, type_of
from motet._refs.invocations import Activity, Invocation, Running, handled

if TYPE_CHECKING:
    from motet._actors.context import Context
    from motet._entities.step import Step
    from motet._messages.methods import Method
    from motet.signals import PreRestart


class Instance(Actor):
    """Fields are restored before the next method or hook, since only then it is known whether their step was kept."""

    def __init__(self, cls: type[Entity], make: Callable[[], Entity], context: Context) -> None:
        handled.set((self, context, None))
        self.cls = cls
        self.activity = Activity()
        self.entity = make()
        object.__setattr__(self.entity, "_motet_activity", self.activity)
        description = self.entity._motet_interface()
        self._calls = description.handlers
        self._codec = context._cell.node.codec.for_state(description.state, description.cls)
        self._initial = self._codec.unshare(self.entity, self._codec.settle(self.entity, b""))
        #: The own encoding of the state. The stored bytes can differ, if another release has written them.
        self._saved = self._initial
        #: Whether the fields may differ from `_saved`, because a method has not reached its end.
        self._may_differ = False
        self._must_load = context._step is not None
        #: The fields whose defaults must be stored, because the next instance could compute other ones.
        self._computed = frozenset[str]()
        self._has_computed_parts = context._step is not None and self._codec.has_computed_parts
        if context._step is not None:
            self._computed = self._codec.computed_fields(self.entity, self._initial) | description.constructed
        #: Whether the stored state lacks one of them.
        self._lacks_default = False
        if context._step is None and (number := _native.step_state_type(context._cell, _native.STEP_CURRENT)) > 0:
            self._inherit(context, number)

    def _inherit(self, context: Context, number: int) -> None:
        """Takes the fields that the previous instance has left, before its restart or on its node."""
        data = _native.step_state(context._cell, _native.STEP_CURRENT)
        try:
            self._saved = self._codec.restore(self.entity, data, number)
        except Exception as error:
            _native.step_reject_state(context._cell, _native.STEP_CURRENT, sayable(str(error)) or describe(error))
            self._may_differ = True

    def _leave_fields(self, context: Context) -> None:
        if context._step is None:
            _native.step_save(context._cell, _native.STEP_CURRENT, self._codec.number, self._saved)

    def receive(self, context: Context, message: Any) -> Any:
        found = self._calls.get(type(message))
        if found is None:
            return self._receive_other(context, message)
        method, function, can_wait = found
        if method.is_stream:
            return self._stream(context, method, function, message)
        if not self._begin(context, method):
            return None
        if can_wait:
            return self._await(context, method, function, message)
        try:
            function(self.entity, message).send(None)
        except StopIteration as end:
            result = end.value
        finally:
            self.activity.running = None
        self._end(context, method, result)
        del result
        return self._unshare()

    async def _await(self, context: Context, method: Method, function: Callable[..., Any], message: Any) -> None:
        try:
            result = await function(self.entity, message)
        finally:
            self.activity.running = None
        self._end(context, method, result)
        del result
        self._unshare()

    def _stream(self, context: Context, method: Method, function: Callable[..., Any], message: Any) -> Any:
        return self._produce(context, method, function, message) if self._begin(context, method) else None

    async def _produce(self, context: Context, method: Method, function: Callable[..., Any], message: Any) -> None:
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
            self._end(context)
            self._unshare()

    def _receive_other(self, context: Context, message: Any) -> Any:
        cls = type(message)
        name = message.type_name if cls is Message else type_of(cls).name if is_registered(cls) else ""
        for method, _, _ in self._calls.values():
            if method.name == name:  # a call of another definition of the class
                codec = context._cell.node.codec
                _, data = context._encoded or codec.encode(message)
                return self.receive(context, codec.typed_decoder(type_of(method.call))(data))
        if hasattr(cls, "_motet_sources") and not name.endswith(".reply"):
            return UNHANDLED  # a direct call, which has not passed the engine's check
        return self._hook(context, "receive", message)

    def _hook(self, context: Context, name: str, *arguments: Any, saves: bool = True) -> Any:
        hook = getattr(type(self.entity), name)
        if hook is getattr(Entity, name) and not (name == "pre_start" and (self._computed or self._has_computed_parts)):
            return UNHANDLED if arguments else None
        if not self._begin(context, None):
            return None
        finish = functools.partial(self._end_hook, context, name, saves)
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

    def _end_hook(self, context: Context, name: str, saves: bool, result: Any) -> Any:
        if saves and result is not UNHANDLED:
            self._end(context, result=result)
            self._unshare()
            if name == "post_stop":
                self._leave_fields(context)
        return result

    def pre_start(self, context: Context) -> Any:
        return self._hook(context, "pre_start")

    def post_stop(self, context: Context) -> Any:
        self._computed, self._lacks_default = frozenset(), False  # a stop must not bring a deleted state back
        self._leave_fields(context)  # also if the hook fails
        return self._hook(context, "post_stop")

    def pre_restart(self, context: Context, reason: PreRestart) -> Any:
        self._leave_fields(context)
        return self._hook(context, "post_stop", saves=False)

    def _begin(self, context: Context, method: Method | None) -> bool:
        """Makes the fields hold the state. Returns False if that cannot be read, which has failed the step."""
        handled.set(running := (self, context, method))
        step = context._step
        if step is not None and (_native.step_must_load(step._cell, step._number) or self._must_load):
            self._must_load = True
            if not self._load(step):
                return False
            self._must_load = False
        elif self._may_differ:
            self._saved = self._codec.restore(self.entity, self._saved)
        self._may_differ = True
        self.activity.running, self.activity.forgotten = running, None
        return True

    def _load(self, step: Step) -> bool:
        try:
            number = step.call(_native.step_state_type)
            data = step.call(_native.step_state) if number else self._initial
        except Error as error:
            if error.code is not Code.TYPE_MISMATCH:
                raise
            return False
        try:
            self._saved = self._codec.restore(self.entity, data, number)
        except Exception as error:
            with contextlib.suppress(Error):
                step.call(_native.step_reject_state, sayable(str(error)) or describe(error))
            return False
        self._lacks_default = bool(self._computed) and (not number or self._codec.lacks_any(data, self._computed))
        self._lacks_default |= self._has_computed_parts and number != 0 and data != self._saved
        return True

    def _end(self, context: Context, method: Method | None = None, result: Any = None) -> None:
        """Saves the fields if they have changed, and sends the result of a method."""
        if isinstance(result, Invocation) and not result.is_used:
            result.is_used, self.activity.forgotten = True, result.method.title
        if self.activity.forgotten is not None:
            self.activity.check_calls()
        data, step = self._codec.settle(self.entity, self._saved), context._step
        has_changed = data != self._saved or (self._lacks_default and not _native.call_is_stream(context._call))
        if step is not None and (has_changed or _native.step_must_save(step._cell, step._number)):
            try:
                _native.step_save(step._cell, step._number, self._codec.number, data)
            except Error:  # the engine has dropped the step, and reports why
                return
            self._lacks_default = False
        if method is not None and (context._encoded is not None or context._is_direct):  # and not of a timer
            context.reply(method.reply(result) if method.has_result else method.reply())
        self._saved, self._may_differ = data, False

    def _unshare(self) -> None:
        """Follows `_end` once the result is dropped, or each part of a field that a method returns would be copied."""
        if not self._may_differ:
            self._saved = self._codec.unshare(self.entity, self._saved)

    def delete_state(self, running: Running) -> None:
        """Resets the fields."""
        if not hasattr(self, "entity"):
            raise make_error(Code.INVALID_STATE, "a constructor has no state to delete yet: use pre_start")
        if (step := running[1]._step) is not None:
            step.call(_native.step_delete_state)
            self._saved, self._lacks_default = self._codec.restore(self.entity, self._initial), False
        elif self.activity.running is not running:
            raise make_error(Code.INVALID_STATE, "delete_state: the method of this context has ended")
        else:
            self._codec.restore(self.entity, self._initial)
