"""Trace: spans of the program. Messages carry their trace context automatically. See docs/tracing.md."""

from collections.abc import Callable, Mapping
from contextlib import ExitStack
from types import TracebackType
from typing import TYPE_CHECKING, Any, Protocol

from motet import _native
from motet._base.codes import Code
from motet._base.errors import Error, describe, make_error, sayable
from motet._refs.scope import SpanScope, current

if TYPE_CHECKING:
    from motet._runtime.node import Node


class TraceBridge(Protocol):
    """Shares the current span and baggage with a tracing library. `motet.opentelemetry.Bridge` is one.

    Both methods use the values of the headers traceparent, tracestate and baggage (W3C). An empty value means that
    there is none. They are called in any thread that sends messages, and in that of the handlers.
    """

    def current(self) -> tuple[str, str, str]:
        """Returns these three for the running code. Messages and spans of Motet get them."""
        ...

    def enter(
        self,
        traceparent: str,
        tracestate: str,
        baggage: str,
        annotate: Callable[[str, str, int, Mapping[str, object]], bool],
    ) -> Callable[[], object]:
        """Makes them current, in a context variable. Returns a function that restores the previous ones.

        A handler has its own context variables, so that function is not called for it.

        `annotate(kind, text, time, attributes)` changes that span, and returns whether Motet still records it. The
        kind is "attributes"; "event", with its name and its nanoseconds since 1970, or 0 for now; "link", with a
        traceparent; "name"; or the status "ok" or "error", with a description.
        """
        ...


def current_traceparent() -> str | None:
    """The present trace context as the value of a traceparent header (W3C Trace Context); None if there is no trace."""
    scope = current.get()
    return None if scope is None or scope.trace is None else _native.trace_format(scope.trace) or None


class Span:
    """A unit of work in a trace. `System.span` creates it.

    Inside its `with` block it is the current span: messages belong to it, and new spans are its children.
    """

    def __init__(self, node: Node, name: str, traceparent: str | None, tracestate: str | None) -> None:
        outer = current.get()
        outer = outer if outer is not None and outer.node is node else None
        parent = node.trace()
        if traceparent is not None:
            parent = _native.trace_parse(traceparent)  # a malformed one means: a new trace
            if parent is not None and tracestate:
                parent = _native.trace_import(node.handle, traceparent, sayable(tracestate), "")
        self._handle: Any = _native.span_start(node.handle, name, parent)
        self._scope = SpanScope(node, outer and outer.self_handle, _native.span_trace(self._span), outer and outer.call)
        self._entered = False
        self._shared = ExitStack()

    @property
    def _span(self) -> Any:
        if self._handle is None:
            raise make_error(Code.INVALID_STATE, "the span has ended with its `with` block; start a new one")
        return self._handle

    @property
    def traceparent(self) -> str | None:
        """The value of a traceparent header for this span."""
        return None if self._scope.trace is None else _native.trace_format(self._scope.trace)

    def set(self, key: str, value: object) -> None:
        """Adds an attribute, as text."""
        _native.span_set(self._span, sayable(key), sayable(str(value)))

    def set_baggage(self, key: str, value: object) -> None:
        """Adds a key with its value, as text, to the baggage of all later messages in this span."""
        _native.span_set_baggage(self._span, key, str(value))
        self._renew_trace()

    def add_baggage(self, header: str) -> None:
        """Does the same with all members in the value of a baggage header (W3C Baggage)."""
        _native.span_add_baggage(self._span, header)
        self._renew_trace()

    def _renew_trace(self) -> None:
        self._scope.trace = _native.span_trace(self._span)
        if current.get() is self._scope:
            self._share_trace()

    def _share_trace(self) -> None:
        self._shared.callback(self._scope.node.share_trace(self._scope.trace))

    def hand_off(self) -> str:
        """Hands the span off, and returns its ticket. The end of the `with` block then no longer ends the span.

        Any node can finish it: `await system.ref("/system/tickets").ask(motet.ticket.FinishSpan(ticket))`.
        After the hand-off, `set` and an exception in the block no longer change the span. Put attributes and the error
        into the FinishSpan.
        """
        return _native.span_hand_off(self._span).decode()

    def __enter__(self) -> Span:
        _ = self._span  # raises if it has ended
        if self._entered:
            raise make_error(Code.INVALID_STATE, "the span is already in a `with` block; start a new one")
        self._entered = True
        self._share_trace()
        self._scope.enter()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._scope.leave()
        self._shared.close()
        span, self._handle = self._span, None
        if error is None:
            _native.span_finish(span, 0, None)
        else:
            code = error.code if isinstance(error, Error) else Code.FAILED
            _native.span_finish(span, int(code), describe(error))
