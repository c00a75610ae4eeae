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
		done := make(chan any, 1)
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

func TestPanicAndInvalidReplyFailAnAskOnBothPaths(t *testing.T) {
	system, ctx := local(t), within(t)
	panics := mustSpawn(t, system, "", func(*Context, any) error { panic("as told") })
	invalid := mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Reply(text{"\xff"}) })
	noMessage := mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Reply(func() {}) })
	for _, message := range []any{number{}, text{strings.Repeat("x", 2000)}} {
		wantFailure(t, askLater(ctx, noMessage, message), ErrInvalid, "")
		wantFailure(t, askLater(ctx, panics, message), ErrFailed, "as told")
		wantFailure(t, askLater(ctx, invalid, message), ErrInvalid, "cannot be encoded")
	}
}

// deadlineOnly has a deadline, but does not end.
type deadlineOnly struct{ context.Context }

func (deadlineOnly) Deadline() (time.Time, bool) { return time.Now().Add(askAge), true }

func TestCloseFailsADirectAskOfAStuckActor(t *testing.T) {
	system := local(t)
	target, release := held(t, system, nil, (*Context).Reply)
	waiting := askLater(within(t), target, number{})
	accepted(t, target, 2)
	system.asks.close() // as the end of the dispatcher does, which takes seconds with such an actor
	wantFailure(t, waiting, ErrClosed, "closed")
	release()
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
	for asker := range cancels {
		cancels[asker] = make(chan context.CancelFunc, each)
		group.Go(func() {
			for i := range each {
				ctx, cancel := context.WithTimeout(context.Background(), patience)
				cancels[asker] <- cancel
				if got, err := Ask[step](ctx, target, step{Sender: asker, Number: i}); err == nil && got.Sender == asker && got.Number == i {
					arrived.Add(1)
				} else if !errors.Is(err, context.Canceled) || i%4 > 1 {
					t.Errorf("ask %d of %d: %+v, %v", i, asker, got, err)
				}
				cancel()
			}
		})
	}
	group.Wait()
	eventually(t, "all replies are counted", func() bool { return handled.Load() == askers*each && arrived.Load()+lost.Load() == askers*each })
}
