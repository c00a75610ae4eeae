"""TaskInstance: the actor that calls the methods of an object of a Tasks class.

Knows calls and replies. Must never know steps or fields, because a task stores nothing.
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

from motet._actors.actor import Actor
from motet._entities.tasks import Tasks, signatures_of
from motet._handlers import calls
from motet._handlers.results import UNHANDLED
from motet._refs.invocations import Activity, handled

if TYPE_CHECKING:
    from motet._actors.context import Context
    from motet._messages.methods import Method


class TaskInstance(Actor):
    def __init__(self, served: Tasks) -> None:
        self.object = served
        self.activity = Activity()
        #: For `motet.blocking`. They start on demand, and end with this instance.
        self.threads = ThreadPoolExecutor(thread_name_prefix="motet task")
        self._calls = signatures_of(type(served)).handlers

    def receive(self, context: Context, message: Any) -> Any:
        found = self._calls.get(type(message))
        return UNHANDLED if found is None else self._run(context, found[0], found[1], message)

    async def _run(self, context: Context, method: Method, function: Callable[..., Any], message: Any) -> None:
        activity = self.activity
        handled.set(running := (self, context, method))
        activity.running, activity.forgotten = running, None
        try:
            if method.is_stream:
                items = function(self.object, message)
                await calls.produce(context, items, method.reply, lambda _: activity.check_calls())
                return
            with calls.interruptible(context):
                result = await function(self.object, message)
        finally:
            activity.running = None
        activity.check_calls()
        context.reply(method.reply(result) if method.has_result else method.reply())
