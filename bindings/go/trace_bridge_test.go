package motet

import (
	"context"
	"testing"
)

// headers is the context of a tracing library, and its key.
type headers struct{ traceparent, tracestate, baggage string }

type headerBridge struct{}

func (headerBridge) Current(ctx context.Context) (string, string, string) {
	found, _ := ctx.Value(headers{}).(headers)
	return found.traceparent, found.tracestate, found.baggage
}

func (headerBridge) Enter(ctx context.Context, traceparent, tracestate, baggage string, _ func(string, string, int64, map[string]any) bool) context.Context {
	return context.WithValue(ctx, headers{}, headers{traceparent, tracestate, baggage})
}

func TestABridgeSharesSpanAndBaggage(t *testing.T) {
	const (
		recorded  = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
		unsampled = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00" // Its messages are direct.
		inner     = "00-0af7651916cd43dd8448eb211c80319c-1111111111111111-00"
	)
	bridge := headerBridge{}
	settings := map[string]string{"remote.enabled": "off", "log.level": "off"}
	system, err := Start(bridge.Enter(context.Background(), recorded, "", "phase=start", nil), Config{Settings: settings, TraceBridge: bridge})
	if err != nil {
		t.Fatal(err)
	}
	defer system.Close(within(t))
	seen := make(chan any, 10)
	last := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		traceparent, tracestate, baggage := bridge.Current(ctx)
		seen <- headers{traceparent, tracestate, baggage}
		return ctx.Reply(message)
	})
	want := func(wanted headers) {
		t.Helper()
		if found := expect[headers](t, seen); found != wanted {
			t.Errorf("the handler has %v instead of %v", found, wanted)
		}
	}
	for _, sent := range []headers{{recorded, "ot=th:8,shop=a", "a=1"}, {unsampled, "shop=b", "a=2"}, {unsampled, "", ""}, {"", "", "a=3"}, {}} {
		ctx := bridge.Enter(within(t), sent.traceparent, sent.tracestate, sent.baggage, nil)
		if _, err := Ask[text](ctx, last, text{}); err != nil {
			t.Fatal(err)
		}
		want(sent)
		tell(t, ctx, last, text{})
		want(sent)
	}

	first := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		_ = last.TellAs(bridge.Enter(ctx, inner, "", "b=1,flag", nil), nil, message)
		return last.TellAs(context.WithValue(ctx, valueKey{}, 1), nil, message)
	})
	request := bridge.Enter(within(t), unsampled, "", "a=1", nil)
	tell(t, request, first, text{})
	want(headers{inner, "", "b=1"})
	want(headers{unsampled, "", "a=1"})

	other, _ := ParseTrace(recorded)
	tell(t, WithTrace(request, other), last, text{})
	want(headers{recorded, "", ""})

	imported := system.ImportTrace(within(t), recorded, "shop=a", "a=4")
	tell(t, imported, last, text{})
	want(headers{recorded, "shop=a", "a=4"})
	if tracestate, _ := system.Tracestate(imported); tracestate != "shop=a" {
		t.Error(tracestate)
	}

	inSpan, span, _ := system.StartSpan(request, "sell")
	defer span.End(nil)
	inSpan, _ = span.SetBaggage(inSpan, "c", "2")
	if traceparent, _, baggage := bridge.Current(inSpan); traceparent != unsampled || baggage != "a=1,c=2" {
		t.Error(traceparent, baggage)
	}
}
