"""Scope: the actor that runs now, which is the sender of messages, their trace, and the call that asks inherit.

Knows context variables, so that a scope follows the code into the tasks that it starts.
Must never know its readers: refs take sender and trace from here without any code of the user.
"""

import asyncio
from typing import TYPE_CHECKING, Any

from motet import _native

if TYPE_CHECKING:
    from motet._entities.step import Step
    from motet._runtime.node import Node


class Scope(_native.ScopeBase):
    """Sender, trace context (26 bytes, or None) and call of messages that are sent now. The last two belong to node.

    step: holds these messages back, if the actor runs a durable class.
    """

    __slots__ = ()

    def __init__(
        self, node: Node, self_handle: Any, trace: bytes | None, call: Any = None, step: Step | None = None
    ) -> None:
        self.node = node
        self.self_handle = self_handle
        self.trace = trace
        self.call = call
        self.step = step


class HandlerScope(Scope):
    """The scope of a handler. Handlers of one actor can share it, until one of them waits."""

    __slots__ = ()

    def asks_itself(self, target: Any) -> bool:
        """Whether a message to this actor could be handled only after the message that is being handled."""
        waiting = self.node.scheduler.waiting.get(self.self_handle)
        return waiting is not None and waiting[1] is self and _native.ref_equal(target, self.self_handle) == 1


class SpanScope(Scope):
    """The scope of a span, or of a `detached` block. Tasks that were started in it keep it after its end."""

    __slots__ = ("outer",)

    def __init__(self, node: Node, self_handle: Any, trace: bytes | None, call: Any = None) -> None:
        super().__init__(node, self_handle, trace, call)
        self.outer: Scope | None = None

    def enter(self) -> None:
        self.outer = current.get()
        self.step = None if self.outer is None else self.outer.step
        current.set(self)

    def leave(self) -> None:
        """Removes it from the scopes of the running code. With generators, it is not always the innermost one."""
        inner = current.get()
        if inner is self:
            current.set(self.outer)
        while type(inner) is SpanScope:
            if inner.outer is self:
                inner.outer = self.outer
            inner = inner.outer


def outside_spans() -> Scope | None:
    """Returns the scope of the handler or request that runs now; None if there is none."""
    scope: Scope | None = current.get()
    while type(scope) is SpanScope:
        scope = scope.outer
    return scope


current = _native.current_scope


def running_loop() -> asyncio.AbstractEventLoop | None:
    """Returns the event loop that runs in this thread, if there is one."""
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None
