package motet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestTellAskAndReply(t *testing.T) {
	system, ctx := local(t), within(t)
	upper := mustSpawn(t, system, "upper", func(ctx *Context, message any) error {
		switch message := message.(type) {
		case text:
			return ctx.Reply(text{Value: strings.ToUpper(message.Value)})
		case *number:
			t.Error("a message arrives as a value, not as a pointer")
		case Message:
			return ctx.Reply(message)
		}
		return ErrUnhandled
	})
	reply, err := Ask[text](ctx, upper, &text{Value: "größer"})
	if err != nil || reply.Value != "GRÖSSER" && reply.Value != "GRÖßER" {
		t.Fatalf("%v, %v", reply, err)
	}
	if !strings.HasSuffix(strings.SplitN(upper.String(), "#", 2)[0], "/user/upper") {
		t.Errorf("the path is %s", upper)
	}
	same, err := Ask[Message](ctx, upper, Message{Type: "test.Unknown", Value: map[string]any{"a": 1}})
	if err != nil || same.Type != "test.Unknown" || same.Value.(map[string]any)["a"] != int64(1) {
		t.Fatalf("%v, %v", same, err)
	}
	loose, err := Ask[map[string]any](ctx, upper, Message{Type: "test.Unknown", Value: map[string]any{"a": 1}})
	if err != nil || loose["a"] != int64(1) {
		t.Fatalf("%v, %v", loose, err)
	}
	_, err = Ask[number](ctx, upper, text{Value: "x"})
	wantCode(t, err, ErrTypeMismatch)
	if !strings.Contains(err.Error(), "motet.text") || !strings.Contains(err.Error(), "motet.number") {
		t.Errorf("the error does not name both types: %v", err)
	}
}

func TestHandlersMayWaitForOtherActors(t *testing.T) {
	system, ctx := local(t), within(t)
	last := mustSpawn(t, system, "", func(ctx *Context, message any) error { return ctx.Reply(message) })
	for range 50 {
		target := last
		last = mustSpawn(t, system, "", func(ctx *Context, message any) error {
			reply, err := Ask[number](ctx, target, message)
			if err != nil {
				return err
			}
			return ctx.Reply(number{Value: reply.Value + 1})
		})
	}
	reply, err := Ask[number](ctx, last, number{Value: 1})
	if err != nil || reply.Value != 51 {
		t.Fatalf("%v, %v", reply, err)
	}
}

func TestAskEndsWithItsContext(t *testing.T) {
	system := local(t)
	silent := mustSpawn(t, system, "silent", func(*Context, any) error { return nil })
	limited, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := Ask[any](limited, silent, text{})
	wantCode(t, err, ErrTimeout)
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "/user/silent") {
		t.Errorf("%v", err)
	}
	limited, cancel = context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	if err := silent.GracefulStop(limited, number{}); !errors.Is(err, ErrTimeout) || !strings.Contains(err.Error(), "/user/silent") || !strings.Contains(err.Error(), "motet.number") {
		t.Errorf("a graceful stop: %v", err)
	}
	cancelled, cancel := context.WithCancel(context.Background())
	time.AfterFunc(10*time.Millisecond, cancel)
	if _, err := Ask[any](cancelled, silent, text{}); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
	if _, err := Ask[any](cancelled, silent, text{}); !errors.Is(err, context.Canceled) {
		t.Errorf("with a context that has ended: %v", err)
	}
}

func TestRefsTravelInMessages(t *testing.T) {
	system, ctx := local(t), within(t)
	target, received := probe(t, system)
	courier := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		cargo := message.(carrier)
		nested := cargo.Other["deep"].([]any)[0].(map[string]any)["ref"].(*Ref)
		for _, ref := range append(cargo.List, cargo.Ref, nested) {
			if err := ref.Tell(ctx, text{Value: "here"}); err != nil {
				return err
			}
		}
		return ctx.Reply(cargo)
	})
	back, err := Ask[carrier](ctx, courier, carrier{
		Ref: target, List: []*Ref{target, target}, Other: map[string]any{"deep": []any{map[string]any{"ref": target}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if !back.Ref.Equal(target) || back.Ref.String() != target.String() || back.Ref.Equal(courier) {
		t.Errorf("%s came back for %s", back.Ref, target)
	}
	for range 4 {
		expect[text](t, received)
	}
}

func TestAClosedRefRefuses(t *testing.T) {
	system, ctx := local(t), within(t)
	target, received := probe(t, system)
	tell(t, ctx, target, text{Value: "before"})
	expect[text](t, received)
	target.Close()
	target.Close()
	wantCode(t, target.Tell(ctx, text{}), ErrClosed)
	_, err := Ask[any](ctx, target, text{})
	wantCode(t, err, ErrClosed)
	var none *Ref
	wantCode(t, none.Tell(ctx, text{}), ErrInvalid)
	if target.String() != "" || none.String() != "" || target.Equal(none) {
		t.Error("a closed ref still has a path")
	}
	wantCode(t, system.Events().Subscribe(target, "dead-letters"), ErrClosed)
}

func TestTimersTakeAnyValueButNoNegativeTime(t *testing.T) {
	received := make(chan any, 2)
	clock := mustSpawn(t, local(t), "", func(ctx *Context, message any) error {
		if message != (text{}) {
			return into(received)(ctx, message)
		}
		wantCode(t, ctx.SetReceiveTimeout(-1), ErrInvalid)
		wantCode(t, ctx.Timer(3, -1, "never"), ErrInvalid)
		wantCode(t, ctx.PeriodicTimer(3, 0, 0, "never"), ErrInvalid)
		_ = ctx.Timer(1, 0, "unregistered")
		return ctx.Timer(2, 30*time.Millisecond, &number{7})
	})
	tell(t, within(t), clock, text{})
	wantNext(t, received, "unregistered", number{7})
}
