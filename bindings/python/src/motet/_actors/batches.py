"""Batches: collects the messages for a batch handler, and sends its replies.

Knows the deliveries of a turn. Must never complete the actor: the cell does, as if only the last message was handled.
"""

from __future__ import annotations

from collections.abc import Awaitable, Sequence
from inspect import isawaitable
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._actors.context import Context
from motet._base.errors import code_of, describe, refusal_in, sayable
from motet._handlers import calls
from motet.signals import Failure

if TYPE_CHECKING:
    from motet._actors.cell import Cell
    from motet._native import Delivery, Outcome


def run(begun: Outcome, deliveries: Sequence[Delivery], index: int) -> tuple[Outcome, int]:
    """Runs the handler for the message at this index and those behind it. Returns its outcome and the last index.

    begun: the outcome of the first message, whose result is a Batch. deliveries: empty for a direct message.
    """
    first, _, (method, size, message), _ = begun
    cell, members, messages = first._cell, [first], [message]
    last, start = first, index if deliveries else None
    for number, sender, data, trace, arrival, _, is_ask in deliveries[index + 1 : index + size]:
        if number != deliveries[index][0] or arrival != 0:  # direct messages can come before one with an arrival
            break
        index, last, reason = index + 1, _context(cell, sender, trace), None
        try:
            if not is_ask or not _native.call_begin(cell, sender, number):
                messages.append(cell.node.codec.decode(number, data, sender))
                members.append(last)
                cell.begin_handler(number, trace, is_ask)
                continue
        except Exception as error:
            reason = sayable(str(error)) or describe(error)
        _native.dispatcher_unhandled(cell.node.dispatcher, cell.number, index, reason)
    last._encoded = first._encoded or (cell.node.asks.number_of(type(message)), b"")  # names the handler if it is slow
    if len(members) == 1:
        cell.begin_handler(last._encoded[0], first._trace, None)
    result = None
    try:
        variables = cell.variables_for(first._trace, None)
        result = variables.run(method, _context(cell, None, first._trace), messages)
        if isawaitable(result):
            return (last, variables, _finish(result, members, last, start), None), index
        _reply(members, result)
    except BaseException as error:
        if not _refuse(members, error):
            _fail(last, start)
            return (last, None, None, error), index
    finally:
        cell.end_handler(result)
    return (last, None, None, None), index


def _context(cell: Cell, sender: Any, trace: bytes | None) -> Context:
    context = Context()
    context._cell, context._sender, context._trace = cell, sender, trace
    context._message = context._encoded = None
    return context


async def _finish(result: Awaitable[Any], members: list[Context], last: Context, start: int | None) -> None:
    try:
        _reply(members, await result)
    except BaseException as error:
        if not _refuse(members, error):
            _fail(last, start)
            raise


def _refuse(members: list[Context], error: BaseException) -> bool:
    """Returns whether the error is a refusal, which is then the reply to each message."""
    if (refusal := refusal_in(error)) is not None:
        _reply(members, [refusal] * len(members))
    return refusal is not None


def _reply(members: list[Context], replies: Any) -> None:
    if replies is None:
        return
    if not isinstance(replies, list | tuple) or len(replies) != len(members):
        found = f"{len(replies)} entries" if isinstance(replies, list | tuple) else type(replies).__name__
        raise TypeError(
            f"the handler of a batch of {len(members)} has returned {found}: return a list with an entry for each, "
            "or None"
        )
    for member, reply in zip(members, replies, strict=True):
        try:
            if isinstance(reply, BaseException):
                member.reply(Failure(code_of(reply), describe(reply)))
            elif reply is not None:
                member.reply(reply)
        except (TypeError, ValueError) as error:  # it cannot be sent
            member.reply(calls.failure_of(error))


def _fail(last: Context, start: int | None) -> None:
    """Leaves the asks of a failed batch to the engine. start: the index of the first one; None: a direct message."""
    cell = last._cell
    if start is not None and not cell.node.closed:
        _native.dispatcher_fail_batch(cell.node.dispatcher, cell.number, start)
        last._sender = None  # the cell must not excuse the failure of all because this caller has given up
