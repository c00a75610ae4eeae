package motet

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// askLater asks in a goroutine. The channel gets the reply or the error.
func askLater(ctx context.Context, target *Ref, message any) chan any {
	result := make(chan any, 1)
	go func() {
		reply, err := Ask[any](ctx, target, message)
		if err != nil {
			reply = err
		}
		result <- reply
	}()
	return result
}

func wantFailure(t *testing.T, result chan any, code *Error, text string) {
	t.Helper()
	got := next(t, result)
	if err, _ := got.(error); !errors.Is(err, code) || !strings.Contains(err.Error(), text) {
		t.Fatalf("%v, wanted %s with %q", got, code.Code, text)
	}
}

// accepted waits until an actor has accepted this number of direct messages.
func accepted(t *testing.T, target *Ref, count uint32) {
	t.Helper()
	in := &target.cell().inbox
	eventually(t, "the message is accepted", func() bool {
		in.Lock()
		defer in.Unlock()
		return uint32(in.accepted) == count
	})
}

func TestAskAndItsReplyAreDirectCopies(t *testing.T) {
	system, ctx := local(t), within(t)
	for name, reply := range map[string]ActorFunc{
		"Reply": (*Context).Reply,
		"Tell":  func(ctx *Context, message any) error { return ctx.Sender().Tell(ctx, message) },
	} {
		reply, done := reply, make(chan any, 1)
		target := spawnWith(t, system, nil, func(ctx *Context, message any) error {
			got := message.(parcel)
			got.Data[0]++
			err := reply(ctx, &got)
			got.Data[0]++
			done <- got.isDirect() && TraceFrom(ctx) == mustTrace(t, "01")
			return err
		})
		eventually(t, name+" is direct", func() bool { // On a busy machine, an ask can be promoted before.
			sent := newParcel()
			got, err := Ask[parcel](WithTrace(ctx, mustTrace(t, "01")), target, sent)
			if wantNext(t, done, true); err != nil || got.Data[0] != 2 || sent.Data[0] != 1 || got.Tags == nil {
				t.Fatalf("%s: %+v for %+v, %v", name, got, sent, err)
			}
			return got.isDirect()
		})
	}
}

func TestDirectAskGetsItsReplyOnEveryWay(t *testing.T) {
	system, ctx, large := local(t), within(t), text{strings.Repeat("x", 1<<20)}
	echo := mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Reply(large) })
	helper := mustSpawn(t, system, "", func(ctx *Context, message any) error { return message.(parcel).To.Tell(ctx, large) })
	stashed := false
	for name, receive := range map[string]ActorFunc{
		"a large reply": func(ctx *Context, _ any) error { return ctx.Reply(large) },
		"a forward":     func(ctx *Context, _ any) error { defer ctx.Stop(); return ctx.Forward(echo) },
		"a field":       func(ctx *Context, _ any) error { defer ctx.Stop(); return helper.Tell(ctx, parcel{To: ctx.Sender()}) },
		"the path": func(ctx *Context, _ any) error {
			return mustRef(t, system, ctx.Sender().String()).Tell(ctx, large)
		},
		"a later handler": func(ctx *Context, _ any) error {
			sender := ctx.Sender()
			sender.Close()
			_ = ctx.Become(func(ctx *Context, _ any) error { return sender.Tell(ctx, large) })
			return ctx.Self().Tell(ctx, number{})
		},
		"the stash": func(ctx *Context, _ any) error {
			if stashed {
				return ctx.Reply(large)
			}
			stashed = true
			defer ctx.UnstashAll()
			return ctx.Stash()
		},
	} {
		if reply, err := Ask[text](ctx, spawnWith(t, system, nil, receive), number{}); err != nil || reply != large {
			t.Errorf("%s: %d bytes, %v", name, len(reply.Value), err)
		}
	}
}

func TestDirectAskFailsAsAnEncodedOne(t *testing.T) {
	system, ctx := local(t), within(t)
	for _, row := range []struct {
		receive ActorFunc
		code    *Error
		text    string
	}{
		{func(*Context, any) error { return ErrUnhandled }, ErrUnhandled, "ask to "},
		{func(*Context, any) error { panic("as told") }, ErrFailed, "as told"},
		{func(ctx *Context, _ any) error { return ctx.Reply(&Error{CodeNotFound, "as told"}) }, ErrNotFound, "as told"},
		{func(ctx *Context, _ any) error { return ctx.Reply(text{"\xff"}) }, ErrInvalid, "cannot be encoded"},
		{func(ctx *Context, _ any) error { return ctx.Stop() }, ErrStopped, "has stopped before it had answered"},
		{func(ctx *Context, _ any) error {
			_ = ctx.Become(func(*Context, any) error { return errors.New("as told") })
			return ctx.Self().Tell(ctx, number{})
		}, ErrFailed, "was restarted before it had answered"},
	} {
		for _, message := range []any{number{}, text{strings.Repeat("x", 2000)}} {
			wantFailure(t, askLater(ctx, spawnWith(t, system, nil, row.receive), message), row.code, row.text)
		}
	}
}

func TestWaitingDirectAskFailsWithItsMailbox(t *testing.T) {
	system, ctx := start(t, map[string]string{"remote.enabled": "off", "actor.mailbox-capacity": "1"}), within(t)
	target, release := held(t, system, nil, (*Context).Reply)
	waiting := askLater(ctx, target, number{1})
	accepted(t, target, 2)
	wantFailure(t, askLater(ctx, target, number{2}), ErrMailboxFull, "ask to ")
	if err := target.Stop(); err != nil {
		t.Fatal(err)
	}
	release()
	wantFailure(t, waiting, ErrStopped, "ask to ")
}

// deadlineOnly has a deadline, but does not end.
type deadlineOnly struct{ context.Context }

func (deadlineOnly) Deadline() (time.Time, bool) { return time.Now().Add(askAge), true }

func TestEngineTimesOutAWaitingDirectAsk(t *testing.T) {
	target, _ := held(t, local(t), nil, (*Context).Reply)
	wantFailure(t, askLater(deadlineOnly{context.Background()}, target, number{}), ErrTimeout, "ask of test.Number to ")
}

func TestCloseFailsADirectAskOfAStuckActor(t *testing.T) {
	system := local(t)
	target, release := held(t, system, nil, (*Context).Reply)
	waiting := askLater(within(t), target, number{})
	accepted(t, target, 2)
	system.asks.close() // as the end of the dispatcher does, which takes seconds with such an actor
	wantFailure(t, waiting, ErrClosed, "closed")
	release()
}

func TestSecondReplyToADirectAskIsADeadLetter(t *testing.T) {
	system := local(t)
	letters, second := deadLetters(t, system), make(chan any, 1)
	target := mustSpawn(t, system, "", func(ctx *Context, _ any) error {
		err := ctx.Reply(number{1})
		second <- ctx.Sender().Tell(ctx, text{})
		return err
	})
	wantNext(t, askLater(within(t), target, number{}), number{1})
	wantFailure(t, second, ErrStopped, "/temp/")
	if got := expect[DeadLetter](t, letters); got.Cause != CodeStopped || got.Type != "test.Text" {
		t.Errorf("%+v", got)
	}
}

func TestEachReplyArrivesOrIsADeadLetter(t *testing.T) {
	const askers, each = 8, 250
	system := local(t)
	var cancels [askers]chan context.CancelFunc
	var handled, arrived, lost atomic.Int64
	if err := SubscribeTo[DeadLetter](mustSpawn(t, system, "", func(*Context, any) error { lost.Add(1); return nil })); err != nil {
		t.Fatal(err)
	}
	target := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		got, sender := message.(step), ctx.Sender()
		switch cancel := <-cancels[got.Sender]; got.Number % 4 {
		case 0:
			cancel()
			runtime.Gosched()
		case 1:
			go cancel()
		case 2:
			go sender.Name()
		}
		defer handled.Add(1)
		return ctx.Reply(got)
	})
	var group sync.WaitGroup
	for i := range cancels {
		cancels[i] = make(chan context.CancelFunc, each)
		group.Add(1)
		go func(asker int) {
			defer group.Done()
			for i := 0; i < each; i++ {
				ctx, cancel := context.WithTimeout(context.Background(), patience)
				cancels[asker] <- cancel
				if got, err := Ask[step](ctx, target, step{Sender: asker, Number: i}); err == nil && got.Sender == asker && got.Number == i {
					arrived.Add(1)
				} else if !errors.Is(err, context.Canceled) || i%4 > 1 {
					t.Errorf("ask %d of %d: %+v, %v", i, asker, got, err)
				}
				cancel()
			}
		}(i)
	}
	group.Wait()
	eventually(t, "all replies are counted", func() bool { return handled.Load() == askers*each && arrived.Load()+lost.Load() == askers*each })
}
