"""Connects Motet to OpenTelemetry. It needs the package opentelemetry-api: `pip install motet[opentelemetry]`.

    system = motet.System(trace_bridge=motet.opentelemetry.Bridge())

See docs/web-servers.md.
"""

from __future__ import annotations

from collections.abc import Callable
from urllib.parse import quote, unquote

from opentelemetry import baggage as otel_baggage
from opentelemetry import context, trace

__all__ = ["Bridge"]


class Bridge:
    """Messages get the current span and baggage of OpenTelemetry. In a handler, those of its message are current."""

    # Older versions of the propagator write a space in baggage as "+", which other languages read as a plus sign.
    def current(self) -> tuple[str, str, str]:
        span = trace.get_current_span().get_span_context()
        traceparent = f"00-{span.trace_id:032x}-{span.span_id:016x}-{span.trace_flags:02x}" if span.is_valid else ""
        tracestate = span.trace_state.to_header() if span.trace_flags.sampled and span.trace_state else ""
        members = (f"{_escape(key)}={_escape(value)}" for key, value in otel_baggage.get_all().items())
        return traceparent, tracestate, ",".join(members)

    def enter(self, traceparent: str, tracestate: str, baggage: str) -> Callable[[], object]:
        entered = otel_baggage.clear()
        for member in filter(None, baggage.split(",")):
            key, _, value = member.partition(";")[0].partition("=")
            entered = otel_baggage.set_baggage(unquote(key), unquote(value), entered)
        if traceparent:
            trace_id, span_id, flags = (int(part, 16) for part in traceparent.split("-")[1:])
            state = trace.TraceState.from_header([tracestate]) if tracestate else None
            parent = trace.SpanContext(trace_id, span_id, True, trace.TraceFlags(flags), state)
            entered = trace.set_span_in_context(trace.NonRecordingSpan(parent), entered)
        token = context.attach(entered)
        return lambda: context.detach(token)


def _escape(value: object) -> str:
    return quote(str(value), safe="", errors="replace")
