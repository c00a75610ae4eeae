"""The receiver's side of a call: interrupts a task when the caller gives up, and produces the items of a stream.

Knows the states of a call. Must never know the turn of an actor: a producer runs beside its handlers, or in a step.
"""

import asyncio
import contextlib
import contextvars
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import CancelledError, Future, ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._base.codes import Code
from motet._base.errors import Error, code_of, describe, make_error, refusal_in, sayable
from motet._messages.messages import Message, is_registered
from motet._refs.invocations import Reference
from motet._refs.refs import ActorRef
from motet._refs.streams import Stream
from motet.signals import Failure, Signal

if TYPE_CHECKING:
    from motet._actors.context import Context

GIVEN_UP = (Code.TIMEOUT, Code.CANCELED)
#: After how many seconds a producer that never waits lets the event loop run other tasks.
_LONGEST_RUN = 0.001
#: How deep the groups and causes of an exception are searched. Causes can form a cycle.
_MOST_CAUSES = 16
#: A lambda returns the result of its last call. These are the results of calls that send, spawn, or start later work.
_NO_REPLIES = (type(None), Code, ActorRef, Reference, asyncio.Handle, Future)


def is_excused(context: Context, error: BaseException) -> bool:
    """Whether an error of a handler only reports that its caller has given up."""
    return _reports_giving_up(error, _MOST_CAUSES) and context.canceled


def _reports_giving_up(error: BaseException | None, depth: int) -> bool:
    """Looks into groups, as a TaskGroup raises them, and behind `raise ... from`."""
    if error is None or depth == 0:
        return False
    if isinstance(error, BaseExceptionGroup):
        return all(_reports_giving_up(each, depth - 1) for each in error.exceptions)
    if isinstance(error, asyncio.CancelledError):  # of a task that the handler has awaited, unless it is its own
        return not _is_task_canceled()
    if isinstance(error, TimeoutError | CancelledError) or code_of(error) in GIVEN_UP:
        return True
    return isinstance(error, Exception) and _reports_giving_up(error.__cause__, depth - 1)


def _is_task_canceled() -> bool:
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def reply_with_result(context: Context, result: Any) -> None:
    """Replies with what a handler has returned. Raises TypeError if a caller waits, and that is not a message."""
    if isinstance(result, Message | Signal) or is_registered(type(result)):
        context.reply(result)
        return
    values = result if type(result) is tuple else (result,)
    if not all(isinstance(value, _NO_REPLIES) for value in values) and context.time_left:
        raise TypeError(
            f"the handler has returned a value of the type {type(result).__name__}, which cannot be the reply: "
            "return an object of a class with @motet.message, or None to reply later with context.reply()"
        )


async def in_thread(items: Iterator[Any], is_simulated: bool) -> AsyncIterator[Any]:
    """Takes the items of a plain iterator, which may block, and closes it at the end.

    All steps run in one thread, because libraries keep state such as a transaction for each thread. A test kit has no
    threads, so there they run on the event loop.
    """
    thread, variables, end = ThreadPoolExecutor(1, "motet stream"), contextvars.copy_context(), object()

    async def run(step: Callable[[], Any]) -> Any:
        return step() if is_simulated else await asyncio.wrap_future(thread.submit(variables.run, step))

    try:
        while (item := await run(lambda: next(items, end))) is not end:
            yield item
    finally:
        try:
            await run(getattr(items, "close", lambda: None))
        finally:
            thread.shutdown(wait=False)


@contextlib.contextmanager
def interruptible(context: Context) -> Iterator[None]:
    """See `Context.interruptible`."""
    task, asks, call = asyncio.current_task(), context._cell.node.asks, context._call
    if task is None:
        raise make_error(Code.INVALID_STATE, "interruptible() cancels a task: use it in an async handler or method")
    if (status := _native.call_status(call)) in GIVEN_UP:
        raise make_error(status)
    if status != Code.OK:
        yield
        return
    reason: Error | None = None
    inside, cancels = True, task.cancelling()

    def interrupt(ended: asyncio.Future[None]) -> None:
        nonlocal reason
        error = None if ended.cancelled() else ended.exception()
        if inside and isinstance(error, Error) and error.code in GIVEN_UP:
            reason = error
            task.cancel()

    ended = asks.wait(call, _native.CALL_ENDED)
    ended.add_done_callback(interrupt)
    try:
        yield
    except asyncio.CancelledError as error:
        if reason is None or task.cancelling() > cancels + 1:
            raise
        raise reason from error
    finally:
        inside = False
        asks.cancel(ended)
        if reason is not None:
            task.uncancel()


async def produce(
    context: Context, items: Any, wrap: Callable[[Any], Any] | None = None, check: Callable[[bool], None] | None = None
) -> bool:
    """Sends the items of a stream, and then its end. An error fails the stream, and not the actor.

    wrap: returns the message for an item.
    check: can fail the stream before each item, and with True before the end.
    Returns whether the producer has succeeded, as it has if its reader has left.
    """
    if not hasattr(items, "__anext__"):
        items = in_thread(items, context._cell.scheduler.simulated)
    try:
        try:
            with interruptible(context):
                await _send_items(context, items, wrap, check)
        finally:
            if close := getattr(items, "aclose", None):
                await close()
    except (Exception, asyncio.CancelledError, SystemExit) as error:
        if isinstance(error, asyncio.CancelledError) and _is_task_canceled():
            raise  # the instance of the actor has ended, which fails the call
        refusal = refusal_in(error)
        if refusal is not None and context._step is not None:
            raise
        has_failed = context._cell.node.closed or not is_excused(context, error)
        if has_failed and not context._cell.node.closed:
            _fail_stream(context, refusal or error, is_relayed=isinstance(items, Stream))
        if isinstance(error, SystemExit):  # only now, or the close would wait for this stream
            raise
        return not has_failed
    return True


def _fail_stream(context: Context, error: BaseException, is_relayed: bool) -> None:
    """is_relayed: the items are those of another actor, which has logged its own failure."""
    node = context._cell.node
    if isinstance(error, Error) and (is_relayed or error.code is Code.REFUSAL):
        text = sayable(error.message)
    else:
        node.log_stack_trace("a stream of %s failed: %s", context.self, context._trace, text := describe(error), error)
    if context._step is not None:
        context._step.drop(text)
    elif _native.call_status(context._call) == Code.OK:
        code = code_of(error) if context._instance is None or refusal_in(error) else Code.FAILED
        failure = node.codec.encode(Failure(code, text))
        _native.ref_reply(context._cell, context._call, *failure, context._trace)


async def _send_items(
    context: Context, items: AsyncIterator[Any], wrap: Callable[[Any], Any] | None, check: Callable[[bool], None] | None
) -> None:
    cell, call = context._cell, context._call
    encode, now = cell.node.codec.encode, cell.node.loop.time
    next_item, pause_at = _first_item(items), now() + _LONGEST_RUN
    while True:
        try:
            number, data = encode(await next_item if wrap is None else wrap(await next_item))
        except StopAsyncIteration:
            break
        if check is not None:
            check(False)
        while code := _native.call_send_traced(call, cell, number, data, context._trace):
            if code != Code.QUEUE_FULL:
                return
            try:
                await cell.node.asks.wait(call, _native.CALL_WRITABLE)
            except Error:  # the call has ended, or the system closes
                return
        if now() > pause_at:
            await asyncio.sleep(0)
            pause_at = now() + _LONGEST_RUN
        next_item = anext(items)
    if check is not None:
        check(True)
    _native.call_finish(call)


def _first_item(items: AsyncIterator[Any]) -> Awaitable[Any]:
    """Hides a generator from the event loop.

    The end of asyncio.run() would close it, which looks like its normal end.
    """
    hooks = sys.get_asyncgen_hooks()
    sys.set_asyncgen_hooks(None, None)
    try:
        return anext(items)
    finally:
        sys.set_asyncgen_hooks(*hooks)
