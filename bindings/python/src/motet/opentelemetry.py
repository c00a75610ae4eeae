"""Connects Motet to OpenTelemetry. It needs the package opentelemetry-api: `pip install motet[opentelemetry]`.

    system = motet.System(trace_bridge=motet.opentelemetry.Bridge())

See docs/web-servers.md.
"""

import traceback
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import quote, unquote

from opentelemetry import baggage as otel_baggage
from opentelemetry import context, trace

__all__ = ["Bridge"]

_Annotate = Callable[[str, str, int, Mapping[str, object]], bool]


class Bridge:
    """Messages get the current span and baggage of OpenTelemetry. In a handler, those of its message are current."""

    # Older versions of the propagator write a space in baggage as "+", which other languages read as a plus sign.
    def current(self) -> tuple[str, str, str]:
        span = trace.get_current_span().get_span_context()
        traceparent = _traceparent(span) if span.is_valid else ""
        tracestate = span.trace_state.to_header() if span.trace_state else ""
        members = (f"{_escape(key)}={_escape(value)}" for key, value in otel_baggage.get_all().items())
        return traceparent, tracestate, ",".join(members)

    def enter(self, traceparent: str, tracestate: str, baggage: str, annotate: _Annotate) -> Callable[[], object]:
        entered = otel_baggage.clear()
        for member in filter(None, baggage.split(",")):
            key, _, value = member.partition(";")[0].partition("=")
            entered = otel_baggage.set_baggage(unquote(key), unquote(value), entered)
        if traceparent:
            trace_id, span_id, flags = (int(part, 16) for part in traceparent.split("-")[1:])
            state = trace.TraceState.from_header([tracestate]) if tracestate else None
            parent = trace.SpanContext(trace_id, span_id, True, trace.TraceFlags(flags), state)
            span = _Span(parent, annotate) if parent.trace_flags.sampled else trace.NonRecordingSpan(parent)
            entered = trace.set_span_in_context(span, entered)
        token = context.attach(entered)
        return lambda: context.detach(token)


class _Span(trace.Span):
    """A span of Motet, which also ends and exports it."""

    def __init__(self, ids: trace.SpanContext, annotate: _Annotate) -> None:
        self._ids, self._annotate = ids, annotate

    def get_span_context(self) -> trace.SpanContext:
        return self._ids

    def is_recording(self) -> bool:
        return self._annotate("attributes", "", 0, {})

    def end(self, end_time: int | None = None) -> None:
        pass

    def set_attribute(self, key: str, value: Any) -> None:
        self.set_attributes({key: value})

    def set_attributes(self, attributes: Mapping[str, Any]) -> None:
        self._annotate("attributes", "", 0, attributes)

    def add_event(self, name: str, attributes: Any = None, timestamp: int | None = None) -> None:
        self._annotate("event", name, timestamp or 0, attributes or {})

    def add_link(self, context: trace.SpanContext, attributes: Any = None) -> None:
        self._annotate("link", _traceparent(context), 0, attributes or {})

    def update_name(self, name: str) -> None:
        self._annotate("name", name, 0, {})

    def set_status(self, status: trace.Status | trace.StatusCode, description: str | None = None) -> None:
        if isinstance(status, trace.Status):
            description, status = status.description, status.status_code
        if status is not trace.StatusCode.UNSET:
            self._annotate(status.name.lower(), description or "", 0, {})

    def record_exception(
        self, exception: BaseException, attributes: Any = None, timestamp: int | None = None, escaped: bool = False
    ) -> None:
        kind = type(exception)
        described = {
            "exception.type": f"{kind.__module__}.{kind.__qualname__}".removeprefix("builtins."),
            "exception.message": exception,
            "exception.stacktrace": "".join(traceback.format_exception(exception)),
        }
        self.add_event("exception", {**described, **(attributes or {})}, timestamp)


def _traceparent(span: trace.SpanContext) -> str:
    return f"00-{span.trace_id:032x}-{span.span_id:016x}-{span.trace_flags:02x}"


def _escape(value: object) -> str:
    return quote(str(value), safe="", errors="replace")
