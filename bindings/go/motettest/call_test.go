package motettest

import (
	"context"
	"errors"
	"testing"
	"time"

	"motet.dev/motet"
)

// reach returns a reference of a system to an actor of another one.
func reach(t *testing.T, system *motet.System, actor *motet.Ref) *motet.Ref {
	t.Helper()
	ref, err := system.Ref(actor.String())
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

func TestDeadlineIsInheritedInSimulatedTime(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		first, second := node(t, ctx, nil), node(t, ctx, nil)
		var left time.Duration
		var ended, derived error
		back := reach(t, first, spawn(t, second, "back", func(ctx *motet.Context, _ any) error {
			call := ctx.Call()
			child, cancel := context.WithCancel(call)
			defer cancel()
			kit.Advance(time.Minute)
			deadline, _ := call.Deadline()
			left = time.Until(deadline).Round(time.Minute)
			if kit.Await(func() bool { return call.Err() != nil }, time.Hour) {
				<-child.Done()
			}
			ended, derived = call.Err(), child.Err()
			return ended
		}))
		front := spawn(t, first, "front", func(ctx *motet.Context, message any) error {
			_, err := motet.Ask[any](ctx, back, message)
			return err
		})
		limited, cancel := context.WithTimeout(ctx, 3*time.Minute)
		defer cancel()
		_, err := motet.Ask[any](limited, front, order{})
		kit.Advance(time.Second)
		if !errors.Is(err, motet.ErrTimeout) || left != 2*time.Minute || ended != context.DeadlineExceeded || derived != ended {
			t.Error(err, left, ended, derived)
		}
	})
}

func TestStreamEndsWithSilenceOrALostNode(t *testing.T) {
	for name, row := range map[string]struct {
		silence time.Duration
		crash   int
		reader  error
	}{
		"silence":       {time.Second, 0, motet.ErrTimeout},
		"lost reader":   {0, 1, motet.ErrClosed},
		"lost producer": {0, 2, motet.ErrUnreachable},
	} {
		Run(t, 1, func(ctx context.Context, kit *Kit) {
			first, second := node(t, ctx, nil), node(t, ctx, nil)
			ended := false
			model := reach(t, first, spawn(t, second, "model", func(ctx *motet.Context, message any) error {
				return ctx.ReplyStream(func(ctx context.Context, send func(any) error) (err error) {
					for i := 0; i < 10 && err == nil; i++ {
						err = send(message)
					}
					ended = kit.Await(func() bool { return ctx.Err() != nil }, time.Hour)
					return err
				})
			}))
			limited, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			items, err := motet.Stream[order](limited, model, order{}, motet.StreamOptions{Window: 2, Silence: row.silence})
			if err != nil {
				t.Fatal(err)
			}
			count := 0
			for items.Next() {
				if count++; count == 10 && row.crash != 0 {
					kit.Crash(row.crash)
				}
			}
			if count != 10 || !errors.Is(items.Err(), row.reader) || !kit.Await(func() bool { return ended }, 10*time.Minute) {
				t.Errorf("%s: %d items, %v, the producer has ended: %v", name, count, items.Err(), ended)
			}
		})
	}
}
