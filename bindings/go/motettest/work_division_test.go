package motettest

import (
	"context"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

type locate struct {
	Key int `msgpack:"key"`
}

type location struct {
	Address string `msgpack:"address"`
}

func init() {
	motet.Register[locate]("test.Locate")
	motet.Register[location]("test.Location")
}

func startMember(t testing.TB, ctx context.Context) *motet.System {
	t.Helper()
	return node(t, ctx, map[string]string{
		"system.name": "Kit", "cluster.seed-nodes": "motet.tcp://Kit@10.0.0.1:2551", "cluster.load.interval": "1s",
	})
}

func locator(ctx *motet.Context, _ any) error { return ctx.Reply(location{ctx.System().Address()}) }

func spawnWith(t testing.TB, system *motet.System, name string, props motet.Props) *motet.Ref {
	t.Helper()
	ref, err := system.Spawn(props, name)
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

// handledBy sends 100 requests with different keys. It returns how many of them the member has handled.
func handledBy(member *motet.System, sender *Probe, target *motet.Ref) (handled int) {
	for key := range 100 {
		sender.Tell(target, locate{key})
		if Expect[location](sender).Address == member.Address() {
			handled++
		}
	}
	return handled
}

func TestPartitionsFollowANewShare(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		spawnLocators := func(member *motet.System, weight int) *motet.Ref {
			props := motet.Partitions(motet.Func(locator), 4, motet.PartitionOptions{Key: "key", Weight: &weight})
			return spawnWith(t, member, "locators", props)
		}
		first, second := startMember(t, ctx), startMember(t, ctx)
		spawnLocators(first, 100)
		there, sender := spawnLocators(second, 0), NewProbe(t, second, "")
		kit.Advance(time.Minute)
		if handled := handledBy(second, sender, there); handled != 0 {
			t.Errorf("the member with the weight 0 has handled %d of 100", handled)
		}
		share, err := motet.Ask[motet.PartitionShare](ctx, there, motet.SetPartitionShare{Weight: 7, Preferred: "0-3"})
		if err != nil || share != (motet.PartitionShare{Weight: 7, Preferred: "0-3"}) {
			t.Fatalf("%+v, %v", share, err)
		}
		kit.Advance(time.Minute)
		if handled := handledBy(second, sender, there); handled != 100 {
			t.Errorf("the member that prefers all partitions has handled %d of 100", handled)
		}
	})
}

func TestAdaptiveRouterSendsLessToABusyMember(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		startWorker := func(gpu int64) *motet.System {
			member := startMember(t, ctx)
			spawn(t, member, "locator", locator)
			load, err := member.Ref("/system/load")
			if err == nil {
				err = load.Tell(ctx, motet.SetLoad{Metric: "gpu", Value: gpu})
			}
			if err != nil {
				t.Fatal(err)
			}
			return member
		}
		idle, busy := startWorker(0), startWorker(80)
		props := motet.Group(routing.Adaptive{Metrics: "gpu"}, "/user/locator").AcrossCluster(motet.ClusterRouterOptions{})
		router := spawnWith(t, idle, "", props)
		kit.Advance(time.Minute)
		// The weights are 1 and 1/9.
		if handled := handledBy(busy, NewProbe(t, idle, ""), router); handled < 9 || handled > 11 {
			t.Errorf("the busy member has handled %d of 100", handled)
		}
	})
}
