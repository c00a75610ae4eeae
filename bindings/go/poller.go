package motet

import (
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"motet.dev/motet/internal/raw"
)

const (
	// waitMilliseconds limits a wait in the engine. A goroutine cannot see the end of its context there.
	waitMilliseconds = 2
	// maxWaiters limits the goroutines that wait there at the same time, because each blocks a thread.
	maxWaiters = 4
	// manyAsks is the number of open asks from which on no further one waits there.
	manyAsks = 16
	// longestDetour is how long the poller may run handlers before that counts as a delay for other actors.
	longestDetour = 200 * time.Microsecond
	// detourPenalty times such a delay passes until the poller runs a handler again.
	detourPenalty = 20
	// quickDetours in a row excuse the next delay. The garbage collector causes such rare ones.
	quickDetours = 100
)

// poller waits for the work of a real system. One goroutine at a time does this. It waits for the descriptor of the
// dispatcher in Go's network poller, so an idle system blocks no thread in C.
//
// Each thread that is woken adds much to the time of an ask. So a goroutine that expects a message waits in the engine,
// where it reads the socket itself. And if only one actor has work, the poller runs it itself: this is a detour.
type poller struct {
	runner     *actorRunner
	file       *os.File
	connection syscall.RawConn
	// waiters has an item for each goroutine that waits in the engine.
	waiters chan struct{}
	// left is the time when the last detour began. The next one may begin after barredUntil.
	left, barredUntil atomic.Int64
	// quick counts the detours since the last delay.
	quick atomic.Int64
}

// newPoller passes a duplicate of the dispatcher's descriptor to Go's network poller, because Go closes it.
func newPoller(runner *actorRunner) (*poller, error) {
	descriptor := raw.Dispatcher_fd(runner.system.dispatcher)
	if descriptor < 0 {
		return nil, codeError(descriptor, func() string { return "the descriptor of the dispatcher" })
	}
	duplicate, _, failed := syscall.Syscall(syscall.SYS_FCNTL, uintptr(descriptor), syscall.F_DUPFD_CLOEXEC, 0)
	if failed != 0 {
		return nil, &Error{Code: CodeIO, Message: "the descriptor of the dispatcher cannot be duplicated: " + failed.Error()}
	}
	waiters := min(runtime.GOMAXPROCS(0)-1, maxWaiters) // A goroutine in C keeps its processor for a while.
	p := &poller{runner: runner, file: os.NewFile(duplicate, "motet dispatcher"), waiters: make(chan struct{}, waiters)}
	p.connection, _ = p.file.SyscallConn() // It fails only for a nil file.
	return p, nil
}

// loop polls until the dispatcher is closed, or until another goroutine continues because a detour takes long.
func (p *poller) loop() {
	s := p.runner.system
	for count, alone := p.wait(); count >= 0; {
		if alone == nil {
			count, alone = p.wait()
		} else if now := int64(s.world.Now()); now < p.barredUntil.Load() {
			s.executors.start(alone)
			alone = nil
		} else {
			p.left.Store(now)
			if !s.executors.detour(p, alone) {
				return
			}
			if !p.overdue() {
				p.quick.Add(1)
			}
			if alone = nil; p.enter() { // The sender often has another message soon.
				count, alone = p.runner.poll(waitMilliseconds)
				<-p.waiters
			}
		}
	}
	_ = p.file.Close()
	for range cap(p.waiters) { // From now on, no ask takes a batch.
		p.waiters <- struct{}{}
	}
	p.runner.finish()
}

// wait waits for work in Go's network poller. It returns the results of actorRunner.turn.
func (p *poller) wait() (count int64, alone *cell) {
	err := p.connection.Read(func(uintptr) bool {
		count, alone = p.runner.poll(0)
		return count != 0
	})
	if err != nil {
		return int64(CodeIO), nil
	}
	return count, alone
}

// overdue returns whether the present detour has taken too long. If that is frequent, it bars further ones for a while.
func (p *poller) overdue() bool {
	now := p.runner.system.world.Now()
	delay := now - time.Duration(p.left.Load())
	if delay <= longestDetour {
		return false
	}
	if p.quick.Swap(0) >= quickDetours {
		return true
	}
	if delay > checkInterval { // The rest is mostly time in which the process did not run.
		delay = checkInterval
	}
	p.barredUntil.Store(int64(now + detourPenalty*delay))
	return true
}

// enter returns whether one more goroutine may wait in the engine. It must then take an item from waiters afterwards.
func (p *poller) enter() bool {
	select {
	case p.waiters <- struct{}{}:
		return true
	default:
		return false
	}
}

// await waits a short time for the reply to an ask, and passes it on. p is nil in a test kit.
func (p *poller) await(correlation uint64) {
	if p == nil || !p.enter() {
		return
	}
	filled := p.runner.take()
	if raw.Dispatcher_await(p.runner.system.dispatcher, filled.handle, correlation, waitMilliseconds) == 1 {
		p.runner.dispatch(filled, 1)
	}
	filled.release()
	<-p.waiters
}
