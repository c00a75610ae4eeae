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
	wallets    = motet.NewEntity[*wallet]("wallets", motet.Was("wallets.Old"))
	errNoFunds = motet.NewRefusal("NoFunds")
)

type (
	wallet struct {
		Balance int `was:"cents"`
		Limit   int `default:"50"`
		Notes   []string
		Tags    map[string]int
		// calls is not stored. custom is the body of Do, and of the hooks.
		calls  int
		custom script
	}
	script = func(w *wallet, ctx *motet.Context, name string) error
	sum    struct{ Amount int }
	action struct{ Name string }
	none   = motet.None
)

func (w *wallet) Add(_ *motet.Context, s sum) (int, error) {
	w.calls++
	if w.Balance += s.Amount; w.Balance < 0 {
		return 0, fmt.Errorf("%w: only %d left", errNoFunds, w.Balance-s.Amount)
	}
	return w.Balance, nil
}

func (w *wallet) Show(*motet.Context, none) (string, error) {
	return fmt.Sprint(w.Balance, w.Limit, w.Notes, w.calls), nil
}

func (w *wallet) Do(ctx *motet.Context, a action) (none, error) { return none{}, w.do(ctx, a.Name) }
func (w *wallet) PreStart(ctx *motet.Context) error             { return w.do(ctx, "start") }
func (w *wallet) PostStop(ctx *motet.Context) error             { return w.do(ctx, "stop") }

func (w *wallet) do(ctx *motet.Context, name string) error {
	if w.custom == nil {
		return nil
	}
	return w.custom(w, ctx, name)
}

func (w *wallet) Count(ctx *motet.Context, a action, send func(int) error) error {
	for number := 1; number <= 3; number++ {
		if err := send(w.Balance + number); err != nil {
			return err
		}
	}
	return w.do(ctx, a.Name)
}

func (w *wallet) Receive(_ *motet.Context, message any) error {
	if note, ok := message.(remark); ok {
		w.Notes = append(w.Notes, note.Text)
	}
	return nil
}

// bank is a node with wallets.
type bank struct {
	*fixture
	ada motet.EntityRef[*wallet]
}

// restart starts the node, after a crash if it runs.
func (b *bank) restart() {
	if b.system != nil {
		b.kit.Crash(1)
		b.kit.Await(func() bool { return isDone(b.system) }, time.Minute)
	}
	b.system = startMember(b, b.ctx)
	b.ada = wallets.Get(b.system, "ada")
}

func (b *bank) host(custom script, options ...motet.HostOption) {
	b.restart()
	options = append([]motet.HostOption{motet.EntityOptions{Partitions: 4}}, options...)
	b.must(wallets.Host(b.system, func() *wallet { return &wallet{custom: custom} }, options...))
}

func (b *bank) add(amount int) motet.Invocation[int] {
	return motet.Call(b.ada, (*wallet).Add, sum{amount})
}

func (b *bank) do(name string) error {
	_, err := motet.Call(b.ada, (*wallet).Do, action{name}).Ask(b.ctx)
	return err
}

// shows checks the balance, the limit, the notes, and how often this instance has run Add.
func (b *bank) shows(wanted string) {
	b.Helper()
	if shown, err := motet.Call(b.ada, (*wallet).Show, none{}).Ask(b.ctx); shown != wanted || err != nil {
		b.Fatalf("the wallet shows %q (%v), not %q", shown, err, wanted)
	}
}

func (b *bank) fails(err, wanted error, text string) {
	b.Helper()
	if !errors.Is(err, wanted) || !strings.Contains(err.Error(), text) {
		b.Fatalf("%v, not %v with %q", err, wanted, text)
	}
}

func (b *bank) stores(keys string) {
	b.Helper()
	if page, err := b.system.StoredKeys(b.ctx, "wallets", motet.ListKeys{}); err != nil || fmt.Sprint(page.Keys) != keys {
		b.Fatal("the stored keys are", page.Keys, err)
	}
}

func banking(t *testing.T, name string, story func(b *bank)) {
	durably(t, name, 1, func(f *fixture) { story(&bank{fixture: f}) })
}

// bothWays runs a story with durable entities, and with others.
func bothWays(t *testing.T, story func(b *bank, option motet.HostOption)) {
	banking(t, "durable", func(b *bank) { story(b, motet.DurableOptions{}) })
	banking(t, "in memory", func(b *bank) { story(b, motet.NotDurable{}) })
}

func errorOf[T any](_ T, err error) error { return err }

func TestFieldsSurviveACrashAndReadsWriteNothing(t *testing.T) {
	banking(t, "crash", func(b *bank) {
		b.host(func(w *wallet, _ *motet.Context, name string) error {
			if name == "tag" {
				w.Tags = map[string]int{"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6, "g": 7, "h": 8, "i": 9}
			}
			return nil
		})
		b.shows("0 50 [] 0")
		b.stores("[]")
		b.must(errorOf(b.add(10).Ask(b.ctx)))
		b.must(b.do("tag"))
		b.must(b.ada.Ref().Tell(b.ctx, remark{"other"}))
		b.shows("10 50 [other] 1")
		b.host(nil)
		b.shows("10 50 [other] 0")
		b.kit.StoreAway(true) // A reply now proves that its step has written nothing.
		for i := 0; i < 5; i++ {
			b.shows("10 50 [other] 0")
		}
	})
}

func TestRefusalThatChangesNothingKeepsTheMemoryOfTheFields(t *testing.T) {
	bothWays(t, func(b *bank, option motet.HostOption) {
		var cache *string
		b.host(func(w *wallet, _ *motet.Context, name string) error {
			switch name {
			case "cache":
				w.Notes = []string{"old"}
				cache = &w.Notes[0]
			case "refuse":
				return errNoFunds
			case "change":
				*cache = "new"
			}
			return nil
		}, option)
		b.must(b.do("cache"))
		b.fails(b.do("refuse"), errNoFunds, "")
		b.must(b.do("change"))
		b.shows("0 50 [new] 0")
	})
}

func TestMethodCannotStashOrPostOutsideOfItsStepWithoutAKey(t *testing.T) {
	banking(t, "misuse", func(b *bank) {
		b.host(func(_ *wallet, ctx *motet.Context, name string) error {
			pay := motet.Call(wallets.Get(ctx.System(), "bob"), (*wallet).Add, sum{1})
			switch name {
			case "stash":
				return ctx.Stash()
			case "", "key":
				return pay.Post(ctx.Call(), name)
			}
			return nil
		})
		b.fails(b.do("stash"), motet.ErrFailed, "INVALID_STATE: Stash would run a method twice")
		b.fails(b.do(""), motet.ErrFailed, "use Context.PostCall")
		b.must(b.do("key"))
		b.ada = wallets.Get(b.system, "bob")
		b.shows("1 50 [] 1")
	})
}

func TestErrorOfMotetInAMethodIsABug(t *testing.T) {
	bothWays(t, func(b *bank, option motet.HostOption) {
		nested := &motet.Error{Code: motet.CodeTimeout, Message: "nested"}
		b.host(func(_ *wallet, _ *motet.Context, name string) error {
			if name == "panic" {
				panic(nested)
			}
			return map[string]error{"return": nested}[name]
		}, option)
		b.fails(b.do("return"), motet.ErrFailed, "TIMEOUT: nested")
		b.fails(b.do("panic"), motet.ErrFailed, "TIMEOUT: nested")
		items, err := motet.CallStream(b.ctx, b.ada, (*wallet).Count, action{"return"}, motet.StreamOptions{})
		for b.must(err); items.Next(); {
		}
		b.fails(items.Err(), motet.ErrFailed, "TIMEOUT: nested")
	})
}

func TestOnlyMethodsAndTypesCanBeOpenToClients(t *testing.T) {
	banking(t, "typo", func(b *bank) {
		b.restart()
		b.fails(wallets.Host(b.system, nil, motet.EntityOptions{OpenToClients: []string{"ad"}}), motet.ErrInvalid, "Add, Count")
		b.must(wallets.Host(b.system, nil, motet.EntityOptions{Partitions: 4, OpenToClients: []string{"add", "test.Remark"}}))
	})
}

func TestFieldsFollowAStepThatIsDropped(t *testing.T) {
	for name, spoil := range map[string]func(w *wallet, ctx *motet.Context){
		"the schedule is empty": func(_ *wallet, ctx *motet.Context) { _ = ctx.Remind("r", custom{}, motet.Schedule{}) },
		"is not UTF-8":          func(w *wallet, _ *motet.Context) { w.Notes = []string{"\xff"} },
		"fields are its state":  func(_ *wallet, ctx *motet.Context) { _ = ctx.Save(total{}) },
		"use Entity.Self": func(_ *wallet, ctx *motet.Context) {
			other := motet.Call(wallets.Get(ctx.System(), "bob"), (*wallet).Add, sum{1})
			_ = ctx.DeleteState()
			_ = ctx.PostCall(other, motet.Done(other))
		},
	} {
		banking(t, name, func(b *bank) {
			b.host(func(w *wallet, ctx *motet.Context, name string) error {
				if name == "spoil" {
					w.Balance = 500
					spoil(w, ctx)
				}
				return nil
			})
			b.must(errorOf(b.add(1).Ask(b.ctx)))
			b.fails(b.do("spoil"), motet.ErrFailed, name)
			b.shows("1 50 [] 1")
		})
	}
}

func TestStepIsStoredAfterItsCallerHasGivenUpUnlessItFails(t *testing.T) {
	for name, shown := range map[string]string{"return": "7 50 [] 0", "fail": "0 50 [] 0"} {
		banking(t, name, func(b *bank) {
			b.host(func(w *wallet, ctx *motet.Context, name string) error {
				if name == "start" || name == "stop" {
					return nil
				}
				call := ctx.Call()
				b.kit.Await(func() bool { return call.Err() != nil }, time.Hour)
				if w.Balance = 7; name == "fail" {
					return call.Err()
				}
				return nil
			})
			b.shows("0 50 [] 0")
			b.fails(errorOf(motet.Call(b.ada, (*wallet).Do, action{name}).Ask(context.Background())), motet.ErrTimeout, "wallets")
			b.shows(shown)
			b.host(nil)
			b.shows(shown)
		})
	}
}

func TestCallsAreRemindersAndTimersWithoutDeadLetters(t *testing.T) {
	banking(t, "later", func(b *bank) {
		b.host(func(_ *wallet, ctx *motet.Context, name string) error {
			if name != "later" {
				return nil
			}
			add := func(amount int) motet.Callable { return motet.Call(wallets.Self(ctx), (*wallet).Add, sum{amount}) }
			_ = ctx.Remind("refused", add(-500), motet.After(time.Second))
			_ = ctx.Remind("later", add(1), motet.After(time.Second))
			_ = motet.Call(wallets.Self(ctx), (*wallet).Add, sum{100}).Tell(ctx)
			return ctx.Timer(1, time.Second, add(10))
		})
		b.shows("0 50 [] 0")
		letters := NewProbe(b, b.system, "")
		b.must(motet.SubscribeTo[motet.DeadLetter](letters.Ref()))
		b.must(b.do("later"))
		letters.ExpectNone(time.Minute)
		b.shows("111 50 [] 4")
	})
}

func TestStreamOfAMethodReadsButChangesNothing(t *testing.T) {
	failures := map[string]error{"refuse": errNoFunds, "bug": motet.ErrFailed}
	ends := map[string]error{"complete": nil, "leave": motet.ErrCanceled, "change": motet.ErrFailed, "refuse": errNoFunds, "bug": motet.ErrFailed}
	for end, failure := range ends {
		banking(t, end, func(b *bank) {
			b.host(func(w *wallet, _ *motet.Context, name string) error {
				if name == "change" || failures[name] != nil {
					w.Balance = 99
				}
				return failures[name]
			})
			b.must(errorOf(b.add(10).Ask(b.ctx)))
			items, err := motet.CallStream(b.ctx, b.ada, (*wallet).Count, action{end}, motet.StreamOptions{Window: 1})
			b.must(err)
			wanted := "[11 12 13] 10"
			if b.kit.Advance(time.Second); end == "leave" {
				items.Close()
				wanted = "[] 10"
			}
			var read []int
			for items.Next() {
				read = append(read, items.Value())
			}
			balance, _ := b.add(0).Ask(b.ctx)
			if got := fmt.Sprint(read, " ", balance); got != wanted || !errors.Is(items.Err(), failure) {
				b.Fatal(got, items.Err())
			}
		})
	}
}

func TestRefusalOfAProducerKeepsItsCode(t *testing.T) {
	durably(t, "handler", 1, func(f *fixture) {
		f.start(counter(func(ctx *motet.Context) error {
			return ctx.ReplyStream(func(context.Context, func(any) error) error { return errNoFunds })
		}))
		items, err := motet.Stream[total](f.ctx, f.ref, custom{}, motet.StreamOptions{})
		if f.must(err); items.Next() || !errors.Is(items.Err(), errNoFunds) {
			f.Fatal(items.Err())
		}
	})
}

func TestHooksSaveTheirChangesAcrossAPassivation(t *testing.T) {
	banking(t, "passivation", func(b *bank) {
		b.host(func(w *wallet, _ *motet.Context, name string) error {
			if w.Notes = append(w.Notes, name); name == "refuse" {
				return errNoFunds
			}
			return nil
		}, motet.EntityOptions{Partitions: 4, PassivateAfter: motet.Ptr(10 * time.Second)})
		b.fails(b.do("refuse"), errNoFunds, "")
		b.kit.Advance(time.Minute)
		b.shows("0 50 [start stop start] 0")
	})
}

func TestStateOfAHandlerIsTakenOverOrLeftAlone(t *testing.T) {
	for _, row := range []struct {
		stored  motet.Message
		problem string
	}{
		{motet.Message{Type: "wallets.Old", Value: map[string]any{"cents": 5}}, ""},
		{motet.Message{Type: "wallets", Value: map[string]any{"balance": "five"}}, "Balance"},
		{motet.Message{Type: "wallets", Value: map[string]any{"amount": 5}}, "amount"},
		{motet.Message{Type: "wallets.Other", Value: map[string]any{"balance": 5}}, "motet.Was"},
	} {
		banking(t, row.problem, func(b *bank) {
			b.restart()
			b.must(errorOf(b.system.Host("wallets", saves(row.stored), motet.EntityOptions{Partitions: 4})))
			b.must(errorOf(motet.Ask[any](b.ctx, b.ada.Ref(), custom{})))
			b.host(nil)
			if row.problem == "" {
				b.must(errorOf(b.add(1).Ask(b.ctx)))
				b.shows("6 50 [] 1")
				return
			}
			for range [2]int{} {
				b.fails(errorOf(b.add(1).Ask(b.ctx)), motet.ErrTypeMismatch, row.problem)
			}
		})
	}
}

func TestUnknownMethodIsUnhandledDespiteReceive(t *testing.T) {
	banking(t, "newer caller", func(b *bank) {
		b.host(nil)
		b.fails(errorOf(motet.Ask[any](b.ctx, b.ada.Ref(), motet.Message{Type: "wallets.close"})), motet.ErrUnhandled, "")
	})
}
