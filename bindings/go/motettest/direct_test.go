package motettest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"motet.dev/motet"
)

var alone = map[string]string{"remote.enabled": "off"}

func TestSeedChoosesAmongDirectMessages(t *testing.T) {
	run := func(seed uint64) (story string) {
		Run(t, seed, func(ctx context.Context, kit *Kit) {
			system := node(t, ctx, alone)
			var actors []*motet.Ref
			for _, name := range []string{"a", "b", "c"} {
				actors = append(actors, spawn(t, system, name, func(ctx *motet.Context, _ any) error {
					story += ctx.Self().Name()
					return nil
				}))
			}
			for round := 0; round < 2; round++ { // After the first, Go has the turns.
				story = ""
				for i := 0; i < 9; i++ {
					if err := actors[i%3].Tell(ctx, order{}); err != nil {
						t.Fatal(err)
					}
				}
				kit.Advance(time.Second)
			}
		})
		return story
	}
	stories := map[string]bool{}
	for seed := uint64(1); seed <= 5; seed++ {
		story := run(seed)
		if again := run(seed); again != story || len(story) != 9 {
			t.Errorf("seed %d: %q, then %q", seed, story, again)
		}
		stories[story] = true
	}
	if len(stories) < 3 {
		t.Errorf("5 seeds have only these orders: %v", stories)
	}
}

func TestDirectMessageRestartsReceiveTimeout(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system := node(t, ctx, alone)
		probe := NewProbe(t, system, "")
		actor := spawn(t, system, "", func(ctx *motet.Context, message any) error {
			switch message {
			case order{"begin"}:
				return ctx.SetReceiveTimeout(10 * time.Second)
			case motet.ReceiveTimeout{Timeout: 10 * time.Second}:
				return probe.Ref().Tell(ctx, served{fmt.Sprint(kit.Now())})
			}
			return nil
		})
		probe.Tell(actor, order{"begin"})
		for i := 0; i < 3; i++ {
			kit.Advance(7 * time.Second)
			probe.Tell(actor, order{})
		}
		probe.ExpectMessage(served{"31s"})
	})
}

func TestDirectMessageCancelsADueTimer(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system := node(t, ctx, alone)
		probe := NewProbe(t, system, "")
		actor := spawn(t, system, "", func(ctx *motet.Context, message any) error {
			if message == (order{"begin"}) {
				err := ctx.Timer(1, time.Second, 0, served{"tick"})
				kit.Advance(2 * time.Second)
				return err
			}
			ctx.CancelTimer(1)
			return probe.Ref().Tell(ctx, message)
		})
		probe.Tell(actor, order{"begin"})
		probe.Tell(actor, order{"cancel"})
		probe.ExpectMessage(order{"cancel"})
		probe.ExpectNone(time.Minute)
	})
}

func TestCrashEndsDirectMessages(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system, handled := node(t, ctx, alone), 0
		actor := spawn(t, system, "", func(ctx *motet.Context, message any) error {
			handled++
			return ctx.Self().Tell(ctx, message)
		})
		if err := actor.Tell(ctx, order{}); err != nil {
			t.Fatal(err)
		}
		kit.Await(func() bool { return handled == 10 }, time.Second)
		kit.Crash(1)
		kit.Advance(time.Second)
		if handled != 10 {
			t.Errorf("%d messages were handled, wanted 10", handled)
		}
	})
}

type deposit struct{ Key, Number int }

func init() { motet.Register[deposit]("test.Deposit") }

func TestDirectMessagesMoveWithTheirPartition(t *testing.T) {
	const count = 200
	for seed := uint64(1); seed <= 4; seed++ {
		Run(t, seed, func(ctx context.Context, kit *Kit) {
			first, second := startMember(t, ctx), startMember(t, ctx)
			handled, moved, running := 0, 0, 0
			account := motet.Func(func(ctx *motet.Context, message any) error {
				if running++; message.(deposit).Number != handled || running != 1 {
					t.Errorf("%+v came in place of %d, to one of %d handlers", message, handled, running)
				}
				kit.Advance(50 * time.Millisecond)
				if handled, running = handled+1, running-1; ctx.System() == second {
					moved++
				}
				return ctx.Reply(message)
			})
			spawnAccounts := func(member *motet.System, weight int) *motet.Ref {
				options := motet.PartitionOptions{Key: "key", Weight: &weight, Entities: seed%2 == 0}
				return spawnWith(t, member, "accounts", motet.Partitions(account, 1, options))
			}
			here, there := spawnAccounts(first, 100), spawnAccounts(second, 0)
			kit.Advance(time.Minute)
			for i := 0; i < count; i++ {
				if err := here.Tell(ctx, deposit{7, i}); err != nil {
					t.Fatal(err)
				}
				if kit.Advance(25 * time.Millisecond); i == count/10 {
					if _, err := motet.Ask[any](ctx, there, motet.SetPartitionShare{Weight: 1, Preferred: "0"}); err != nil {
						t.Fatal(err)
					}
				}
			}
			limited, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			if _, err := motet.Ask[deposit](limited, here, deposit{7, count}); err != nil || moved == 0 || moved > count*9/10 {
				t.Errorf("%d of %d were handled by the second member: %v", moved, handled, err)
			}
		})
	}
}

func TestDirectMessagesWaitForTheQuorumLease(t *testing.T) {
	const count = 100
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		var members []*motet.System
		for i := 0; i < 3; i++ {
			members = append(members, node(t, ctx, map[string]string{
				"system.name": "Kit", "cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551", "cluster.downing.stable-after": "10m",
			}))
		}
		kit.Advance(time.Minute)
		lease, err := members[0].Cluster().QuorumLease()
		if err != nil {
			t.Fatal(err)
		}
		handled := 0
		one := spawnWith(t, members[0], "one", motet.Singleton(motet.Func(func(_ *motet.Context, message any) error {
			if !lease.Held() || message.(deposit).Number != handled {
				t.Errorf("%+v came in place of %d, and the lease is held: %v", message, handled, lease.Held())
			}
			handled++
			kit.Advance(time.Second)
			return nil
		}), motet.SingletonOptions{}))
		kit.Advance(time.Minute)
		for i := 0; i < count; i++ {
			if err := one.Tell(ctx, deposit{Number: i}); err != nil {
				t.Fatal(err)
			}
		}
		kit.Partition(1)
		if kit.Advance(time.Minute); lease.Held() || handled == 0 {
			t.Fatalf("%d were handled, and the lease is held: %v", handled, lease.Held())
		}
		if kit.HealAll(); !kit.Await(func() bool { return handled == count }, 5*time.Minute) {
			t.Errorf("%d of %d were handled", handled, count)
		}
	})
}
