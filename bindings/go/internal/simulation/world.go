// Package simulation has goroutines take turns in the world of a test kit, where time is simulated.
package simulation

import (
	"context"
	"fmt"
	"math"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"motet.dev/motet/internal/raw"
)

// Forever is how long a wait takes at most that has no end of its own.
const Forever = time.Duration(math.MaxInt64)

// mostAtOnce is how much may happen without time passing.
const mostAtOnce = 1_000_000

// longestSkip is how far time goes on at once while no wait has an end.
const longestSkip = time.Hour

// World is a test kit of the engine with the goroutines that live in it. One of them runs at a time: it has the turn until it
// ends or waits. When none can go on the engine does, and when that has nothing to do either, time passes.
//
// A nil World is the real one, where goroutines run as they like and wait by themselves.
type World struct {
	kit     uintptr
	waiting []*waiter // in the order in which they began to wait
	engines []*engine
	ready   []func()   // goroutines of groups that have not begun
	random  *rand.Rand // chooses among them
}

// waiter is a goroutine that has not the turn.
type waiter struct {
	ready func() bool
	end   time.Duration
	turn  chan struct{}
}

// engine is what a system has to do in Go.
type engine struct {
	work func() int64
	end  func()
}

// New makes a world; the calling goroutine has the turn.
func New(seed uint64) *World {
	return &World{kit: raw.Testkit_new(seed), random: rand.New(rand.NewSource(int64(seed)))}
}

type worldKey struct{}

// With gives a context whose systems start in this world.
func (w *World) With(ctx context.Context) context.Context {
	return context.WithValue(ctx, worldKey{}, w)
}

// Of gives the world that a context belongs to.
func Of(ctx context.Context) *World {
	world, _ := ctx.Value(worldKey{}).(*World)
	return world
}

// OfSystem gives the world of a *motet.System.
var OfSystem func(system any) *World

// Kit is the handle of the test kit.
func (w *World) Kit() uintptr { return w.kit }

var start = time.Now()

// Now is the time that has passed.
func (w *World) Now() time.Duration {
	if w == nil {
		return time.Since(start)
	}
	return time.Duration(raw.Testkit_now(w.kit))
}

// Add has a system take part. work does a bit of what it has to do, and returns how much there was, or less than 0 when there
// will never be anything again: then end runs, once, in a goroutine.
func (w *World) Add(work func() int64, end func()) { w.engines = append(w.engines, &engine{work, end}) }

// Go starts a goroutine.
func (w *World) Go(f func()) {
	if w == nil {
		go f()
		return
	}
	started := &waiter{func() bool { return true }, 0, make(chan struct{}, 1)}
	w.waiting = append(w.waiting, started)
	go func() {
		<-started.turn
		defer w.pass()
		f()
	}()
}

// Wait has others run until a condition holds, for at most so long; in the real world it returns at once.
func (w *World) Wait(condition func() bool, within time.Duration) {
	if w == nil {
		return
	}
	end := Forever
	if now := w.Now(); within < Forever-now {
		end = now + within
	}
	self := &waiter{condition, end, make(chan struct{}, 1)}
	w.waiting = append(w.waiting, self)
	w.pass()
	<-self.turn
}

// Left is the time until the deadline of a context, if it has one. That is a time of the real world: what the program has
// taken since it was set does not count in a kit, else no run would be like another.
func (w *World) Left(ctx context.Context, otherwise time.Duration) time.Duration {
	const taken = 10 * time.Millisecond
	deadline, ok := ctx.Deadline()
	if !ok {
		return otherwise
	}
	left := time.Until(deadline)
	if w == nil {
		return left
	}
	return (left + taken - 1).Truncate(taken)
}

// Close ends all systems as if their processes had been killed, and lets all goroutines end.
func (w *World) Close() {
	const nodes = 255
	for node := 1; node <= nodes; node++ {
		raw.Testkit_crash(w.kit, node)
	}
	w.Wait(func() bool { return len(w.engines) == 0 && len(w.ready) == 0 && len(w.waiting) == 1 }, time.Hour)
	raw.Testkit_free(w.kit)
}

// pass gives the turn to the next goroutine that can go on.
func (w *World) pass() {
	for atOnce := 0; ; atOnce++ {
		if atOnce == mostAtOnce {
			panic(fmt.Sprintf("%d things have happened in a test kit without time passing: actors keep each other busy", mostAtOnce))
		}
		if next := w.next(); next != nil {
			next.turn <- struct{}{}
			return
		}
		if !w.work() && w.skip() {
			atOnce = 0
		}
	}
}

func (w *World) next() *waiter {
	now := w.Now()
	for i, each := range w.waiting {
		if each.end <= now || each.ready() {
			w.waiting = append(w.waiting[:i:i], w.waiting[i+1:]...)
			return each
		}
	}
	return nil
}

// work has the engine and every system do a bit, and starts one ready goroutine; false when there was nothing to do.
func (w *World) work() bool {
	any := raw.Testkit_step(w.kit) == 1
	var left []*engine
	for _, each := range w.engines {
		done := each.work()
		any = any || done != 0
		if done < 0 {
			w.Go(each.end)
		} else {
			left = append(left, each)
		}
	}
	w.engines = left
	if last := len(w.ready) - 1; last >= 0 {
		chosen := w.random.Intn(last + 1)
		w.Go(w.ready[chosen])
		w.ready[chosen], w.ready = w.ready[last], w.ready[:last]
		return true
	}
	return any
}

// skip lets time pass until something is due; false when something is due now.
func (w *World) skip() bool {
	most := Forever
	for _, each := range w.waiting {
		most = min(most, each.end)
	}
	if most == Forever {
		most = w.Now() + longestSkip
	}
	return raw.Testkit_skip(w.kit, int64(most-w.Now())) > 0
}

// Group is a number of goroutines that another one waits for. Unlike with a sync.WaitGroup, one may start at any time.
type Group struct {
	count atomic.Int64
	mutex sync.Mutex
	empty chan struct{} // closed when the last one ends; nil unless Wait waits
}

// Go starts one more in a world, whose seed chooses when it begins.
func (g *Group) Go(w *World, f func()) {
	g.Enter()
	w.ready = append(w.ready, func() { g.Run(f) })
}

// Enter counts one more, for which Run is called later.
func (g *Group) Enter() { g.count.Add(1) }

// Run runs a function in the calling goroutine, which then leaves the group.
func (g *Group) Run(f func()) {
	defer g.leave()
	f()
}

func (g *Group) leave() {
	if g.count.Add(-1) > 0 {
		return
	}
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if g.empty != nil && g.count.Load() == 0 {
		close(g.empty)
		g.empty = nil
	}
}

// Count is how many have not ended.
func (g *Group) Count() int64 { return g.count.Load() }

// Wait waits until all have ended. One goroutine at a time may call it.
func (g *Group) Wait(w *World) {
	w.Wait(func() bool { return g.count.Load() == 0 }, Forever)
	empty := make(chan struct{})
	g.count.Add(1) // so that leave runs at least once from now on
	g.mutex.Lock()
	g.empty = empty
	g.mutex.Unlock()
	g.leave()
	<-empty
}
