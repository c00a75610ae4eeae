package motet

import (
	"context"
	"os"
	"runtime"
	"sort"
	"sync/atomic"
	"syscall"
	"unsafe"

	"motet.dev/motet/internal/raw"
)

// maxBatch limits the deliveries of one poll. Those of a single actor can exceed it.
const maxBatch = 1024

// spareBatches is the number of batches that are kept for reuse.
const spareBatches = 4

// awaitMilliseconds is how long a goroutine waits for a reply in the engine. It cannot see the end of its context there.
const awaitMilliseconds = 2

// maxAwaiting limits the goroutines that do this at the same time, because each blocks a thread.
const maxAwaiting = 4

// delivery is one record of a batch, motet_delivery_t of motet/dispatcher.h, in the memory of the batch.
type delivery struct {
	kind        int32
	number      int32
	actor       uint64
	correlation uint64
	sender      uint64
	self        uint64
	dataOffset  uint64
	dataSize    uint64
	index       int32
	arrival     uint32
	trace       Trace
	_           [6]byte
}

// The layout is a part of the C interface.
var _ = [1]struct{}{}[unsafe.Sizeof(delivery{})-96]

func (d *delivery) payload(arena []byte) []byte { return arena[d.dataOffset : d.dataOffset+d.dataSize] }

// batch is a batch of the C interface with the number of its users. Handlers use its payloads and refs. So it is filled
// again only when the last of these handlers has ended.
type batch struct {
	handle uintptr
	users  atomic.Int32
	arena  []byte
	spare  chan *batch
}

// actorRunner takes ready work from the engine and runs it. It is one goroutine per system, which waits for the descriptor of
// the dispatcher in Go's network poller. So it blocks no thread in C. In a test kit, the kit runs it instead.
type actorRunner struct {
	system *System
	spare  chan *batch
	// awaiting has an item for each goroutine that waits for a reply in the engine.
	awaiting chan struct{}
}

// poll creates the dispatcher of a system, and starts its actorRunner.
func (s *System) poll() error {
	var dispatcher uintptr
	if err := takeError(raw.Dispatcher_new(s.handle, &dispatcher)); err != nil {
		return err
	}
	s.dispatcher = dispatcher
	if _, err := s.AddShutdownTask("before-actor-system-terminate", "cancel the contexts of actors", func(context.Context) error {
		s.cancel()
		return nil
	}); err != nil {
		raw.Dispatcher_free(s.dispatcher)
		return err
	}
	p := &actorRunner{system: s, spare: make(chan *batch, spareBatches)}
	s.runner = p
	if s.world != nil {
		s.world.Add(p.turn, p.finish)
		return nil
	}
	file, err := watchable(raw.Dispatcher_fd(s.dispatcher))
	if err != nil {
		raw.Dispatcher_free(s.dispatcher)
		return err
	}
	awaiting := runtime.GOMAXPROCS(0) - 1 // A goroutine in C keeps its processor for a while.
	if awaiting > maxAwaiting {
		awaiting = maxAwaiting
	}
	p.awaiting = make(chan struct{}, awaiting)
	go p.loop(file)
	return nil
}

// watchable passes a duplicate of an engine's descriptor to Go's network poller, because Go closes it.
func watchable(descriptor int) (*os.File, error) {
	if descriptor < 0 {
		return nil, codeError(descriptor, func() string { return "the descriptor of the dispatcher" })
	}
	duplicate, _, failed := syscall.Syscall(syscall.SYS_FCNTL, uintptr(descriptor), syscall.F_DUPFD_CLOEXEC, 0)
	if failed != 0 {
		return nil, &Error{Code: CodeIo, Message: "the descriptor of the dispatcher cannot be duplicated: " + failed.Error()}
	}
	return os.NewFile(duplicate, "motet dispatcher"), nil
}

func (p *actorRunner) loop(file *os.File) {
	connection, err := file.SyscallConn()
	for count := int64(0); err == nil && count >= 0; {
		err = connection.Read(func(uintptr) bool {
			count = p.turn()
			return count != 0
		})
	}
	_ = file.Close()
	p.finish()
}

// turn runs the ready work. It returns the number of deliveries, or a negative number if the dispatcher is closed.
func (p *actorRunner) turn() int64 {
	filled := p.take()
	defer filled.release()
	count := raw.Dispatcher_poll(p.system.dispatcher, filled.handle, maxBatch, 0)
	if count > 0 {
		p.dispatch(filled, int(count))
	}
	return count
}

// await waits a short time for the reply to an ask, and passes it on. The engine then wakes this thread itself, without
// the goroutine that polls. It returns at once in a test kit, or if too many goroutines wait.
func (p *actorRunner) await(correlation uint64) {
	select {
	case p.awaiting <- struct{}{}:
	default:
		return
	}
	filled := p.take()
	if raw.Dispatcher_await(p.system.dispatcher, filled.handle, correlation, awaitMilliseconds) == 1 {
		p.dispatch(filled, 1)
	}
	filled.release()
	<-p.awaiting
}

// finish runs when the dispatcher is closed, because the system is closing or has closed.
func (p *actorRunner) finish() {
	s := p.system
	s.closed.Store(true)
	s.cancel()
	s.asks.close()
	for _, c := range s.allCells() {
		c.recall()
	}
	s.executors.group.Wait(s.world)
	s.awaitClosed()
	s.failure = takeError(raw.System_wait(s.handle, -1))
	s.requests.end(s)
	for i := 0; i < cap(p.awaiting); i++ { // From now on, no ask takes a batch.
		p.awaiting <- struct{}{}
	}
	for len(p.spare) > 0 {
		raw.Batch_free((<-p.spare).handle)
	}
	raw.Dispatcher_free(s.dispatcher)
	raw.System_free(s.handle)
	s.endSigterm()
	s.logs.close()
	close(s.done)
}

// allCells returns the cells in the order of their numbers, so that a test kit repeats its run.
func (s *System) allCells() []*cell {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	all := make([]*cell, 0, len(s.cells))
	for _, c := range s.cells {
		all = append(all, c)
	}
	sort.Slice(all, func(i, j int) bool { return all[i].number < all[j].number })
	return all
}

// dispatch passes the deliveries of a batch to their actors, and replies to their asks.
func (p *actorRunner) dispatch(filled *batch, count int) {
	stride := uintptr(raw.Batch_stride(filled.handle))
	records := unsafe.Pointer(raw.Batch_records(filled.handle))
	arena := unsafe.Slice(raw.Batch_arena(filled.handle), raw.Batch_arena_size(filled.handle))
	filled.arena = arena
	all := make([]*delivery, count)
	for i := range all {
		all[i] = (*delivery)(unsafe.Add(records, uintptr(i)*stride))
	}
	for start := 0; start < count; {
		first, end := all[start], start+1
		switch first.kind {
		case int32(raw.DELIVERY_MESSAGE), int32(raw.DELIVERY_TURN):
			for end < count && all[end].kind == first.kind && all[end].actor == first.actor {
				end++
			}
			p.give(filled, all[start:end])
		case int32(raw.DELIVERY_REPLY), int32(raw.DELIVERY_FAILURE):
			p.answer(first, arena)
		case int32(raw.DELIVERY_CANCEL):
			if c := p.system.cell(first.correlation); c != nil {
				c.cancel()
			}
		case int32(raw.DELIVERY_RECALL):
			if c := p.system.cell(first.correlation); c != nil {
				c.recall()
			}
		case int32(raw.DELIVERY_TASK), int32(raw.DELIVERY_LEASE), int32(raw.DELIVERY_DISCOVERY):
			p.system.requests.begin(p.system, first, arena)
		}
		start = end
	}
}

// answer passes a reply to the caller that waits for it.
func (p *actorRunner) answer(d *delivery, arena []byte) {
	waiting := p.system.asks.take(d.correlation)
	a := answer{kind: d.kind, number: int(d.number)}
	a.data = append(a.data, d.payload(arena)...)
	if waiting == nil {
		p.system.late(a)
		return
	}
	if d.sender != 0 && namesSender(int(d.number)) {
		a.sender = newRef(p.system, raw.Ref_retain(uintptr(d.sender)))
	}
	waiting <- a
}

// give passes the deliveries of one actor to its cell.
func (p *actorRunner) give(filled *batch, records []*delivery) {
	first := records[0]
	c := p.system.cell(first.actor)
	if c == nil {
		c = p.system.made(first, filled.arena)
	}
	if c == nil {
		raw.Dispatcher_complete(p.system.dispatcher, first.actor, int64(len(records)), int(CodeOk), "")
		return
	}
	c.attach(uintptr(first.self))
	filled.users.Add(1)
	c.give(&deliveries{batch: filled, records: records})
}

// take returns an unused batch.
func (p *actorRunner) take() *batch {
	var taken *batch
	select {
	case taken = <-p.spare:
	default:
		taken = &batch{handle: raw.Batch_new(), spare: p.spare}
	}
	taken.users.Store(1)
	return taken
}

// release ends one use of a batch. The last one keeps the batch for the next poll.
func (b *batch) release() {
	if b.users.Add(-1) > 0 {
		return
	}
	select {
	case b.spare <- b:
	default:
		raw.Batch_free(b.handle)
	}
}
