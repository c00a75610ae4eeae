package motettest

// What is special about classes in Go. The rules for all languages are in method_scenarios_test.go.

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

var (
	wallets         = motet.NewEntity[*wallet]("wallets", motet.ClassOptions{Partitions: 4})
	walletsInMemory = motet.NewEntity[*wallet]("wallets", motet.ClassOptions{Partitions: 4}, inMemory)
)

type (
	wallet struct {
		motet.ConstantDefaults
		Balance int `was:"cents"`
		Limit   int `default:"50"`
		Notes   []string
		Tags    map[string]int
		// calls is not stored. custom is the body of Do and Count.
		calls  int `msgpack:"-"`
		custom script
	}
	script = func(w *wallet, ctx *motet.EntityContext, name string) error
)

func (w *wallet) Add(_ *motet.EntityContext, s sum) (int, error) {
	w.calls++
	if w.Balance += s.Amount; w.Balance < 0 {
		return 0, fmt.Errorf("%w: only %d left", errNoFunds, w.Balance-s.Amount)
	}
	return w.Balance, nil
}

func (w *wallet) Show(*motet.EntityContext) (string, error) {
	return fmt.Sprint(w.Balance, w.Limit, w.Notes, w.calls), nil
}

func (w *wallet) Double(*motet.EntityContext) error {
	w.Balance *= 2
	return nil
}

func (w *wallet) Do(ctx *motet.EntityContext, a action) error { return w.custom(w, ctx, a.Name) }

func (w *wallet) Count(ctx *motet.EntityContext, a action, send func(int) error) error {
	for number := 1; number <= 3; number++ {
		if err := send(w.Balance + number); err != nil {
			return err
		}
	}
	return w.Do(ctx, a)
}

// Receive notes a remark, and replies with it.
func (w *wallet) Receive(ctx *motet.EntityContext, message any) error {
	w.Notes = append(w.Notes, message.(remark).Text)
	return ctx.Actor().Reply(message)
}

// bank is a node with wallets.
type bank struct {
	*fixture
	class *motet.Entity[*wallet]
	ada   motet.EntityRef[*wallet]
}

// host starts the node, after a crash if it runs.
func (b *bank) host(custom script) {
	b.restart()
	b.ada = b.class.Get(b.system, "ada")
	b.must(b.class.Host(b.system, func() *wallet { return &wallet{custom: custom} }))
}

func (b *bank) add(amount int) motet.Invocation[int] {
	return motet.CallWith(b.ada, (*wallet).Add, sum{amount})
}

func (b *bank) do(name string) error {
	return motet.DoWith(b.ada, (*wallet).Do, action{name}).Ask(b.ctx)
}

// shows checks the balance, the limit, the notes, and how often this instance has run Add.
func (b *bank) shows(wanted string) {
	b.Helper()
	b.is(wanted + " <nil>")(motet.Call(b.ada, (*wallet).Show).Ask(b.ctx))
}

func banking(t *testing.T, name string, story func(b *bank)) {
	inKit(t, name, func(f *fixture) { story(&bank{fixture: f, class: wallets}) })
}

// bothWays runs a story with a durable class, and with one in memory.
func bothWays(t *testing.T, story func(b *bank)) {
	banking(t, "durable", story)
	inKit(t, "in memory", func(f *fixture) { story(&bank{fixture: f, class: walletsInMemory}) })
}

func TestOnlyExportedFieldsAreStoredAndTheOrderOfAMapIsNotAChange(t *testing.T) {
	banking(t, "crash", func(b *bank) {
		b.host(func(w *wallet, _ *motet.EntityContext, _ string) error {
			w.Tags = map[string]int{"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6, "g": 7, "h": 8, "i": 9}
			return nil
		})
		b.must(errorOf(b.add(10).Ask(b.ctx)))
		b.must(b.do("tag"))
		b.is("{other} <nil>")(motet.Ask[remark](b.ctx, b.ada.Ref(), remark{"other"}))
		b.shows("10 50 [other] 1")
		b.host(nil)
		b.shows("10 50 [other] 0")
		b.kit.StoreAway(true) // A reply now proves that its step has written nothing.
		for range 5 {
			b.shows("10 50 [other] 0")
		}
	})
}

func TestFieldThatCannotBeEncodedIsABugSoTheObjectIsCreatedAgain(t *testing.T) {
	banking(t, "durable", func(b *bank) {
		b.host(func(w *wallet, _ *motet.EntityContext, _ string) error {
			w.Notes = []string{"\xff"}
			return nil
		})
		b.must(errorOf(b.add(10).Ask(b.ctx)))
		b.fails(b.do(""), motet.ErrFailed, "is not UTF-8")
		b.shows("10 50 [] 0")
	})
}

func TestCallerGetsTheResultWhateverTheActorBeneathIsTold(t *testing.T) {
	bothWays(t, func(b *bank) {
		var tried []error
		b.host(func(_ *wallet, ctx *motet.EntityContext, _ string) error {
			actor := ctx.Actor()
			if actor.Sender() != nil {
				return errors.New("a method can reach its caller")
			}
			tried = []error{actor.Reply(remark{}), actor.Forward(actor.Self()), actor.Stash(), actor.Become((*motet.Context).Reply),
				actor.ReplyStream(func(context.Context, func(any) error) error { return nil })}
			return nil
		})
		for range [2]int{} { // The second call can be direct.
			b.must(b.do(""))
			for _, err := range tried {
				b.fails(err, motet.ErrInvalidState, "return the result")
			}
		}
	})
}

// usher gives the context of its hook to the test.
type usher struct{ started func(*motet.Context) }

var ushers = motet.NewEntity[*usher]("ushers", motet.ClassOptions{Role: "door"})

func (u *usher) PreStart(ctx *motet.EntityContext) error {
	u.started(ctx.Actor())
	return nil
}

func (*usher) Greet(*motet.EntityContext) error { return nil }

func TestNeitherAHookNorLateCodeDivertsAClass(t *testing.T) {
	banking(t, "late", func(b *bank) {
		var kept *motet.Context
		var tried []error
		try := func(actor *motet.Context) {
			kept, tried = actor, append(tried, actor.Become((*motet.Context).Reply), actor.Unbecome(), actor.Stash(),
				actor.Forward(actor.Self()), actor.ReplyStream(func(context.Context, func(any) error) error { return nil }))
		}
		b.restart()
		ref := spawnWith(b, b.system, "usher", ushers.Props(func() *usher { return &usher{try} }))
		greet := motet.Do(ushers.At(ref), (*usher).Greet)
		b.must(greet.Ask(b.ctx))
		try(kept)
		for i, text := range []string{"would hide", "without a Become", "cannot stash", "a hook has none", "a hook has none",
			"would hide", "without a Become", "cannot stash", "or hook has returned", "or hook has returned"} {
			b.fails(tried[i], motet.ErrInvalidState, text)
		}
		b.must(greet.Ask(b.ctx))
	})
}

func TestSingletonHasTheRoleOfItsClassUnlessItNamesOne(t *testing.T) {
	inKit(t, "roles", func(f *fixture) {
		system := node(f, f.ctx, map[string]string{"cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551", "system.name": "Kit", "cluster.roles": "hall"})
		var started []string
		props := ushers.Props(func() *usher {
			return &usher{func(actor *motet.Context) { started = append(started, actor.Parent().Name()) }}
		})
		spawnWith(f, system, "door", motet.Singleton(props, motet.SingletonOptions{}))
		typed := props
		typed.Settings = map[string]string{"singleton": "Yes"}
		spawnWith(f, system, "typed", typed)
		spawnWith(f, system, "hall", motet.Singleton(props, motet.SingletonOptions{Role: "hall"}))
		f.kit.Advance(time.Minute)
		f.is("[hall]")(started)
	})
}

func TestIdempotencyKeyIsNeverEmptyOrIgnored(t *testing.T) {
	banking(t, "keys", func(b *bank) {
		b.host(func(_ *wallet, ctx *motet.EntityContext, name string) error {
			pay := motet.CallWith(wallets.Get(ctx.System(), "bob"), (*wallet).Add, sum{1})
			switch name {
			case "outside":
				return pay.Post(ctx.Call())
			case "inside":
				return ctx.Post(pay.WithIdempotencyKey("k"))
			}
			return pay.WithIdempotencyKey("k").Post(ctx)
		})
		b.fails(b.add(1).WithIdempotencyKey("").Post(b.ctx), motet.ErrInvalid, "is empty")
		b.fails(motet.Do(b.ada, (*wallet).Double).WithIdempotencyKey("").Ask(b.ctx), motet.ErrInvalid, "is empty")
		b.fails(b.add(1).WithIdempotencyKey("k").Tell(b.ctx), motet.ErrInvalid, "which Tell cannot have")
		b.fails(b.do("outside"), motet.ErrFailed, "use ctx.Post, or an idempotency key")
		b.fails(b.do("inside"), motet.ErrFailed, "leave it out")
		b.must(b.do("keyed"))
		b.must(b.do("keyed"))
		b.shows("0 50 [] 0")
		b.ada = wallets.Get(b.system, "bob")
		b.shows("1 50 [] 1")
	})
}

func TestErrorOfMotetInAMethodIsABug(t *testing.T) {
	bothWays(t, func(b *bank) {
		nested := &motet.Error{Code: motet.CodeTimeout, Message: "nested"}
		b.host(func(_ *wallet, _ *motet.EntityContext, name string) error {
			if name == "panic" {
				panic(nested)
			}
			return map[string]error{"return": nested, "unhandled": motet.ErrUnhandled}[name]
		})
		b.fails(b.do("return"), motet.ErrFailed, "TIMEOUT: nested")
		b.fails(b.do("panic"), motet.ErrFailed, "TIMEOUT: nested")
		b.fails(b.do("unhandled"), motet.ErrFailed, "UNHANDLED")
		items := opened(motet.CallStreamWith(b.ctx, b.ada, (*wallet).Count, action{"return"}))
		b.fails(take(items, 4)[3].(error), motet.ErrFailed, "TIMEOUT: nested")
	})
}

func TestStepThatIsNotCompleteHasNoEffect(t *testing.T) {
	for text, spoil := range map[string]func(w *wallet, ctx *motet.EntityContext){
		"the schedule is empty": func(_ *wallet, ctx *motet.EntityContext) {
			_ = ctx.Remind("r", motet.Do(wallets.Self(ctx), (*wallet).Double), motet.Schedule{})
		},
		`, but wallets/ada has the class "wallets"`: func(_ *wallet, ctx *motet.EntityContext) {
			_ = ctx.Remind("r", motet.Do(rooms.Self(ctx), (*room).Run), motet.OnStart())
		},
		"use Self of that class": func(_ *wallet, ctx *motet.EntityContext) {
			_ = ctx.Post(motet.Do(wallets.Self(ctx), (*wallet).Double), motet.PostOptions{Failed: motet.Do(rooms.Self(ctx), (*room).Run)})
		},
		"room.Run is a method of": func(_ *wallet, ctx *motet.EntityContext) { _ = ctx.Post(motet.Do(rooms.Self(ctx), (*room).Run)) },
		"needs a call":            func(_ *wallet, ctx *motet.EntityContext) { _ = ctx.Remind("r", nil, motet.OnStart()) },
		"is not UTF-8":            func(w *wallet, _ *motet.EntityContext) { w.Notes = []string{"\xff"} },
		"panic: broken":           func(*wallet, *motet.EntityContext) { panic("broken") },
		"runtime.Goexit":          func(*wallet, *motet.EntityContext) { runtime.Goexit() },
		"use Entity.Self": func(_ *wallet, ctx *motet.EntityContext) {
			other := motet.CallWith(wallets.Get(ctx.System(), "bob"), (*wallet).Add, sum{1})
			_ = ctx.DeleteState()
			_ = ctx.Post(other, motet.PostOptions{Done: other})
		},
	} {
		banking(t, text, func(b *bank) {
			b.host(func(w *wallet, ctx *motet.EntityContext, _ string) error {
				w.Balance = 500
				spoil(w, ctx)
				return nil
			})
			b.must(errorOf(b.add(1).Ask(b.ctx)))
			b.fails(b.do(""), motet.ErrFailed, text)
			b.is("1 <nil>")(b.add(0).Ask(b.ctx))
		})
	}
}

func TestStepIsStoredAfterItsCallerHasGivenUpUnlessItFails(t *testing.T) {
	for name, shown := range map[string]string{"return": "7 50 [] 0", "fail": "0 50 [] 0"} {
		banking(t, name, func(b *bank) {
			b.host(func(w *wallet, ctx *motet.EntityContext, name string) error {
				call := ctx.Call()
				b.kit.Await(func() bool { return call.Err() != nil }, time.Hour)
				if w.Balance = 7; name == "fail" {
					return call.Err()
				}
				return nil
			})
			b.shows("0 50 [] 0")
			b.fails(motet.DoWith(b.ada, (*wallet).Do, action{name}).Ask(context.Background()), motet.ErrTimeout, "wallets")
			b.shows(shown)
			b.host(nil)
			b.shows(shown)
		})
	}
}

// The class is spawned here and not hosted, and is durable all the same.
func TestMethodWhoseContextWasCanceledIsNotStored(t *testing.T) {
	for _, cause := range []string{"close", "lease"} {
		banking(t, cause, func(b *bank) {
			canceled := false
			props := wallets.Props(func() *wallet {
				return &wallet{custom: func(w *wallet, ctx *motet.EntityContext, _ string) error {
					w.Balance, canceled = 100, b.kit.Await(func() bool { return ctx.Err() != nil }, time.Hour)
					return nil
				}}
			})
			start := func() {
				if cause == "lease" {
					b.system = startMember(b, b.ctx)
					b.ada = wallets.At(spawnWith(b, b.system, "till", motet.Singleton(props, motet.SingletonOptions{})))
				} else {
					b.system = node(b, b.ctx, map[string]string{"cluster.enabled": "off"})
					b.ada = wallets.At(spawnWith(b, b.system, "till", props))
				}
			}
			start()
			b.must(errorOf(b.add(1).Ask(b.ctx)))
			first := b.ada
			for i := 0; cause == "lease" && i < 2; i++ {
				start()
			}
			b.kit.Advance(10 * time.Second)
			b.must(motet.DoWith(first, (*wallet).Do, action{}).Tell(b.ctx))
			if b.kit.Advance(time.Second); cause == "lease" {
				b.kit.Partition(1)
				b.kit.Advance(time.Minute)
			} else {
				b.must(b.system.Close(b.ctx))
				start()
			}
			b.shows("1 50 [] 0")
			b.is("true")(canceled)
		})
	}
}

func TestMessagesFindTheirStepInTheContext(t *testing.T) {
	banking(t, "all", func(b *bank) {
		var topic motet.Topic
		var probe *Probe
		b.host(func(w *wallet, ctx *motet.EntityContext, _ string) error {
			w.Balance++
			_ = probe.Ref().Tell(context.Background(), remark{"unknown method"})
			_ = probe.Ref().Tell(ctx, remark{"entity"})
			_ = probe.Ref().Tell(ctx.Actor(), remark{"actor"})
			_ = probe.Ref().Tell(motet.WithoutCall(ctx), remark{"derived"})
			_ = probe.Ref().TellAs(ctx, nil, remark{"anonymous"})
			_, _ = b.system.Events().Publish(ctx, remark{"event"})
			return topic.Publish(ctx, remark{"topic"})
		})
		probe = NewProbe(b, b.system, "")
		topic, _ = b.system.Topic("remarks")
		b.must(topic.Subscribe(b.ctx, probe.Ref()))
		b.must(motet.SubscribeTo[remark](probe.Ref()))
		b.shows("0 50 [] 0")
		b.kit.StoreAway(true)
		b.must(motet.DoWith(b.ada, (*wallet).Do, action{}).Tell(b.ctx))
		probe.ExpectMessage(remark{"unknown method"})
		probe.ExpectNone(5 * time.Second)
		b.kit.StoreAway(false)
		for text := range strings.FieldsSeq("entity actor derived anonymous event topic") {
			probe.ExpectMessage(remark{text})
		}
	})
}

func TestContextThatOutlivesItsMethodCannotChangeALaterStep(t *testing.T) {
	banking(t, "late", func(b *bank) {
		var kept *motet.EntityContext
		b.host(func(w *wallet, ctx *motet.EntityContext, name string) error {
			if w.Balance++; kept == nil {
				kept = ctx
			} else {
				b.fails(kept.DeleteState(), motet.ErrInvalidState, "")
				b.fails(kept.Post(motet.Do(wallets.Self(kept), (*wallet).Double)), motet.ErrInvalidState, "")
			}
			return nil
		})
		b.must(b.do("keep"))
		b.must(b.do("use"))
		b.shows("2 50 [] 0")
	})
}

func TestEachFormOfMethodCanRunLaterWithoutDeadLetters(t *testing.T) {
	banking(t, "later", func(b *bank) {
		b.host(func(w *wallet, ctx *motet.EntityContext, name string) error {
			self := wallets.Self(ctx)
			if name != "" {
				w.Notes = append(w.Notes, name)
				return nil
			}
			if add := motet.CallWith(self, (*wallet).Add, sum{100}); add.WaitWritable(ctx) == nil {
				_ = add.Tell(ctx)
			}
			_ = ctx.Remind("a", motet.CallWith(self, (*wallet).Add, sum{1}), motet.After(time.Second))
			_ = ctx.Remind("b", motet.Do(self, (*wallet).Double), motet.After(10*time.Second))
			_ = ctx.Remind("c", motet.DoWith(self, (*wallet).Do, action{"noted"}), motet.After(time.Second))
			_ = ctx.Remind("d", motet.Call(self, (*wallet).Show), motet.After(time.Second))
			b.fails(ctx.Actor().Timer(1, time.Second, w.Double), motet.ErrInvalid, "write motet.Do(")
			return ctx.Actor().Timer(1, 20*time.Second, motet.CallWith(self, (*wallet).Add, sum{10}))
		})
		b.shows("0 50 [] 0")
		letters := NewProbe(b, b.system, "")
		b.must(motet.SubscribeTo[motet.DeadLetter](letters.Ref()))
		b.must(b.do(""))
		letters.ExpectNone(time.Minute)
		b.shows("212 50 [noted] 3")
	})
}

func TestStreamOfAMethodReadsButChangesNothing(t *testing.T) {
	failures := map[string]error{"refuse": errNoFunds, "bug": motet.ErrFailed}
	ends := map[string]error{"complete": nil, "leave": motet.ErrCanceled, "change": motet.ErrFailed, "refuse": errNoFunds, "bug": motet.ErrFailed}
	for end, failure := range ends {
		banking(t, end, func(b *bank) {
			b.host(func(w *wallet, _ *motet.EntityContext, name string) error {
				if name == "change" || failures[name] != nil {
					w.Balance = 99
				}
				return failures[name]
			})
			b.must(errorOf(b.add(10).Ask(b.ctx)))
			items := opened(motet.CallStreamWith(b.ctx, b.ada, (*wallet).Count, action{end}, motet.StreamOptions{Window: 1}))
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

// streamer answers each message with a stream of its field, which ends with a refusal.
type streamer struct{ Text string }

var streamers = motet.NewEntity[*streamer]("streamers")

func (s *streamer) Receive(ctx *motet.EntityContext, _ any) error {
	return ctx.Actor().ReplyStream(func(_ context.Context, send func(any) error) error {
		_ = send(remark{s.Text})
		return errNoFunds
	})
}

func TestProducerOfReceiveReadsTheFieldsAndKeepsItsRefusal(t *testing.T) {
	inKit(t, "receive", func(f *fixture) {
		f.restart()
		ref := spawnWith(f, f.system, "streamer", streamers.Props(func() *streamer { return &streamer{"tea"} }))
		f.is("[{tea} REFUSAL: NoFunds]")(take(opened(motet.Stream[remark](f.ctx, ref, remark{}, motet.StreamOptions{})), 2))
	})
}

// former is an earlier release of wallet, whose fields are those of a struct.
type former[Fields any] struct {
	Fields Fields `msgpack:",inline"`
	next   Fields `msgpack:"-"`
}

func (f *former[Fields]) Receive(ctx *motet.EntityContext, message any) error {
	f.Fields = f.next
	return ctx.Actor().Reply(message)
}

// storing returns the props of a class with a name, whose first message stores these fields.
func storing[Fields any](name string, fields Fields) motet.Props {
	return motet.NewEntity[*former[Fields]](name).Props(func() *former[Fields] { return &former[Fields]{next: fields} })
}

func TestStateOfAnotherReleaseIsTakenOverOrLeftAlone(t *testing.T) {
	for problem, props := range map[string]motet.Props{
		"":            storing("wallets", struct{ Cents int }{5}),
		"Balance":     storing("wallets", struct{ Balance string }{"five"}),
		"stored name": storing("pouches", struct{ Balance int }{5}),
	} {
		banking(t, problem, func(b *bank) {
			b.restart()
			b.must(errorOf(motet.Ask[remark](b.ctx, spawnWith(b, b.system, "till", props), remark{})))
			b.restart()
			if b.ada = wallets.At(spawnWith(b, b.system, "till", wallets.Props(nil))); problem == "" {
				b.is("6 <nil>")(b.add(1).Ask(b.ctx))
				return
			}
			for range [2]int{} {
				b.fails(errorOf(b.add(1).Ask(b.ctx)), motet.ErrTypeMismatch, problem)
			}
		})
	}
}
