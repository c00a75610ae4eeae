package motettest

import (
	"context"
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
			for range 2 { // After the first, Go has the turns.
				story = ""
				for i := range 9 {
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

type deposit struct{ Key, Number int }

func init() { motet.Register[deposit]("test.Deposit") }

func TestDirectMessagesWaitForTheQuorumLease(t *testing.T) {
	const count = 100
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		var members []*motet.System
		for range 3 {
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
		for i := range count {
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
