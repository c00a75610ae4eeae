package motettest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

var (
	errNoFunds = motet.NewRefusal("NoFunds")
	inMemory   = motet.ClassOptions{Durable: new(false)}
)

type (
	sum    struct{ Amount int }
	action struct{ Name string }
	remark struct{ Text string }
)

func init() { motet.Register[remark]("test.Remark") }

// fixture is a kit with its node 1.
type fixture struct {
	*testing.T
	ctx    context.Context
	kit    *Kit
	system *motet.System
}

func inKit(t *testing.T, name string, story func(f *fixture)) {
	t.Run(name, func(t *testing.T) {
		Run(t, 1, func(ctx context.Context, kit *Kit) {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
			t.Cleanup(cancel)
			story(&fixture{T: t, ctx: ctx, kit: kit})
		})
	})
}

// crash ends the node, if it runs.
func (f *fixture) crash() {
	if f.system != nil {
		f.kit.Crash(1)
		f.kit.Await(func() bool { return isDone(f.system) }, time.Minute)
	}
}

func (f *fixture) restart() {
	f.crash()
	f.system = startMember(f, f.ctx)
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) fails(err, wanted error, text string) {
	f.Helper()
	if !errors.Is(err, wanted) || !strings.Contains(err.Error(), text) {
		f.Fatalf("%v, not %v with %q", err, wanted, text)
	}
}

// is returns a function that compares the results of a call with a text.
func (f *fixture) is(wanted string) func(results ...any) {
	return func(results ...any) {
		f.Helper()
		if got := fmt.Sprintln(results...); got != wanted+"\n" {
			f.Errorf("got %swant %s", got, wanted)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func opened[Item any](items *motet.Items[Item], err error) *motet.Items[Item] {
	if err != nil {
		panic(err)
	}
	return items
}

// take returns the next items, or the error that ends them.
func take[Item any](items *motet.Items[Item], count int) (taken []any) {
	for len(taken) < count {
		if !items.Next() {
			return append(taken, items.Err())
		}
		taken = append(taken, items.Value())
	}
	return taken
}
