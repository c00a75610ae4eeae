package motet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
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
	Handled  int64  `msgpack:"handled"`
	Instance int64  `msgpack:"instance"`
}

func init() {
	Register[job]("test.Job")
	Register[done]("test.Done")
}

// workers makes actors that reply with their own name. They fail, stop and wait on request.
type workers struct {
	made    atomic.Int64
	waiting atomic.Int64
	latch   chan struct{}

	mutex   sync.Mutex
	stopped map[int64]int
}

func newWorkers() *workers { return &workers{latch: make(chan struct{}), stopped: map[int64]int{}} }

func (w *workers) props() Props { return Props{New: w.new} }
func (w *workers) new() Actor   { return &worker{all: w, instance: w.made.Add(1)} }
func (w *workers) stops() map[int64]int {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	stopped := map[int64]int{}
	maps.Copy(stopped, w.stopped)
	return stopped
}

type worker struct {
	all      *workers
	instance int64
	handled  int64
}

func (w *worker) Receive(ctx *Context, message any) error {
	w.handled++
	name := message.(job).Name
	switch name {
	case "fail":
		return errors.New("as told")
	case "stop":
		if err := ctx.Stop(); err != nil {
			return err
		}
	case "wait":
		w.all.waiting.Add(1)
		<-w.all.latch
	}
	if ctx.Sender() == nil {
		return nil
	}
	return ctx.Reply(done{name, w.handled, w.instance})
}

func (w *worker) PostStop(*Context) error {
	w.all.mutex.Lock()
	defer w.all.mutex.Unlock()
	w.all.stopped[w.instance]++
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

func different(instances []int64) map[int64]bool {
	seen := map[int64]bool{}
	for _, instance := range instances {
		seen[instance] = true
	}
	return seen
}

func wantInstances(t *testing.T, instances []int64, want ...int64) {
	t.Helper()
	if got := different(instances); fmt.Sprint(got) != fmt.Sprint(different(want)) {
		t.Fatalf("instances %v, wanted %v", got, want)
	}
}

func askToFail(t *testing.T, router *Ref) {
	t.Helper()
	_, err := Ask[done](within(t), router, job{"fail"})
	wantCode(t, err, ErrFailed)
}

func routeesOf(t *testing.T, router *Ref) []*Ref {
	t.Helper()
	routees, err := Ask[Routees](within(t), router, GetRoutees{})
	if err != nil {
		t.Fatal(err)
	}
	return routees.Routees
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
	eventually(t, fmt.Sprint(count, " routees"), func() bool { return len(routeesOf(t, router)) == count })
}

func cells(system *System) int {
	system.mutex.Lock()
	defer system.mutex.Unlock()
	return len(system.cells)
}

func TestEachRouteeOfAPoolByCodeHasAnInstanceOfItsOwn(t *testing.T) {
	system, all := local(t), newWorkers()
	pool := spawnRouter(t, system, Pool(all.props(), routing.RoundRobin{}, routing.Instances(3)), "pool")
	first := askEach(t, pool, 3)
	wantInstances(t, first, 1, 2, 3)
	if second := askEach(t, pool, 3); fmt.Sprint(first) != fmt.Sprint(second) {
		t.Fatalf("%v, then %v", first, second)
	}
	askToFail(t, pool)
	wantInstances(t, askEach(t, pool, 6), first[1], first[2], 4)
	if _, err := Ask[done](within(t), pool, job{"stop"}); err != nil {
		t.Fatal(err)
	}
	wantRoutees(t, pool, 2)
	if left := different(askEach(t, pool, 4)); len(left) != 2 {
		t.Fatal(left)
	}
	if err := pool.Stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "nothing is kept of the pool", func() bool { return cells(system) == 0 })
	if stopped := all.stops(); len(stopped) != 4 || all.made.Load() != 4 { // one has failed earlier
		t.Fatal(stopped)
	}
}

func TestWhatARouteeEscalatesRestartsThePool(t *testing.T) {
	system, all := local(t), newWorkers()
	props := all.props().Supervised(SupervisionOptions{Directive: DirectiveEscalate})
	pool := spawnRouter(t, system, Pool(props, routing.RoundRobin{}, routing.Instances(3)), "")
	askEach(t, pool, 3)
	tell(t, within(t), pool, job{"fail"})
	eventually(t, "three new ones", func() bool { return all.made.Load() == 6 })
	wantRoutees(t, pool, 3) // now all have started before the pool sends to them
	wantInstances(t, askEach(t, pool, 3), 4, 5, 6)
}

func TestRouteesOfABalancingPoolShareOneMailbox(t *testing.T) {
	for _, byType := range []bool{false, true} {
		system, all := local(t), newWorkers()
		props := all.props()
		if byType {
			if err := system.RegisterActor("test.Worker", func(Arguments) (Actor, error) { return all.new(), nil }); err != nil {
				t.Fatal(err)
			}
			props = Props{Type: "test.Worker"}
		}
		pool := spawnRouter(t, system, Pool(props, routing.Balancing{}, routing.Instances(3)), "")
		waiting := make(chan error, 2)
		for range cap(waiting) {
			go func() {
				_, err := Ask[done](within(t), pool, job{"wait"})
				waiting <- err
			}()
		}
		eventually(t, "two are busy", func() bool { return all.waiting.Load() == 2 })
		if got := different(askEach(t, pool, 6)); len(got) != 1 {
			t.Fatal(got)
		}
		askToFail(t, pool)
		wantInstances(t, askEach(t, pool, 1), 4)
		close(all.latch)
		for range cap(waiting) {
			if err := <-waiting; err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestRoutersByConfiguration(t *testing.T) {
	system, all := start(t, map[string]string{
		"remote.enabled":                              "off",
		`actor.deployment."/pool"."router"`:           "round-robin-pool",
		`actor.deployment."/pool"."router.instances"`: "3",
		`actor.deployment."/group"."router"`:          "round-robin-group",
		`actor.deployment."/group"."router.paths"`:    "/user/member",
	}), newWorkers()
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
	system, all := local(t), newWorkers()
	spawnRouter(t, system, all.props(), "taken")
	_, err := system.Spawn(Pool(all.props(), routing.RoundRobin{}, routing.Instances(3)), "taken")
	wantCode(t, err, ErrAlreadyExists)
	for _, wrong := range []Props{
		Pool(all.props(), routing.RoundRobin{}, routing.Instances(0)),
		Pool(all.props(), routing.ConsistentHashing{VirtualNodesFactor: -1}, routing.Instances(1)),
		Group(routing.RoundRobin{}),
		Group(routing.Balancing{}, "/user/taken"),
	} {
		_, err = system.Spawn(wrong, "")
		wantCode(t, err, ErrBadValue)
	}
	eventually(t, "nothing is kept of what was refused", func() bool { return cells(system) == 1 })
}

func TestARouterInAClusterWhoseSettingsAreReplaced(t *testing.T) {
	first := node(t, "first", nil)
	nodes, all := []*System{first, node(t, "second", first)}, newWorkers()
	for _, system := range nodes {
		spawnRouter(t, system, all.props(), "till")
	}
	tills := Group(routing.RoundRobin{}, "/user/till")
	tills.Settings = map[string]string{"router.cluster": "on"}
	wantRoutees(t, spawnRouter(t, first, tills, "tills"), 2)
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
	system, all := local(t), newWorkers()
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
	wantRoutees(t, spawnRouter(t, system, Pool(all.props(), routing.RoundRobin{}, size), ""), 2)
}

func TestARouterUnderstandsItsMessages(t *testing.T) {
	system, ctx := local(t), within(t)
	pool := spawnRouter(t, system, Pool(newWorkers().props(), routing.ConsistentHashing{}, routing.Instances(3)), "")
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

func TestTheRouteesOfAPoolAreSpreadOverNodes(t *testing.T) {
	here, there := start(t, nil), start(t, nil)
	near, far := newWorkers(), newWorkers()
	far.made.Store(100)
	for system, all := range map[*System]*workers{here: near, there: far} {
		made := all.new
		if err := system.RegisterActor("test.Worker", func(Arguments) (Actor, error) { return made(), nil }); err != nil {
			t.Fatal(err)
		}
	}
	props := Pool(Props{Type: "test.Worker"}, routing.RoundRobin{}, routing.Instances(4)).AcrossNodes(here.Address(), there.Address())
	pool := spawnRouter(t, here, props, "")
	wantInstances(t, askEach(t, pool, 8), 1, 2, 101, 102)
	if err := pool.Stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "all have ended, on both nodes", func() bool { return len(near.stops()) == 2 && len(far.stops()) == 2 })
}

func TestAPoolOfAPoolIsRefused(t *testing.T) {
	inner := Pool(Func((*Context).Reply), routing.Random{}, routing.Instances(3))
	_, err := local(t).Spawn(Pool(inner, routing.Random{}, routing.Instances(2)), "")
	wantCode(t, err, ErrBadValue)
}
