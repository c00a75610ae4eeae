package motet

import (
	"context"
	"runtime"
	"sync"
	"time"

	"motet.dev/motet/internal/raw"
)

// handOverAfter is how long an ask stays in Go at most. The engine then watches its timeout and the end of the system.
const handOverAfter = 250 * time.Millisecond

// askState says what can end a direct ask.
type askState uint8

const (
	askOpen       askState = iota // a direct reply, or the caller
	askEnded                      // one of these has ended it
	askHandedOver                 // the engine
)

// directAsk is an ask whose message is direct. The engine does not know it until it is handed over.
type directAsk struct {
	// source is that of its message.
	source
	// sender is what the handler sees. It gets its handle when the ask is handed over.
	sender         Ref
	target         *Ref
	receiver       *cell
	number         int
	began, timeout time.Duration
	waiter         *waiter

	// The mutex guards the other fields.
	mutex       sync.Mutex
	state       askState
	correlation uint64
	// holder frees the handle of the sender. failure is why there is none.
	holder  *Ref
	failure error
}

// askDirectly sends the message of an ask. It returns nil if the caller must give it to the engine.
func (r *Ref) askDirectly(ctx context.Context, message any) *directAsk {
	receiver, access := r.receiver(message)
	if receiver == nil {
		return nil
	}
	s := r.system
	known := s.recentType(message)
	if known == nil {
		return nil
	}
	a := &directAsk{sender: Ref{system: s, own: true}, target: r, receiver: receiver, number: known.number,
		began: s.world.Now(), timeout: s.world.Left(ctx, DefaultAskTimeout), waiter: waiters.Get().(*waiter)}
	a.source, a.sender.ask = source{trace: s.traceOf(ctx), ask: a}, a
	if receiver.tell(access, nil, &a.source, message) == notDirect {
		waiters.Put(a.waiter)
		return nil
	}
	return a
}

// await waits for the reply.
func (a *directAsk) await(ctx context.Context, message any) (any, error) {
	if a.sender.system.world == nil {
		a.waiter.watch(a)
	} else {
		_ = a.handOver() // Only the engine has the time of a test kit.
	}
	actorOf(ctx).beforeBlocking()
	return a.target.await(ctx, message, a.waiter, a.withdraw)
}

// watch makes sure that an ask is handed over in time. One timer serves all asks of the waiter until it fires, because a timer
// for each would cost a fifth of an ask.
func (w *waiter) watch(a *directAsk) {
	w.direct.Store(a)
	if !w.watched.Load() && !w.watched.Swap(true) {
		time.AfterFunc(handOverAfter, func() {
			w.watched.Store(false)
			if waiting := w.direct.Load(); waiting != nil {
				_ = waiting.handOver()
			}
		})
	}
}

// end ends an open ask. It returns the state before.
func (a *directAsk) end() askState {
	a.mutex.Lock()
	before := a.state
	if before == askOpen {
		a.state = askEnded
	}
	a.mutex.Unlock()
	return before
}

// withdraw ends the ask for its caller. It returns false if an answer is on its way.
func (a *directAsk) withdraw() bool {
	before := a.end()
	return before == askOpen || before == askHandedOver && a.sender.system.asks.take(a.correlation) != nil
}

// reply ends the ask with a message. It returns false if the caller must give the message to the engine.
func (a *directAsk) reply(message any) bool {
	value, _, _ := a.sender.system.asDirect(message)
	if value == nil || a.end() != askOpen {
		return false
	}
	a.waiter.answers <- answer{value: value}
	return true
}

// handOver makes it an ask of the engine, and gives the sender its handle. Further calls have the same result.
func (a *directAsk) handOver() error {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.holder != nil || a.failure != nil {
		return a.failure
	}
	s := a.sender.system
	if a.state == askEnded {
		a.failure = a.adopt(milliseconds(a.timeout)) // It times out at once, so replies are dead letters.
		return a.failure
	}
	if a.correlation, _, a.failure = s.asks.open(a.waiter.answers); a.failure != nil {
		a.state = askEnded
		a.waiter.answers <- answerOf(a.failure)
		return a.failure
	}
	a.state = askHandedOver
	if a.failure = a.adopt((s.world.Now() - a.began).Milliseconds()); a.failure != nil && s.asks.take(a.correlation) != nil {
		a.waiter.answers <- answerOf(a.failure)
	}
	return a.failure
}

// adopt creates the ask in the engine. elapsed is in milliseconds.
func (a *directAsk) adopt(elapsed int64) error {
	s := a.sender.system
	target, err := a.target.use()
	if err == nil {
		defer a.target.release()
	} else { // The program has closed it.
		target = a.receiver.self.handle
	}
	var handle uintptr
	if err := takeError(raw.Direct_ask(s.dispatcher, target, a.correlation, a.number, milliseconds(a.timeout), elapsed, &handle)); err != nil {
		return err
	}
	a.sender.handle, a.holder = handle, newRef(s, handle)
	return nil
}

// handle hands the ask over, and returns its reference of the C interface; 0 if the system has closed.
func (a *directAsk) handle() uintptr {
	_ = a.handOver()
	return a.sender.handle
}

// handled is called when the handler has returned. If it has not replied, the ask ends with the instance of the actor.
func (a *directAsk) handled() {
	a.mutex.Lock()
	ended := a.state == askEnded
	a.mutex.Unlock()
	if !ended {
		raw.Direct_unanswered(a.receiver.self.handle, a.handle())
		runtime.KeepAlive(a)
	}
}
