package motet

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestATicketFinishesItsSpanOnce(t *testing.T) {
	system := local(t)
	_, span, err := system.StartSpan(within(t), "ship")
	if err != nil {
		t.Fatal(err)
	}
	ticket, err := span.HandOff()
	if err != nil {
		t.Fatal(err)
	}
	span.End(nil)
	if _, err := span.HandOff(); !errors.Is(err, ErrInvalidState) {
		t.Errorf("a hand-off after the end: %v", err)
	}
	tickets, err := system.Ref("/system/tickets")
	if err != nil {
		t.Fatal(err)
	}
	finished, err := Ask[SpanFinished](within(t), tickets, FinishSpan{Ticket: ticket})
	if err != nil || finished.Duration+finished.Uncertainty <= 0 || finished.Orphaned {
		t.Fatalf("%#v, %v", finished, err)
	}
	again := FinishSpan{Ticket: ticket, Attributes: map[string]string{"door": "front"}}
	if _, err := Ask[SpanFinished](within(t), tickets, again); !errors.Is(err, ErrInvalidState) {
		t.Errorf("the second finish: %v", err)
	}
}

func TestBaggageReachesAHandler(t *testing.T) {
	system := local(t)
	reader := mustSpawn(t, system, "", func(ctx *Context, _ any) error {
		user, err := system.Baggage(ctx, "user")
		if err != nil {
			return err
		}
		return ctx.Reply(text{Value: user})
	})
	ctx, span, err := system.StartSpan(within(t), "sell")
	if err != nil {
		t.Fatal(err)
	}
	defer span.End(nil)
	if ctx, err = span.AddBaggage(ctx, "plan=gold"); err != nil {
		t.Fatal(err)
	}
	if ctx, err = span.SetBaggage(ctx, "user", "Ada L."); err != nil {
		t.Fatal(err)
	}
	if reply, err := Ask[text](ctx, reader, text{}); err != nil || reply.Value != "Ada L." {
		t.Error(reply, err)
	}
	if header, err := system.BaggageHeader(ctx); err != nil || header != "plan=gold,user=Ada%20L." {
		t.Error(header, err)
	}
}

// traceReporter reports the traces of its start and its end.
type traceReporter chan any

func (r traceReporter) Receive(*Context, any) error { return nil }
func (r traceReporter) PreStart(ctx *Context) error { return r.PostStop(ctx) }
func (r traceReporter) PostStop(ctx *Context) error {
	r <- TraceFrom(ctx)
	return nil
}

func TestSpawnAndStopBelongToTheTraceOfTheContext(t *testing.T) {
	system, traces := local(t), make(chan any, 2)
	ctx, span, err := system.StartSpan(within(t), "sell")
	if err != nil {
		t.Fatal(err)
	}
	defer span.End(nil)
	actor, err := system.SpawnContext(ctx, Props{New: func() Actor { return traceReporter(traces) }}, "")
	if err != nil {
		t.Fatal(err)
	}
	wantTrace := func(step string) {
		if got, want := expect[Trace](t, traces), TraceFrom(ctx); string(got[:17]) != string(want[:17]) {
			t.Errorf("the %s has the trace %q, not %q", step, got, want)
		}
	}
	wantTrace("start") // An actor that is stopped before it has started runs no hook.
	tell(t, ctx, mustSpawn(t, system, "", func(ctx *Context, _ any) error { return actor.StopContext(ctx) }), text{})
	wantTrace("stop")
}

// wantExported runs a function in a system, and expects texts in the spans that the system has exported.
func wantExported(t *testing.T, work func(*System), texts ...string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "spans")
	system := start(t, map[string]string{"remote.enabled": "off", "trace.export": "file", "trace.file": file})
	work(system)
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	spans, err := os.ReadFile(file)
	for _, text := range texts {
		if !strings.Contains(string(spans), text) {
			t.Errorf("%s is not in %s (%v)", text, spans, err)
		}
	}
}

func TestNulIsEscapedInSpansAndFailures(t *testing.T) {
	wantExported(t, func(system *System) {
		ctx, span, _ := system.StartSpan(within(t), "sell")
		span.Set("k\x00l", "a\x00b")
		span.End(errors.New("c\x00d"))
		failing := mustSpawn(t, system, "", func(*Context, any) error { return errors.New("e\x00f") })
		if _, err := Ask[any](ctx, failing, text{}); err == nil || !strings.Contains(err.Error(), `e\0f`) {
			t.Error(err)
		}
	}, `k\\0l`, `a\\0b`, `c\\0d`)
}

func TestASpanThatDidNotStartCanBeEnded(t *testing.T) {
	_, span, err := local(t).StartSpan(within(t), "")
	if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "the name of a span is empty") {
		t.Error(err)
	}
	span.Set("key", "value")
	span.End(err)
}

func TestTheSpanOfATimerNamesItsMessage(t *testing.T) {
	wantExported(t, func(system *System) {
		ctx, span, _ := system.StartSpan(within(t), "sell")
		defer span.End(nil)
		received := make(chan any, 1)
		tell(t, ctx, mustSpawn(t, system, "", func(ctx *Context, message any) error {
			if _, first := message.(text); first {
				return ctx.Timer(-1, 0, &number{7})
			}
			received <- message
			return nil
		}), text{})
		if got := expect[number](t, received); got.Value != 7 {
			t.Error(got)
		}
	}, "process test.Number")
}
