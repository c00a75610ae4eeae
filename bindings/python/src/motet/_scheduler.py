"""Scheduler: sends direct messages, and runs the actors that have some. See docs/internals/direct-messages.md.

Knows the event loop, and which classes of messages can stay objects. Its base class does the work for each message.
Must never know how an actor handles a message: that is the job of its cell.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._codes import Code
from motet._simulated import SimulatedLoop
from motet.context import Context

if TYPE_CHECKING:
    from motet._node import Node
    from motet._scope import HandlerScope


class Scheduler(_native.SchedulerBase):
    """One call of the event loop runs the ready actors, for some milliseconds."""

    __slots__ = ("waiting", "_node", "_no_variables")

    def __init__(self, node: Node) -> None:
        self.dispatcher = node.dispatcher
        self.cells = {}
        self.shapes = {}
        self.variables = {}
        self.ready = []
        self.context_class = Context
        self.accepted = Code.OK
        self.simulated = isinstance(node.loop, SimulatedLoop)
        #: The handlers that wait, by their actors.
        self.waiting: dict[object, tuple[asyncio.Task[None], HandlerScope]] = {}
        self._node = node
        self._no_variables = contextvars.Context()

    def fields_of(self, cls: type) -> list[Any] | None:
        fields = self._node.codec.field_shapes(cls)
        self.shapes[cls] = fields
        return fields

    def schedule(self) -> None:
        loop = self._node.loop
        call_soon = loop.call_soon if loop is asyncio._get_running_loop() else loop.call_soon_threadsafe
        with contextlib.suppress(RuntimeError):  # the loop has ended, which closes the system
            call_soon(self._run, context=self._no_variables)

    def _run(self) -> None:
        loop, ready = self._node.loop, self.ready
        if isinstance(loop, SimulatedLoop) and ready:
            ready.insert(0, ready.pop(loop.random.randrange(len(ready))))
        try:
            self.run_ready()
        finally:
            self.scheduled = False  # before the last look, because another thread can add an actor in between
            if ready:
                self.scheduled = True
                self.schedule()

    def close(self) -> None:
        """No handler begins from now on. The direct messages that wait become dead letters."""
        self.closed = True
        for cell in list(self.cells.values()):
            cell.close()
            cell.release()
        self.cells.clear()
