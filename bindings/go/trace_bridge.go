package motet

import (
	"context"

	"motet.dev/motet/internal/raw"
)

// TraceBridge shares the span and the baggage of a context with a tracing library. The module
// motet.dev/motet/motetotel has one for OpenTelemetry.
//
// Both methods use the values of the headers traceparent, tracestate and baggage (W3C). An empty value means that there
// is none. Any goroutine can call them.
type TraceBridge interface {
	// Current returns the span and the baggage that the library has in ctx. Messages and spans of Motet get them. The
	// results must be equal for contexts with equal content.
	Current(ctx context.Context) (traceparent, tracestate, baggage string)
	// Enter returns a child of ctx in which the library finds this span and this baggage.
	//
	// annotate changes the span, and returns whether Motet still records it. The kind is "attributes"; "event", with
	// its name and its nanoseconds since 1970, or 0 for now; "link", with a traceparent; "name"; or the status "ok" or
	// "error", with a description.
	Enter(ctx context.Context, traceparent, tracestate, baggage string, annotate func(kind, text string, time int64, attributes map[string]any) bool) context.Context
}

// traceOf returns the trace for messages that are sent with a context; nil if there is none.
func (s *System) traceOf(ctx context.Context) *Trace {
	if _, isHandler := asHandler(ctx); isHandler || s.bridge == nil {
		return traceOf(ctx)
	}
	traceparent, tracestate, baggage := s.bridge.Current(ctx)
	var traceparentBefore, baggageBefore string
	if origin, ok := ctx.Value(traceOriginKey{}).(context.Context); ok {
		traceparentBefore, _, baggageBefore = s.bridge.Current(origin)
	}
	if traceparent == traceparentBefore && baggage == baggageBefore { // The trace of Motet is the newer one.
		return traceOf(ctx)
	}
	return s.importTrace(traceparent, tracestate, baggage)
}

// importTrace returns nil if the headers have nothing valid.
func (s *System) importTrace(traceparent, tracestate, baggage string) *Trace {
	// It fails if the system has closed, which the call with this trace reports.
	imported, _ := madeText(func(out *uintptr) uintptr {
		return raw.Trace_import(s.handle, escapeNul(traceparent), escapeNul(tracestate), escapeNul(baggage), out)
	})
	if imported == "" {
		return nil
	}
	return (*Trace)([]byte(imported))
}

// shareTrace returns a context in which the library of the bridge finds a trace. trace may be nil.
func (s *System) shareTrace(ctx context.Context, trace *Trace) context.Context {
	if trace == nil || s.bridge == nil {
		return ctx
	}
	baggage, _ := madeText(func(out *uintptr) uintptr { return raw.Trace_baggage_header(s.handle, trace[:], out) })
	tracestate, _ := madeText(func(out *uintptr) uintptr { return raw.Trace_state(s.handle, trace[:], out) })
	span := *trace
	return s.bridge.Enter(ctx, trace.String(), tracestate, baggage, func(kind, text string, time int64, attributes map[string]any) bool {
		if attributes == nil {
			attributes = map[string]any{}
		}
		change, err := encodePayload([]any{kind, text, time, attributes})
		if err != nil {
			s.log(raw.LOG_WARNING, "actor", func() string { return "a change of the current span is lost: " + err.Error() })
			return false
		}
		defer change.free()
		return raw.Trace_annotate(s.handle, change.trace(&span), change.data) == 1
	})
}
