package motet

import (
	"context"
	"errors"
	"math/rand"
	"sync"
	"testing"
)

// step is one of the numbered messages of a sender.
type step struct {
	Sender  int    `msgpack:"sender"`
	Number  int    `msgpack:"number"`
	Padding []byte `msgpack:"padding"`
	Asked   bool   `msgpack:"asked"`
	Fails   bool   `msgpack:"fails"`
}

func init() { Register[step]("test.Step") }

// sendSteps sends numbered messages, each on a random way.
func sendSteps(ctx context.Context, sender, count int, target, path *Ref, sampled Trace) (err error) {
	random := rand.New(rand.NewSource(int64(sender)))
	for i := 0; i < count && err == nil; i++ {
		message := step{Sender: sender, Number: i, Fails: random.Intn(200) == 0}
		switch random.Intn(16) {
		case 0:
			message.Padding = make([]byte, 2000)
			err = target.Tell(ctx, message)
		case 1:
			err = path.Tell(ctx, message)
		case 2:
			err = target.Tell(WithTrace(ctx, sampled), message)
		case 3:
			message.Asked, message.Fails = true, false
			limited, cancel := context.WithTimeout(ctx, patience)
			_, err = Ask[step](limited, target, message)
			cancel()
		default:
			err = target.Tell(ctx, message)
		}
	}
	return err
}

func TestOrderHoldsOnMixedWays(t *testing.T) {
	const senders, each = 6, 2000
	system, ctx, sampled := recording(t), within(t), mustTrace(t, "01")
	var counts [senders]int // The race detector finds two handlers that run at once.
	props := Func(func(ctx *Context, message any) error {
		got := message.(step)
		if got.Number != counts[got.Sender] {
			t.Errorf("sender %d: %d came in place of %d", got.Sender, got.Number, counts[got.Sender])
		}
		counts[got.Sender] = got.Number + 1
		if got.Fails {
			return errors.New("as told")
		}
		if got.Asked {
			return ctx.Reply(got)
		}
		return nil
	})
	target, err := system.Spawn(props, "target")
	if err != nil {
		t.Fatal(err)
	}
	path := mustRef(t, system, "/user/target")
	var group sync.WaitGroup
	for i := 0; i < senders; i++ {
		sender := i
		send := func(ctx context.Context) {
			defer group.Done()
			if err := sendSteps(ctx, sender, each, target, path, sampled); err != nil {
				t.Error(err)
			}
		}
		group.Add(1)
		if sender%2 == 0 {
			go send(ctx)
		} else {
			tell(t, ctx, mustSpawn(t, system, "", func(ctx *Context, _ any) error { send(ctx); return nil }), text{})
		}
	}
	group.Wait()
	if err := target.GracefulStop(ctx, PoisonPill{}); err != nil {
		t.Fatal(err)
	}
	for sender, count := range counts {
		if count != each {
			t.Errorf("sender %d: %d of %d came before the PoisonPill", sender, count, each)
		}
	}
}

func TestPoisonPillSeparatesDirectMessages(t *testing.T) {
	system, ctx := local(t), within(t)
	letters, received := deadLetters(t, system), make(chan any, 4)
	target, release := held(t, system, nil, into(received))
	for _, message := range []any{number{1}, number{2}, PoisonPill{}, text{"late"}} {
		tell(t, ctx, target, message)
	}
	release()
	if got := expect[DeadLetter](t, letters); got.Cause != CodeStopped || got.Type != "test.Text" || len(received) != 2 {
		t.Errorf("%+v after %d messages", got, len(received))
	}
}

func TestTerminatedComesAfterDirectMessages(t *testing.T) {
	const children, each = 100, 50
	system, done := local(t), make(chan any, children)
	counts := map[string]int{}
	child := Func(func(ctx *Context, _ any) error {
		for i := 0; i < each; i++ {
			if err := ctx.Reply(number{}); err != nil {
				return err
			}
		}
		return ctx.Stop()
	})
	parent := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		switch message := message.(type) {
		case number:
			counts[ctx.Sender().String()]++
		case Terminated:
			done <- counts[message.Ref.String()]
		case text:
			ref, err := ctx.Spawn(child, "")
			if err == nil {
				err = ctx.Watch(ref)
			}
			if err == nil {
				err = ref.Tell(ctx, text{})
			}
			return err
		}
		return nil
	})
	for i := 0; i < children; i++ {
		tell(t, within(t), parent, text{})
	}
	for i := 0; i < children; i++ {
		wantNext(t, done, each)
	}
}

func TestStopComesBeforeDirectMessages(t *testing.T) {
	system, received := local(t), make(chan any, 1)
	letters := deadLetters(t, system)
	target, release := held(t, system, nil, into(received))
	tell(t, within(t), target, number{})
	if err := target.Stop(); err != nil {
		t.Fatal(err)
	}
	release()
	if got := expect[DeadLetter](t, letters); got.Cause != CodeStopped || len(received) != 0 {
		t.Errorf("%+v after %d messages", got, len(received))
	}
}

func TestEndlessDirectMessagesLetOthersIn(t *testing.T) {
	system := local(t)
	busy := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if _, asked := message.(text); asked {
			return ctx.Reply(message)
		}
		return ctx.Self().Tell(ctx, message)
	})
	tell(t, within(t), busy, number{})
	if _, err := Ask[text](within(t), busy, text{}); err != nil {
		t.Error(err)
	}
	if err := busy.GracefulStop(within(t), PoisonPill{}); err != nil {
		t.Error(err)
	}
}
