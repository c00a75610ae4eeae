package motet

import (
	"context"
	"runtime/pprof"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"motet.dev/motet/internal/raw"
)

// This file shows the handlers to the engine: see motet/binding/meter.h.

// spareMeters is the number of meters that are kept for reuse.
const spareMeters = 256

// waitsForOther is the word WAITS while a handler waits for something that is not an ask of the engine.
const waitsForOther = ^uint64(0)

// meterWords are the words of a meter, in the memory of the engine.
type meterWords struct {
	actor, sequence   uint64
	trace             [16]byte
	waits, wantsStack uint64
	_                 [2]uint64
	rows              [(raw.METER_WORDS - raw.METER_ROWS) / raw.METER_ROW]meterRow
}

type meterRow struct{ messages, asks, nextTimed uint64 }

// The layout is a part of the C interface.
var _ = [1]struct{}{}[unsafe.Sizeof(meterWords{})-8*uintptr(raw.METER_WORDS)]

// inEngine returns a pointer to memory of the engine, whose address the C interface passes as a number; nil for 0. Converting a
// number to a pointer is wrong for the memory of Go, which can move or be freed. The garbage collector ignores that of C.
func inEngine[T any](address uint64) *T {
	word := uintptr(address)
	return *(**T)(unsafe.Pointer(&word))
}

// meter belongs to one goroutine at a time, which runs handlers.
type meter struct {
	words *meterWords
	// address is 0 if the engine had no memory. The words are private then.
	address uint64
	// labels mark the goroutine in a profile.
	labels context.Context
	// timed is true if the present handler is timed.
	timed bool
	began time.Duration

	// watched belongs to the watcher.
	watched watched

	// The mutex guards the other fields. Other goroutines use the words only with it.
	mutex  sync.Mutex
	closed bool
	// waits counts the open waits of the handler with the sequence waitSequence.
	waits        int
	waitSequence uint64
}

// meters are those of one system.
type meters struct {
	dispatcher uintptr

	// The mutex guards the other fields.
	mutex sync.Mutex
	open  map[*meter]struct{}
	spare []*meter
	ended bool
}

// take returns a meter for the calling goroutine.
func (all *meters) take() *meter {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if last := len(all.spare) - 1; last >= 0 {
		m := all.spare[last]
		all.spare = all.spare[:last]
		return m
	}
	m := &meter{address: raw.Meter_open(all.dispatcher)}
	m.mutex.Lock() // A goroutine that finds it with meterOf has no other order with this one.
	defer m.mutex.Unlock()
	m.labels = pprof.WithLabels(context.Background(), pprof.Labels(executorLabel, m.name()))
	if m.words = inEngine[meterWords](m.address); m.words == nil {
		m.words = new(meterWords)
	} else {
		all.open[m] = struct{}{}
	}
	return m
}

// release ends the use of a meter, which may be nil.
func (all *meters) release(m *meter) {
	if m == nil || m.address == 0 {
		return
	}
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if all.ended || len(all.spare) == spareMeters {
		all.close(m)
	} else {
		all.spare = append(all.spare, m)
	}
}

// end closes the meters that are not in use, now and later.
func (all *meters) end() {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	for _, m := range all.spare {
		all.close(m)
	}
	all.ended, all.spare = true, nil
}

func (all *meters) close(m *meter) {
	delete(all.open, m)
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.closed = true
	raw.Meter_close(m.address)
}

// name is unique among the open meters of the process.
func (m *meter) name() string { return strconv.FormatUint(m.address, 16) }

// show shows the first handler of a series with the same actor and trace.
func (m *meter) show(c *cell, trace *Trace, number int) {
	if trace == nil {
		m.words.trace = [16]byte{}
	} else {
		m.words.trace = [16]byte(trace[1:17])
	}
	m.advance(number)
	m.words.actor = c.number
}

// advance shows the next handler of a series. number is the type of its message.
func (m *meter) advance(number int) {
	w := m.words
	w.sequence, w.waits = (w.sequence>>32+1)<<32|uint64(uint32(number)), 0
}

// count counts a message. It returns true if its handler must be timed.
func (m *meter) count(c *cell, isAsk bool) bool {
	row := &m.words.rows[c.group]
	if row.messages++; isAsk {
		row.asks++
	}
	return row.messages >= row.nextTimed
}

func (m *meter) startTiming(c *cell) { m.timed, m.began = m.address != 0, c.self.system.world.Now() }

// record reports the time of a handler that was timed.
func (m *meter) record(c *cell) {
	m.timed = false
	raw.Meter_record(m.address, c.self.handle, int64(c.self.system.world.Now()-m.began))
	c.inbox.Lock()
	defer c.inbox.Unlock()
	if c.inbox.reported {
		c.reportBacklog(1)
	}
}

// reportBacklog tells the engine how many direct messages wait, if that is least or more, or if the engine has an older
// number. The caller holds the mutex of the inbox.
func (c *cell) reportBacklog(least int64) {
	in := &c.inbox
	waiting := int64(uint32(in.accepted - c.handled.Load()))
	if waiting > 0 && c.executor.Load() != nil {
		waiting-- // A message stays in the mailbox while it is handled.
	}
	if waiting >= least || in.reported {
		in.reported = waiting > 0
		raw.Meter_backlog(c.self.handle, waiting)
	}
}

// wait is the time in which a handler waits in a call of Motet. The zero value is that of other code, and does nothing.
type wait struct {
	meter    *meter
	sequence uint64
}

// handlerKey finds the Context from which a context is derived.
type handlerKey struct{}

// beginWait begins a wait if ctx is that of a handler which still runs. Go cannot tell which goroutine calls, so it may be one
// that the handler has started, and several can wait at once.
func beginWait(ctx context.Context) wait {
	c := actorOf(ctx)
	if c == nil {
		return wait{}
	}
	handling, _ := ctx.Value(handlerKey{}).(*Context)
	m := c.executor.Load().meterOf(handling)
	if m == nil {
		return wait{}
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.closed {
		return wait{}
	}
	sequence := atomic.LoadUint64(&m.words.sequence)
	if m.waitSequence != sequence {
		m.waitSequence, m.waits = sequence, 0
	}
	m.waits++
	m.words.waits = waitsForOther
	return wait{m, sequence}
}

// meterOf returns the meter if the executor runs a handler with this context; else nil. e may be nil.
//
// Another goroutine can read values that have just changed. That is harmless, and atomic fields would slow each message down.
//
//go:norace
//go:noinline
func (e *executor) meterOf(ctx *Context) *meter {
	if e == nil || e.handling != ctx {
		return nil
	}
	return e.meter
}

// isShown returns whether the handler still runs and waits. The caller holds the mutex of the meter.
func (w wait) isShown() bool {
	m := w.meter
	return !m.closed && m.waits > 0 && m.waitSequence == w.sequence && atomic.LoadUint64(&m.words.sequence) == w.sequence
}

// isFor names the ask of the engine that the handler waits for.
func (w wait) isFor(correlation uint64) {
	if m := w.meter; m != nil {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		if w.isShown() {
			m.words.waits = correlation
		}
	}
}

func (w wait) end() {
	if m := w.meter; m != nil {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		if !w.isShown() {
			return
		}
		if m.waits--; m.waits == 0 {
			m.words.waits = 0
		} else {
			m.words.waits = waitsForOther
		}
	}
}
