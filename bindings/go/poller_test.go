package motet

import (
	"context"
	"errors"
	"runtime"
	"testing"
	"time"
)

// onDetour sends messages until the poller runs the handler itself, and then calls a function in that handler.
func onDetour(t *testing.T, system *System, call func(ctx *Context)) {
	t.Helper()
	detours := make(chan any, 1)
	actor := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if _, again := message.(number); again {
			return ctx.Self().Tell(ctx, message)
		}
		detour := ctx.cell.executor.Load().poller.Load() != nil
		if detours <- detour; detour {
			call(ctx)
		}
		return nil
	})
	eventually(t, "a detour", func() bool {
		if err := actor.TellAs(context.Background(), actor, Message{Type: "test.Encoded"}); err != nil {
			t.Fatal(err)
		}
		return next(t, detours).(bool)
	})
	t.Cleanup(func() { _ = actor.Stop() })
}

func TestPollingContinuesDuringADetour(t *testing.T) {
	for name, call := range map[string]func(ctx *Context){
		"that blocks":             func(ctx *Context) { <-ctx.Done() },
		"that ends its goroutine": func(*Context) { runtime.Goexit() },
		"with endless messages":   func(ctx *Context) { _ = ctx.Self().Tell(ctx, number{}) },
	} {
		t.Run(name, func(t *testing.T) {
			system := local(t)
			echo := mustSpawn(t, system, "", func(ctx *Context, message any) error { return ctx.Reply(message) })
			onDetour(t, system, call)
			if _, err := Ask[Message](within(t), echo, Message{Type: "test.Encoded"}); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestCanceledAskEndsWhileItWaitsInTheEngine(t *testing.T) {
	system := local(t)
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	mustSpawn(t, system, "silent", func(*Context, any) error { cancel(); return nil })
	if _, err := Ask[text](ctx, mustRef(t, system, "/user/sil*"), text{}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
