package motettest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

func node(t testing.TB, ctx context.Context, settings map[string]string) *motet.System {
	t.Helper()
	// Some tests leave asks unanswered on purpose, for which each close would wait.
	values := map[string]string{"log.level": "off", "actor.grace-period": "0s"}
	maps.Copy(values, settings)
	system, err := motet.Start(ctx, motet.Config{Settings: values})
	if err != nil {
		t.Fatal(err)
	}
	return system
}

func spawn(t testing.TB, system *motet.System, name string, receive func(ctx *motet.Context, message any) error) *motet.Ref {
	t.Helper()
	ref, err := system.Spawn(motet.Func(receive), name)
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

func startMember(t testing.TB, ctx context.Context) *motet.System {
	t.Helper()
	return node(t, ctx, map[string]string{
		"system.name": "Kit", "cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551",
	})
}

func spawnWith(t testing.TB, system *motet.System, name string, props motet.Props) *motet.Ref {
	t.Helper()
	ref, err := system.Spawn(props, name)
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

// slow replies after five minutes.
type slow struct{ guest *motet.Ref }

func (s *slow) Receive(ctx *motet.Context, message any) error {
	if order, ok := message.(order); ok {
		s.guest = ctx.Sender()
		return ctx.Timer(1, 5*time.Minute, served{order.Drink})
	}
	return s.guest.Tell(ctx, message)
}

func TestTimePassesAtOnce(t *testing.T) {
	began := time.Now()
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system := node(t, ctx, map[string]string{"remote.enabled": "off"})
		guest := NewProbe(t, system, "guest")
		barkeeper, err := system.Spawn(motet.Props{New: func() motet.Actor { return &slow{} }}, "")
		if err != nil {
			t.Fatal(err)
		}
		guest.Tell(barkeeper, order{"wine"})
		guest.ExpectNone(299 * time.Second)
		guest.ExpectMessage(served{"wine"})
		if kit.Now() != 5*time.Minute {
			t.Errorf("it is %v", kit.Now())
		}
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		deaf := spawn(t, system, "", func(*motet.Context, any) error { return nil })
		if _, err := motet.Ask[served](limited, deaf, order{"nothing"}); !errors.Is(err, motet.ErrTimeout) {
			t.Errorf("%v", err)
		}
		if kit.Now() != 6*time.Minute {
			t.Errorf("it is %v", kit.Now())
		}
		kit.Advance(time.Hour)
		if err := system.Close(ctx); err != nil {
			t.Error(err)
		}
	})
	if took := time.Since(began); took > 10*time.Minute {
		t.Errorf("it took %v", took)
	}
}

func TestHandlersThatWaitForEachOther(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system := node(t, ctx, map[string]string{"remote.enabled": "off"})
		// Each actor asks the previous one, so that all wait at once. They end in the opposite order.
		next := spawn(t, system, "", func(ctx *motet.Context, message any) error { return ctx.Reply(served{""}) })
		for range 20 {
			before := next
			next = spawn(t, system, "", func(ctx *motet.Context, message any) error {
				answer, err := motet.Ask[served](ctx, before, message)
				if err != nil {
					return err
				}
				return ctx.Reply(served{answer.Drink + "."})
			})
		}
		answer, err := motet.Ask[served](ctx, next, order{"tea"})
		if err != nil || answer.Drink != strings.Repeat(".", 20) {
			t.Errorf("%v %v", answer, err)
		}
	})
}

func TestASeedIsAnOrder(t *testing.T) {
	run := func(seed uint64) (told string) {
		Run(t, seed, func(ctx context.Context, kit *Kit) {
			system := node(t, ctx, map[string]string{"remote.enabled": "off"})
			guest := NewProbe(t, system, "")
			for i := range 5 {
				guest.Tell(spawn(t, system, "", func(ctx *motet.Context, message any) error {
					return ctx.Reply(served{message.(order).Drink})
				}), order{fmt.Sprint(i)})
			}
			for range 5 {
				told += Expect[served](guest).Drink
			}
		})
		return told
	}
	orders := map[string]bool{}
	for seed := range uint64(20) {
		told := run(seed)
		if again := run(seed); again != told {
			t.Errorf("seed %d gave %s, then %s", seed, told, again)
		}
		orders[told] = true
	}
	if len(orders) < 10 {
		t.Errorf("only these orders: %v", orders)
	}
}

func TestWholeNodesUnderFaults(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		Run(t, seed, func(ctx context.Context, kit *Kit) {
			settings := map[string]string{"system.name": "Kit", "cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551"}
			nodes := []*motet.System{node(t, ctx, settings), node(t, ctx, settings), node(t, ctx, settings)}
			kit.Drop(1, 3, 0.2)
			kit.Delay(1, 2, 50*time.Millisecond)
			up := 0
			for _, each := range nodes {
				if err := each.Cluster().OnUp(func() { up++ }); err != nil {
					t.Fatal(err)
				}
				if err := each.Cluster().WaitUp(ctx); err != nil {
					t.Fatal(err)
				}
			}
			if !kit.Await(func() bool { return up == 3 }, time.Minute) {
				t.Errorf("%d were told that they are Up", up)
			}
			watcher := NewProbe(t, nodes[0], "")
			there, err := nodes[0].Ref(NewProbe(t, nodes[2], "there").Ref().String())
			if err != nil {
				t.Fatal(err)
			}
			watcher.Watch(there)
			removed := false
			if err := nodes[2].Cluster().OnRemoved(func() { removed = true }); err != nil {
				t.Fatal(err)
			}
			kit.Partition(3)
			kit.Advance(40 * time.Second)
			watcher.ExpectTerminated(there)
			members, err := nodes[0].Cluster().Members()
			if err != nil || len(members) != 2 {
				t.Errorf("%v %v", members, err)
			}
			if !kit.Await(func() bool { return removed }, time.Minute) {
				t.Error("the removed node was not notified")
			}
			kit.HealAll()
			kit.Crash(2)
			if !kit.Await(func() bool { members, _ := nodes[0].Cluster().Members(); return len(members) == 1 }, time.Minute) {
				t.Error("the killed node is still a member")
			}
			if _, err := nodes[1].Spawn(motet.Props{New: func() motet.Actor { return &slow{} }}, ""); !errors.Is(err, motet.ErrClosed) {
				t.Errorf("%v", err)
			}
		})
	}
}

func TestWrongNodes(t *testing.T) {
	kit := &Kit{noted{t}, nil}
	Run(t, 1, func(_ context.Context, running *Kit) {
		kit.world = running.world
		for _, wrong := range []struct {
			call  func()
			story string
		}{
			{func() { kit.Crash(7) }, "no node 7 runs"},
			{func() { kit.Block(1, 256) }, "there are no nodes 1 and 256"},
			{func() { kit.Heal(0, 2) }, "there are no nodes 0 and 2"},
			{func() { kit.Partition(1, 999) }, "there are no nodes [1 999]"},
			{func() { kit.Drop(1, 2, 1.5) }, "or no share 1.5"},
			{func() { kit.Delay(1, 2, -time.Second) }, "or no time -1s"},
		} {
			if told := story(wrong.call); !strings.Contains(told, wrong.story) {
				t.Errorf("%q is not in %q", wrong.story, told)
			}
		}
	})
}

func TestAllComesToAnEnd(t *testing.T) {
	goroutines := runtime.NumGoroutine()
	for range 10 {
		Run(t, 1, func(ctx context.Context, kit *Kit) {
			local := map[string]string{"remote.enabled": "off"}
			left, closed := node(t, ctx, local), node(t, ctx, local)
			deaf := spawn(t, left, "", func(*motet.Context, any) error { return nil })
			asks := spawn(t, left, "", func(ctx *motet.Context, _ any) error {
				_, err := motet.Ask[served](ctx, deaf, order{"nothing"}) // still waits when the kit ends
				return err
			})
			if err := asks.Tell(ctx, order{"tea"}); err != nil {
				t.Error(err)
			}
			told := ""
			for _, phase := range []string{"actor-system-terminate", "service-stop"} {
				if _, err := closed.AddShutdownTask(phase, "tell", func(context.Context) error {
					told += phase + " "
					return nil
				}); err != nil {
					t.Error(err)
				}
			}
			// Closed by a handler, which does not wait for the end.
			closes := spawn(t, closed, "", func(ctx *motet.Context, _ any) error { return ctx.System().Close(ctx) })
			if err := closes.Tell(ctx, order{"tea"}); err != nil {
				t.Error(err)
			}
			kit.Advance(time.Second)
			select {
			case <-closed.Done():
			default:
				t.Error("the system is still there")
			}
			if told != "service-stop actor-system-terminate " {
				t.Errorf("tasks ran: %s", told)
			}
		})
	}
	for deadline := time.Now().Add(Patience); runtime.NumGoroutine() > goroutines; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines, before there were %d", runtime.NumGoroutine(), goroutines)
		}
	}
}

func TestWaitUpReportsARefusalAfterTheEnd(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		first := node(t, ctx, map[string]string{"cluster.compatibility.value.schema": "1"})
		if err := first.Cluster().Join(first.Address()); err != nil {
			t.Fatal(err)
		}
		other := node(t, ctx, map[string]string{"cluster.compatibility.value.schema": "2", "cluster.seed-nodes": first.Address()})
		if err := other.WaitClosed(); !errors.Is(err, motet.ErrIncompatible) {
			t.Fatal(err)
		}
		if err := other.Cluster().WaitUp(ctx); !errors.Is(err, motet.ErrJoinRefused) || !strings.Contains(err.Error(), "schema") {
			t.Error(err)
		}
	})
}

func TestKitEndsAlthoughAHandlerIsStuck(t *testing.T) {
	for _, closes := range []bool{false, true} {
		Run(t, 1, func(ctx context.Context, kit *Kit) {
			system, begun := node(t, ctx, nil), false
			stuck := spawnWith(t, system, "stuck", motet.Func(func(*motet.Context, any) error {
				begun = true
				kit.Advance(1000 * time.Hour)
				return nil
			}))
			if err := stuck.Tell(ctx, order{}); err != nil || !kit.Await(func() bool { return begun }, time.Second) {
				t.Fatalf("the handler has not begun: %v", err)
			}
			if !closes {
				return
			}
			if err := system.Close(ctx); !errors.Is(err, motet.ErrTimeout) {
				t.Errorf("the close returns %v", err)
			}
			if !kit.Await(func() bool { return isDone(system) }, time.Minute) {
				t.Error("the system is not done")
			}
		})
	}
}

func isDone(system *motet.System) bool {
	select {
	case <-system.Done():
		return true
	default:
		return false
	}
}
