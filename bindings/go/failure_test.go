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
	for _, step := range []struct{ message, giveUp, again string }{
		{"error", "give up 1: FAILED: *errors.errorString: boom-go", "again: *errors.errorString: boom-go"},
		{"panic", "give up 2: FAILED: panic: dropped", "again: panic: dropped"},
		{"own", "give up 2: NOT_FOUND: nothing there", "again: nothing there"},
	} {
		tell(t, ctx, actor, text{Value: step.message})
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

func TestAnAskLearnsThatTheHandlerFailed(t *testing.T) {
	system, ctx := local(t), within(t)
	actor, err := system.Spawn(Props{New: func() Actor { return &fragile{life: make(chan any, 64)} }}, "")
	if err != nil {
		t.Fatal(err)
	}
	_, err = Ask[text](ctx, actor, text{Value: "error"})
	wantCode(t, err, ErrFailed)
	if !strings.Contains(err.Error(), "*errors.errorString: boom-go") {
		t.Errorf("%v", err)
	}
	_, err = Ask[text](ctx, actor, text{Value: "own"})
	wantCode(t, err, ErrNotFound)
}

func TestTheDirectiveStopStops(t *testing.T) {
	system, ctx := local(t), within(t)
	ended := make(chan any, 1)
	watcher := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		switch message := message.(type) {
		case carrier:
			if err := ctx.Watch(message.Ref); err != nil {
				return err
			}
			return message.Ref.Tell(ctx, text{Value: "error"})
		default:
			ended <- message
		}
		return nil
	})
	life := make(chan any, 8)
	child, err := system.Spawn(Props{New: func() Actor { return &fragile{life: life} }}.
		Supervised(SupervisionOptions{Directive: DirectiveRestart, MaxRetries: Ptr(0)}), "")
	if err != nil {
		t.Fatal(err)
	}
	tell(t, ctx, watcher, carrier{Ref: child})
	expect[Terminated](t, ended)
}

func TestWhatWasNotBegunBeforeAStopIsADeadLetter(t *testing.T) {
	system, ctx := local(t), within(t)
	listener, letters := probe(t, system)
	if err := system.Events().Subscribe(listener, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	begun, end := make(chan any, 10), make(chan any, 10)
	slow := mustSpawn(t, system, "", func(_ *Context, message any) error {
		begun <- message
		<-end
		return nil
	})
	tell(t, ctx, slow, number{})
	next(t, begun)
	for i := 0; i < 9; i++ {
		tell(t, ctx, slow, number{}) // these are delivered together
	}
	end <- nil
	next(t, begun)
	if err := slow.Stop(); err != nil {
		t.Fatal(err)
	}
	close(end)
	for i := 0; i < 8; i++ {
		expect[DeadLetter](t, letters)
	}
}

func TestAnUnhandledMessageIsADeadLetter(t *testing.T) {
	system, ctx := local(t), within(t)
	listener, letters := probe(t, system)
	if err := system.Events().Subscribe(listener, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	picky := mustSpawn(t, system, "picky", func(*Context, any) error { return ErrUnhandled })
	tell(t, ctx, picky, text{Value: "x"})
	letter := expect[DeadLetter](t, letters)
	if letter.Cause != CodeUnhandled || letter.Type != "test.Text" || !strings.Contains(letter.Target, "/user/picky") || letter.Size == 0 {
		t.Errorf("%+v", letter)
	}
	// A payload that does not fit its type is a type mismatch; the actor continues.
	tell(t, ctx, picky, Message{Type: "test.Number", Value: "not a map"})
	if letter := expect[DeadLetter](t, letters); letter.Cause != CodeTypeMismatch || letter.Type != "test.Number" {
		t.Errorf("%+v", letter)
	}
	// A request that only routers understand is unhandled.
	tell(t, ctx, picky, GetRoutees{})
	if letter := expect[DeadLetter](t, letters); letter.Cause != CodeUnhandled || letter.Type != "motet.GetRoutees" {
		t.Errorf("%+v", letter)
	}
	gone, _ := probe(t, system)
	if err := gone.Stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a tell fails", func() bool { return errors.Is(gone.Tell(ctx, text{}), ErrStopped) })
	for letter = expect[DeadLetter](t, letters); letter.Cause != CodeStopped; {
		letter = expect[DeadLetter](t, letters)
	}
}

func TestALateReplyIsADeadLetterAndNoFailure(t *testing.T) {
	system, ctx := local(t), within(t)
	listener, letters := probe(t, system)
	if err := system.Events().Subscribe(listener, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	counter, err := system.Spawn(Props{New: func() Actor {
		count := int64(0)
		return ActorFunc(func(ctx *Context, message any) error {
			count++
			if count == 1 && ctx.Sender() != nil {
				t.Error("this message has no sender")
			}
			if message.(text).Value == "bad" {
				return ctx.Reply(func() {})
			}
			if err := ctx.Reply(number{count}); err != nil {
				return err
			}
			return ctx.Reply(number{-1})
		})
	}}, "")
	if err != nil {
		t.Fatal(err)
	}
	tell(t, ctx, counter, text{}) // Both replies find no receiver.
	for want := int64(2); want < 4; want++ {
		if reply, err := Ask[number](ctx, counter, text{}); err != nil || reply.Value != want {
			t.Fatalf("%v, %v; wanted %d", reply, err, want)
		}
	}
	for i := 0; i < 4; i++ {
		if letter := expect[DeadLetter](t, letters); letter.Cause != CodeStopped || letter.Type != "test.Number" {
			t.Errorf("%+v", letter)
		}
	}
	_, err = Ask[number](ctx, counter, text{"bad"})
	wantCode(t, err, ErrInvalid)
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

func TestAWatcherThatDoesNotHandleTerminatedIsStopped(t *testing.T) {
	system, ctx := local(t), within(t)
	life := make(chan any, 8)
	target, _ := probe(t, system)
	watcher, err := system.Spawn(Props{New: func() Actor { return &ignorant{fragile: fragile{life: life}} }}, "")
	if err != nil {
		t.Fatal(err)
	}
	tell(t, ctx, watcher, carrier{Ref: target})
	for _, want := range []string{"start", "stop, <nil>"} {
		if got := next(t, life); got != want {
			t.Errorf("%v, wanted %s", got, want)
		}
	}
}

// replyAsAsked ends an ask in the way that its message names.
func replyAsAsked(ctx *Context, message any) error {
	switch way := message.(text).Value; way {
	case "reply":
		return ctx.Reply(message)
	case "failure":
		return ctx.Reply(&Error{Code: CodeFailed, Message: "not today"})
	case "error":
		return errors.New("not today")
	case "unhandled":
		return ErrUnhandled
	case "stop":
		return ctx.Stop()
	}
	return nil
}

func TestAnAskEndsWithItsReason(t *testing.T) {
	ctx := within(t)
	remote := map[string]string{"log.level": "off"}
	here, there := start(t, remote), start(t, remote)
	far, err := here.Ref(mustSpawn(t, there, "", replyAsAsked).String())
	if err != nil {
		t.Fatal(err)
	}
	for place, actor := range map[string]*Ref{"same system": mustSpawn(t, here, "", replyAsAsked), "other system": far} {
		for _, end := range []struct {
			question any
			code     *Error
			text     string
		}{
			{text{"failure"}, ErrFailed, "not today"},
			{text{"error"}, ErrFailed, "not today"},
			{text{"unhandled"}, ErrUnhandled, "does not handle"},
			{Message{Type: "test.Text", Value: map[string]any{"value": []int{1}}}, ErrTypeMismatch, "value"},
			{text{"stop"}, ErrStopped, "stopped"},
		} {
			_, err := Ask[text](ctx, actor, end.question)
			if !errors.Is(err, end.code) || !strings.Contains(err.Error(), end.text) {
				t.Errorf("%s, %v: %v", place, end.question, err)
			}
		}
	}
}

func TestAnActorThatAsksItselfIsRefused(t *testing.T) {
	system, ctx := local(t), within(t)
	actor := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		limited, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		_, err := Ask[text](limited, ctx.Self(), message)
		return err
	})
	_, err := Ask[text](ctx, actor, text{"self"})
	wantCode(t, err, ErrInvalidState)
}

func TestAnAnswerAfterItsAskWasCancelledIsADeadLetter(t *testing.T) {
	system, ctx := local(t), within(t)
	letters, received := probe(t, system)
	if err := system.Events().Subscribe(letters, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	asked, cancelled := make(chan bool), make(chan bool)
	slow := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		close(asked)
		<-cancelled
		return ctx.Reply(message)
	})
	limited, cancel := context.WithCancel(ctx)
	go func() {
		<-asked
		cancel()
	}()
	if _, err := Ask[text](limited, slow, text{"late"}); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
	close(cancelled)
	if letter := expect[DeadLetter](t, received); letter.Type != "test.Text" {
		t.Errorf("%+v", letter)
	}
}

// ignorant watches and stops the given actors, and does not handle Terminated.
type ignorant struct{ fragile }

func (i *ignorant) Receive(ctx *Context, message any) error {
	if cargo, ok := message.(carrier); ok {
		if err := ctx.Watch(cargo.Ref); err != nil {
			return err
		}
		return cargo.Ref.Stop()
	}
	return ErrUnhandled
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
		{spawn(Props{New: fine.New, Settings: map[string]string{"nonsense": "1"}}, ""), ErrUnknownKey, "nonsense"},
		{spawn(Props{New: fine.New, Settings: map[string]string{"supervision.directive": "cry"}}, ""), ErrBadValue, "cry"},
		{system.Events().Subscribe(target, "gossip"), ErrInvalid, "gossip"},
		{system.Events().Subscribe(target, "cluster\x00b"), ErrInvalid, "zero byte"},
		{system.Cluster().SetData("a\x00b", nil), ErrInvalid, "zero byte"},
		{system.Cluster().Down("\x00motet.tcp://motet@other:1"), ErrInvalid, "zero byte"},
		{spawn(Props{New: fine.New, Settings: map[string]string{"supervision.directive": "stop\x00"}}, ""), ErrInvalid, "zero byte"},
		{badPath, ErrBadAddress, "nowhere"},
		{unknownKey, ErrUnknownKey, "cluster.sead-nodes"},
		{badValue, ErrBadValue, "70000"},
		{badFile, ErrIo, "/nowhere/motet.toml"},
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
	if !CodeTimeout.Retriable() || CodeInvalid.Retriable() || CodeTimeout.String() != "TIMEOUT" || Code(-999).String() != "INTERNAL" {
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
