package motettest

import (
	"context"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/simulation"
)

// Kit runs whole systems in simulated time. Run creates it.
type Kit struct {
	t     testing.TB
	world *simulation.World
}

// Run runs a test in a kit. Every system that is started there with ctx, or a context derived from it, is a node of
// the kit:
//
//	motettest.Run(t, 42, func(ctx context.Context, kit *motettest.Kit) {
//		system, err := motet.Start(ctx, motet.Config{})
//		...
//	})
//
// The nodes have no threads. Handlers, tasks and the test function run one at a time, in an order that the seed
// determines. The next one runs when the present one ends, or waits in a function of this module: an expectation of
// a Probe, a reply, the end of a system, Advance or Await. When all of them wait, time passes at once to the next
// timer.
//
// Do not wait in another way, such as for a channel, a mutex or time.Sleep, because then nothing else runs.
// Goroutines of the program must not use objects of the kit.
//
// If a context has a deadline in real time, the time that is left when a wait begins counts as simulated time.
//
// The nodes reach each other over a simulated network. They have the addresses 10.0.0.1, 10.0.0.2, ... in the order
// of their start. A new node gets the number of one that has ended. Systems that the test has not closed end as
// with Crash.
func Run(t testing.TB, seed uint64, story func(ctx context.Context, kit *Kit)) {
	t.Helper()
	kit := &Kit{t, simulation.New(seed)}
	defer func() {
		if t.Failed() {
			t.Logf("the seed was %d", seed)
		}
		kit.world.Close()
	}()
	story(kit.world.With(context.Background()), kit)
}

// StartAt sets the date, before the first system starts. The default is 2023-11-14 22:13:20 UTC.
func (k *Kit) StartAt(date time.Time) {
	k.t.Helper()
	failOn(k.t, raw.Testkit_start_at(k.world.Kit(), int64(date.Sub(time.Unix(0, 0))))) // Sub saturates, unlike UnixNano
}

// StoreIn keeps the store in a new SQLite file, which the test can query. Call it before the first system starts.
func (k *Kit) StoreIn(file string) {
	k.t.Helper()
	failOn(k.t, raw.Testkit_store_in(k.world.Kit(), file))
}

// SkipIdle with false makes the kit also simulate the heartbeats of a long idle time, instead of jumping over it.
func (k *Kit) SkipIdle(skips bool) { raw.Testkit_skip_idle(k.world.Kit(), flagOf(skips)) }

func flagOf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// Now returns the time that has passed.
func (k *Kit) Now() time.Duration { return k.world.Now() }

// Advance passes time, and runs everything that happens meanwhile.
func (k *Kit) Advance(duration time.Duration) {
	k.world.Wait(func() bool { return false }, duration)
}

// Await runs the nodes until a condition is true, for at most this time. It returns whether the condition is true.
func (k *Kit) Await(condition func() bool, within time.Duration) bool {
	k.world.Wait(condition, within)
	return condition()
}

// Crash ends a system as if its process was killed. Other nodes receive nothing more from it.
func (k *Kit) Crash(node int) {
	k.t.Helper()
	k.check(raw.Testkit_crash(k.world.Kit(), node), "no node %d runs", node)
}

// Block blocks the network between two nodes. Data that they send waits until Heal.
func (k *Kit) Block(node, other int) {
	k.t.Helper()
	k.check(raw.Testkit_block(k.world.Kit(), node, other), "there are no nodes %d and %d; use 1 to 255", node, other)
}

// Partition creates a network partition: it blocks the network between these nodes and all others.
func (k *Kit) Partition(nodes ...int) {
	k.t.Helper()
	k.check(raw.Testkit_partition(k.world.Kit(), nodeNumbers(nodes)), "there are no nodes %v; use 1 to 255", nodes)
}

func nodeNumbers(nodes []int) []int32 {
	numbers := make([]int32, len(nodes))
	for i, node := range nodes {
		numbers[i] = int32(node)
	}
	return numbers
}

// Drop drops a share (0 to 1) of the data between two nodes. As with TCP, it is sent again later.
func (k *Kit) Drop(node, other int, share float64) {
	k.t.Helper()
	k.check(raw.Testkit_drop(k.world.Kit(), node, other, share),
		"there are no nodes %d and %d, or no share %v; use nodes from 1 to 255, and a share from 0 to 1", node, other, share)
}

// Delay delays all data between two nodes by a random time of up to this one.
func (k *Kit) Delay(node, other int, most time.Duration) {
	k.t.Helper()
	k.check(raw.Testkit_delay(k.world.Kit(), node, other, int64(most)),
		"there are no nodes %d and %d, or no time %v; use nodes from 1 to 255, and a time of 0 or more", node, other, most)
}

// Heal repairs the network between two nodes.
func (k *Kit) Heal(node, other int) {
	k.t.Helper()
	k.check(raw.Testkit_heal(k.world.Kit(), node, other), "there are no nodes %d and %d; use 1 to 255", node, other)
}

// HealAll repairs the network between all nodes.
func (k *Kit) HealAll() { raw.Testkit_heal_all(k.world.Kit()) }

// StoreFaults makes a share (0 to 1) of the requests to the store go wrong. All nodes of a kit have one store in memory,
// which outlives their crashes. The seed chooses each fault: a request is slow, fails, is stored but loses its answer, or
// is stored after its retry.
func (k *Kit) StoreFaults(share float64) {
	k.t.Helper()
	k.check(raw.Testkit_store_faults(k.world.Kit(), share), "there is no share %v; use 0 to 1", share)
}

// StoreAway makes each request to the store fail, until it is called with false.
func (k *Kit) StoreAway(away bool) {
	raw.Testkit_store_away(k.world.Kit(), flagOf(away))
}

// TableBlock cuts one node off from the table of members, until it is called with false. Nodes with any value of
// cluster.url share one table in memory. The faults of the store apply to it too, but those of the network do not.
func (k *Kit) TableBlock(node int, blocked bool) {
	k.t.Helper()
	k.check(raw.Testkit_table_block(k.world.Kit(), node, flagOf(blocked)), "there is no node %d; use 1 to 255", node)
}

// TableFailover replaces the table of members by a standby that lacks the changes of the last time.
func (k *Kit) TableFailover(lost time.Duration) {
	k.t.Helper()
	k.check(raw.Testkit_table_failover(k.world.Kit(), int64(lost)), "a failover cannot lose %v; use 0 to a minute", lost)
}

func (k *Kit) check(code int, format string, args ...any) {
	k.t.Helper()
	if code != int(motet.CodeOK) {
		k.t.Fatalf(format, args...)
	}
}
