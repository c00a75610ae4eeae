// Package motetotel connects Motet to OpenTelemetry. It is a module of its own, so that Motet does not depend on that.
//
//	system, err := motet.Start(ctx, motet.Config{TraceBridge: motetotel.Bridge{}})
//
// See docs/web-servers.md.
package motetotel

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

// Bridge is a motet.TraceBridge. Messages get the span and the baggage of their context. The context of a handler has
// those of its message.
type Bridge struct{}

// Current returns the values of the headers traceparent, tracestate and baggage for a context.
//
// It does not use the propagator for baggage, because that writes the members in any order.
func (Bridge) Current(ctx context.Context) (traceparent, tracestate, header string) {
	if span := trace.SpanContextFromContext(ctx); span.IsValid() {
		traceparent = "00-" + span.TraceID().String() + "-" + span.SpanID().String() + "-" + span.TraceFlags().String()
		tracestate = span.TraceState().String()
	}
	var members []string
	for _, member := range baggage.FromContext(ctx).Members() {
		members = append(members, member.Key()+"="+url.PathEscape(member.Value()))
	}
	slices.Sort(members)
	return traceparent, tracestate, strings.Join(members, ",")
}

// Enter returns a context with the span and the baggage of these headers. It leaves out members that OpenTelemetry
// rejects.
func (Bridge) Enter(ctx context.Context, traceparent, tracestate, header string, annotate func(kind, text string, time int64, attributes map[string]any) bool) context.Context {
	var all baggage.Baggage
	for text := range strings.SplitSeq(header, ",") {
		text, _, _ = strings.Cut(text, ";")
		key, value, _ := strings.Cut(text, "=")
		if member, err := baggage.NewMember(key, value); err == nil {
			all, _ = all.SetMember(member)
		}
	}
	ctx = baggage.ContextWithBaggage(ctx, all)
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": traceparent, "tracestate": tracestate})
	if ids := trace.SpanFromContext(ctx); traceparent != "" && ids.SpanContext().IsSampled() {
		return trace.ContextWithSpan(ctx, &span{ids, annotate})
	}
	return ctx
}
