package motet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"motet.dev/motet/routing"
)

type job struct {
	Name string `msgpack:"name"`
}

type done struct {
	Name     string `msgpack:"name"`
	Instance int64  `msgpack:"instance"`
}

func init() {
	Register[job]("test.Job")
	Register[done]("test.Done")
}

// workers makes actors that reply with their own number, and fail on request.
type workers struct{ made, stopped atomic.Int64 }

func (w *workers) props() Props { return Props{New: w.new} }
func (w *workers) new() Actor   { return &worker{w, w.made.Add(1)} }

type worker struct {
	all      *workers
	instance int64
}

func (w *worker) Receive(ctx *Context, message any) error {
	if message == (job{"fail"}) {
		return errors.New("as told")
	}
	return ctx.Reply(done{message.(job).Name, w.instance})
}

func (w *worker) PostStop(*Context) error {
	w.all.stopped.Add(1)
	return nil
}

func spawnRouter(t *testing.T, system *System, props Props, name string) *Ref {
	t.Helper()
	router, err := system.Spawn(props, name)
	if err != nil {
		t.Fatal(err)
	}
	return router
}

// askEach asks for one job after another and returns the instances that handled them.
func askEach(t *testing.T, router *Ref, jobs int) []int64 {
	t.Helper()
	var instances []int64
	for i := range jobs {
		reply, err := Ask[done](within(t), router, job{fmt.Sprint("job ", i)})
		if err != nil {
			t.Fatal(err)
		}
		instances = append(instances, reply.Instance)
	}
	return instances
}

func wantInstances(t *testing.T, instances []int64, want ...int64) {
	t.Helper()
	if got := slices.Compact(slices.Sorted(slices.Values(instances))); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("instances %v, wanted %v", got, want)
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%s: not in %v", what, patience)
		}
	}
}

func wantRoutees(t *testing.T, router *Ref, count int) {
	t.Helper()
	eventually(t, fmt.Sprint(count, " routees"), func() bool {
		reply, err := Ask[Routees](within(t), router, GetRoutees{})
		succeed(t, err)
		return len(reply.Routees) == count
	})
}

func cells(system *System) int {
	system.mutex.Lock()
	defer system.mutex.Unlock()
	return len(system.cells)
}

func TestEachRouteeOfAPoolByCodeHasAnInstanceOfItsOwn(t *testing.T) {
	system, all := local(t), new(workers)
	pool := spawnRouter(t, system, Pool(all.props(), routing.RoundRobin{}, routing.Instances(3)), "pool")
	first := askEach(t, pool, 3)
	wantInstances(t, first, 1, 2, 3)
	_, err := Ask[done](within(t), pool, job{"fail"})
	wantCode(t, err, ErrFailed)
	wantInstances(t, askEach(t, pool, 6), first[1], first[2], 4)
	succeed(t, pool.Stop())
	eventually(t, "nothing is kept of the pool", func() bool { return cells(system) == 0 })
	if all.stopped.Load() != 4 || all.made.Load() != 4 { // one has failed earlier
		t.Fatal(all.stopped.Load(), all.made.Load())
	}
}

func TestRoutersByConfiguration(t *testing.T) {
	system, all := start(t, map[string]string{
		"remote.enabled":                              "off",
		`actor.deployment."/pool"."router"`:           "round-robin-pool",
		`actor.deployment."/pool"."router.instances"`: "3",
		`actor.deployment."/group"."router"`:          "round-robin-group",
		`actor.deployment."/group"."router.paths"`:    "/user/member",
	}), new(workers)
	wantInstances(t, askEach(t, spawnRouter(t, system, all.props(), "pool"), 6), 1, 2, 3)
	spawnRouter(t, system, all.props(), "member")
	group := spawnRouter(t, system, all.props(), "group")
	wantInstances(t, askEach(t, group, 3), 4)
	if err := group.Stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "nothing is kept of the group", func() bool { return cells(system) == 5 }) // 3, the pool, the member
}

func TestARouterThatIsRefusedLeavesNothing(t *testing.T) {
	system, all := local(t), new(workers)
	spawnRouter(t, system, all.props(), "taken")
	_, err := system.Spawn(Pool(all.props(), routing.RoundRobin{}, routing.Instances(3)), "taken")
	wantCode(t, err, ErrAlreadyExists)
	for _, wrong := range []Props{
		Pool(all.props(), routing.ConsistentHashing{VirtualNodesFactor: -1}, routing.Instances(1)),
		Group(routing.RoundRobin{}),
		Pool(Pool(all.props(), routing.Random{}, routing.Instances(3)), routing.Random{}, routing.Instances(2)),
	} {
		_, err = system.Spawn(wrong, "")
		wantCode(t, err, ErrBadValue)
	}
	eventually(t, "nothing is kept of what was refused", func() bool { return cells(system) == 1 })
}

func TestAChildEnvelopeReachesANewChild(t *testing.T) {
	parent := mustSpawn(t, local(t), "", func(ctx *Context, message any) error {
		_, err := ctx.Spawn(Func(func(ctx *Context, _ any) error {
			return ctx.Reply(text{Value: ctx.Self().Name()})
		}), message.(text).Value)
		return err
	})
	if err := parent.Tell(within(t), text{Value: "cart"}); err != nil {
		t.Fatal(err)
	}
	reply, err := Ask[text](within(t), parent, ChildEnvelope{Key: 7, Path: "cart", Message: text{}})
	if err != nil || reply.Value != "cart" {
		t.Fatal(reply, err)
	}
}

// How each logic chooses a routee is tested with the engine, in tests/unit/features/router.
func TestTheEngineAcceptsEveryLogicAndAResizer(t *testing.T) {
	system, all := local(t), new(workers)
	spawnRouter(t, system, all.props(), "member")
	for _, logic := range []routing.Logic{
		routing.Random{},
		routing.SmallestMailbox{},
		routing.Broadcasting{},
		routing.ScatterGather{Within: patience},
		routing.TailChopping{Within: patience, Interval: time.Millisecond},
		routing.ConsistentHashing{HashKey: "name", VirtualNodesFactor: 50},
		routing.Affinity{HashKey: "name"},
	} {
		askEach(t, spawnRouter(t, system, Pool(all.props(), logic, routing.Instances(2)), ""), 1)
		askEach(t, spawnRouter(t, system, Group(logic, "/user/member"), ""), 1)
	}
	size := routing.Pressure{LowerBound: 2, UpperBound: 2}
	wantRoutees(t, spawnRouter(t, system, Pool(all.props(), routing.Balancing{}, size), ""), 2)
}

func TestARouterUnderstandsItsMessages(t *testing.T) {
	system, ctx := local(t), within(t)
	pool := spawnRouter(t, system, Pool(new(workers).props(), routing.ConsistentHashing{}, routing.Instances(3)), "")
	for _, key := range []any{"a", []byte("a"), 7} {
		if reply, err := Ask[done](ctx, pool, ConsistentHashableEnvelope{key, job{"x"}}); err != nil || reply.Name != "x" {
			t.Fatal(reply, err)
		}
	}
	guest, received := probe(t, system)
	succeed(t, pool.Tell(ctx, AdjustPoolSize{-2}), pool.Tell(ctx, AddRoutee{guest}))
	wantRoutees(t, pool, 2)
	tell(t, ctx, pool, Broadcast{job{"all"}})
	expect[job](t, received)
	tell(t, ctx, pool, RemoveRoutee{guest})
	wantRoutees(t, pool, 1)
	wantCode(t, pool.Tell(ctx, Broadcast{nil}), ErrInvalid)
	tell(t, ctx, pool, Broadcast{PoisonPill{}})
	eventually(t, "the end of the routees and the pool", func() bool { return cells(system) == 1 })
}

func ExamplePool() {
	system, err := Start(context.Background(), Config{Settings: map[string]string{"remote.enabled": "off", "log.level": "off"}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer system.Close(context.Background())
	work := Func(func(ctx *Context, message any) error { return ctx.Reply(text{"done: " + message.(text).Value}) })
	pool, err := system.Spawn(Pool(work, routing.RoundRobin{}, routing.Instances(5)), "workers")
	if err != nil {
		fmt.Println(err)
		return
	}
	reply, err := Ask[text](context.Background(), pool, text{"tea"})
	fmt.Println(reply.Value, err)
	routees, err := Ask[Routees](context.Background(), pool, GetRoutees{})
	fmt.Println(len(routees.Routees), "routees", err)
	// Output:
	// done: tea <nil>
	// 5 routees <nil>
}

func TestAPoolOnAnotherNodeHasInstancesOfARegisteredType(t *testing.T) {
	here, there, all := start(t, nil), start(t, nil), new(workers)
	succeed(t, there.RegisterActor("test.Worker", func(Arguments) (Actor, error) { return all.new(), nil }))
	props := Pool(Props{Type: "test.Worker"}, routing.RoundRobin{}, routing.Instances(2)).AcrossNodes(there.Address())
	wantInstances(t, askEach(t, spawnRouter(t, here, props, ""), 2), 1, 2)
}

func TestARouterAcrossTheClusterKeepsItsOptionsIfItsSettingsAreReplaced(t *testing.T) {
	system := node(t, "front", nil)
	spawnRouter(t, system, new(workers).props(), "till")
	tills := Group(routing.Adaptive{}, "/user/till").AcrossCluster(ClusterRouterOptions{})
	tills.Settings = map[string]string{"router.metrics": "gpu"}
	wantRoutees(t, spawnRouter(t, system, tills, "tills"), 1)
}
