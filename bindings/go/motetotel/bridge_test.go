package motetotel

import (
	"context"
	"testing"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/trace"
)

func TestAnUnsampledTraceKeepsItsState(t *testing.T) {
	ctx := Bridge{}.Enter(context.Background(), "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00", "shop=a", "", nil)
	if _, tracestate, _ := (Bridge{}).Current(ctx); tracestate != "shop=a" {
		t.Error(tracestate)
	}
}

func TestHeadersSurviveAContext(t *testing.T) {
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	ctx := Bridge{}.Enter(context.Background(), parent, "ot=th:8", "z=1;ttl=60,bad=%,name=Ada%20L.+%2C%C3%A4", nil)
	if name := baggage.FromContext(ctx).Member("name").Value(); name != "Ada L.+,\u00e4" {
		t.Error(name)
	}
	if span := trace.SpanContextFromContext(ctx); !span.IsSampled() || span.SpanID().String() != "00f067aa0ba902b7" {
		t.Error(span)
	}
	traceparent, tracestate, header := Bridge{}.Current(ctx)
	if traceparent != parent || tracestate != "ot=th:8" || header != "name=Ada%20L.+%2C%C3%A4,z=1" {
		t.Error(traceparent, tracestate, header)
	}
	if traceparent, _, header := (Bridge{}).Current(Bridge{}.Enter(context.Background(), "", "", "", nil)); traceparent+header != "" {
		t.Error(traceparent, header)
	}
}
