package motet

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

// fragile fails on request and reports its lifecycle.
type fragile struct {
	life  chan any
	count int
}

func (f *fragile) PreStart(*Context) error { f.life <- "start"; return nil }

func (f *fragile) PreRestart(_ *Context, reason *Error) error {
	f.life <- fmt.Sprintf("give up %d: %s", f.count, reason)
	return nil
}

func (f *fragile) PostRestart(_ *Context, reason *Error) error {
	f.life <- "again: " + reason.Message
	return nil
}

func (f *fragile) PostStop(ctx *Context) error {
	f.life <- fmt.Sprintf("stop, %v", ctx.Err())
	return nil
}

func (f *fragile) Receive(ctx *Context, message any) error {
	f.count++
	switch message := message.(type) {
	case text:
		switch message.Value {
		case "error":
			return errors.New("boom-go")
		case "own":
			return &Error{Code: CodeNotFound, Message: "nothing there"}
		case "panic":
			panic("dropped")
		}
		return ctx.Reply(number{Value: int64(f.count)})
	}
	return ErrUnhandled
}

func TestFailuresAreSupervised(t *testing.T) {
	system, ctx := local(t), within(t)
	life := make(chan any, 64)
	actor, err := system.Spawn(Props{New: func() Actor { return &fragile{life: life} }}, "fragile")
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		message, giveUp, again string
		code                   *Error
	}{
		{"error", "give up 1: FAILED: *errors.errorString: boom-go", "again: *errors.errorString: boom-go", ErrFailed},
		{"panic", "give up 2: FAILED: panic: dropped", "again: panic: dropped", ErrFailed},
		{"own", "give up 2: NOT_FOUND: nothing there", "again: nothing there", ErrNotFound},
	} {
		if _, err := Ask[any](ctx, actor, text{Value: step.message}); !errors.Is(err, step.code) || !strings.Contains(err.Error(), step.again[len("again: "):]) {
			t.Errorf("%s: %v", step.message, err)
		}
		// A restart keeps the mailbox, but not the state.
		reply, err := Ask[number](ctx, actor, text{Value: "count"})
		if err != nil || reply.Value != 1 {
			t.Fatalf("%s: %v, %v", step.message, reply, err)
		}
		if step.message == "error" {
			if first := next(t, life); first != "start" {
				t.Errorf("%v", first)
			}
		}
		if got := next(t, life); got != step.giveUp {
			t.Errorf("%q, wanted %q", got, step.giveUp)
		}
		if got := next(t, life); got != step.again {
			t.Errorf("%q, wanted %q", got, step.again)
		}
	}
	if err := actor.Stop(); err != nil {
		t.Fatal(err)
	}
	if got := next(t, life); got != "stop, <nil>" {
		t.Errorf("%v", got)
	}
}

func TestZeroRetriesStopTheActor(t *testing.T) {
	life := make(chan any, 8)
	props := Props{New: func() Actor { return &fragile{life: life} }}
	actor := spawnRouter(t, local(t), props.Supervised(SupervisionOptions{Directive: DirectiveRestart, MaxRetries: new(0)}), "")
	tell(t, within(t), actor, text{"error"})
	wantNext(t, life, "start", "stop, <nil>")
}

// plain has only the hooks for the start and the end.
type plain struct{ life chan any }

func (p *plain) PreStart(*Context) error     { p.life <- "start"; return nil }
func (p *plain) PostStop(*Context) error     { p.life <- "stop"; return nil }
func (p *plain) Receive(*Context, any) error { return errors.New("as always") }

func TestARestartCallsStopAndStartWithoutRestartHooks(t *testing.T) {
	system, life := local(t), make(chan any, 8)
	actor, err := system.Spawn(Props{New: func() Actor { return &plain{life} }}, "")
	if err != nil {
		t.Fatal(err)
	}
	tell(t, within(t), actor, text{})
	for _, want := range []string{"start", "stop", "start"} {
		if got := next(t, life); got != want {
			t.Errorf("%v, wanted %s", got, want)
		}
	}
}

func TestBadInputIsNamed(t *testing.T) {
	system, ctx := local(t), within(t)
	type stranger struct{}
	target, _ := probe(t, system)
	spawn := func(props Props, name string) error {
		_, err := system.Spawn(props, name)
		return err
	}
	fine := Func(func(*Context, any) error { return nil })
	if err := spawn(fine, "taken"); err != nil {
		t.Fatal(err)
	}
	_, badPath := system.Ref("motet.tcp://nowhere")
	_, badAsk := Ask[any](ctx, target, stranger{})
	_, unknownKey := Start(ctx, Config{Settings: map[string]string{"cluster.sead-nodes": "x"}})
	_, badValue := Start(ctx, Config{Settings: map[string]string{"remote.port": "70000"}})
	_, badFile := Start(ctx, Config{File: "/nowhere/motet.toml"})
	_, badArgument := ParseArguments([]string{"--log.level=off", "--verbose"})
	_, badText := Start(ctx, Config{Settings: map[string]string{"system.name": "a\x00b"}})
	_, badTrace := ParseTrace("00-nonsense")
	for _, test := range []struct {
		err  error
		code *Error
		says string
	}{
		{target.Tell(ctx, stranger{}), ErrInvalid, "stranger"},
		{target.Tell(ctx, nil), ErrInvalid, "nil"},
		{target.Tell(ctx, Message{Type: "motet.Terminated"}), ErrInvalid, "motet.Terminated"},
		{target.Tell(ctx, Message{Type: "a\x00b"}), ErrInvalid, `a\x00b`},
		{target.Tell(ctx, Message{Type: "test.Channel", Value: make(chan int)}), ErrInvalid, "chan"},
		{badAsk, ErrInvalid, "stranger"},
		{spawn(Props{}, "x"), ErrInvalid, "New"},
		{spawn(fine, "a/b"), ErrBadName, "a/b"},
		{spawn(fine, "a\x00b"), ErrInvalid, `a\x00b`},
		{spawn(fine, "taken"), ErrAlreadyExists, "taken"},
		{spawn(Props{New: fine.New, Settings: map[string]string{"nonsense": "1"}}, ""), ErrUnknownSetting, "nonsense"},
		{spawn(Props{New: fine.New, Settings: map[string]string{"supervision.directive": "cry"}}, ""), ErrBadValue, "cry"},
		{system.Events().Subscribe(target, "gossip"), ErrInvalid, "gossip"},
		{system.Events().Subscribe(target, "cluster\x00b"), ErrInvalid, "zero byte"},
		{system.Cluster().SetData("a\x00b", nil), ErrInvalid, "zero byte"},
		{system.Cluster().Down("\x00motet.tcp://motet@other:1"), ErrInvalid, "zero byte"},
		{spawn(Props{New: fine.New, Settings: map[string]string{"supervision.directive": "stop\x00"}}, ""), ErrInvalid, "zero byte"},
		{badPath, ErrBadAddress, "nowhere"},
		{unknownKey, ErrUnknownSetting, "cluster.sead-nodes"},
		{badValue, ErrBadValue, "70000"},
		{badFile, ErrIO, "/nowhere/motet.toml"},
		{badArgument, ErrInvalid, "--verbose"},
		{badText, ErrInvalid, "system.name"},
		{badTrace, ErrMalformed, "00-nonsense"},
	} {
		if !errors.Is(test.err, test.code) || !strings.Contains(test.err.Error(), test.says) {
			t.Errorf("%v, wanted %s with %q", test.err, test.code.Code, test.says)
		}
	}
}

func TestCodes(t *testing.T) {
	if !errors.Is(fmt.Errorf("wrapped: %w", &Error{Code: CodeTimeout}), ErrTimeout) || errors.Is(ErrTimeout, ErrClosed) {
		t.Error("errors.Is does not compare codes")
	}
	if !errors.Is(ErrTimeout, context.DeadlineExceeded) || errors.Is(ErrClosed, context.DeadlineExceeded) {
		t.Error("only a timeout is a context.DeadlineExceeded")
	}
	if !CodeMailboxFull.Retriable() || CodeTimeout.Retriable() || CodeTimeout.String() != "TIMEOUT" || Code(-999).String() != "INTERNAL" {
		t.Error("the table of codes")
	}
}

func TestAHandlerThatEndsItsGoroutineHasFailed(t *testing.T) {
	system := local(t)
	actor := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if _, ok := message.(text); ok {
			runtime.Goexit()
		}
		return ctx.Reply(message)
	})
	_, err := Ask[any](within(t), actor, text{})
	if err == nil || !strings.Contains(err.Error(), "runtime.Goexit") {
		t.Errorf("%v", err)
	}
	if _, err := Ask[number](within(t), actor, number{1}); err != nil {
		t.Error(err)
	}
}

type lastWords struct{ ActorFunc }

func (lastWords) PostStop(*Context) error { return errors.New("no last words") }

func TestAnActorWhosePostStopFailsIsForgotten(t *testing.T) {
	system := local(t)
	actor, err := system.Spawn(Props{New: func() Actor { return lastWords{} }}, "")
	if err != nil {
		t.Fatal(err)
	}
	watcher, received := probe(t, system)
	tell(t, within(t), watcher, text{})
	_ = next(t, received)
	_ = actor.Stop()
	for deadline := time.Now().Add(patience); ; runtime.Gosched() {
		system.mutex.Lock()
		left := len(system.cells)
		system.mutex.Unlock()
		if left == 1 { // only the watcher
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d actors are left", left)
		}
	}
}
