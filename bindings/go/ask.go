package motet

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/simulation"
)

// DefaultAskTimeout is how long Ask waits if its context has no deadline.
const DefaultAskTimeout = 5 * time.Second

// answer is the reply to an ask. It has its own copy of the data.
type answer struct {
	kind   int32
	number int
	data   []byte
	sender *Ref
}

// Sender returns the sender, for signals that need it.
func (a answer) Sender() *Ref { return a.sender }

// asks are the asks of a system that wait for a reply.
type asks struct {
	sync.Mutex
	next    uint64
	waiting map[uint64]chan answer
	closed  bool
}

func (a *asks) open() (uint64, chan answer, error) {
	a.Lock()
	defer a.Unlock()
	if a.closed {
		return 0, nil, &Error{Code: CodeClosed, Message: "the system is closed"}
	}
	a.next++
	waiting := make(chan answer, 1)
	a.waiting[a.next] = waiting
	return a.next, waiting, nil
}

// take removes an ask. It returns nil if the caller no longer waits.
func (a *asks) take(correlation uint64) chan answer {
	a.Lock()
	defer a.Unlock()
	waiting := a.waiting[correlation]
	delete(a.waiting, correlation)
	return waiting
}

func (a *asks) close() {
	a.Lock()
	defer a.Unlock()
	a.closed = true
	for correlation, waiting := range a.waiting {
		delete(a.waiting, correlation)
		waiting <- answer{kind: int32(raw.DELIVERY_FAILURE), number: int(CodeClosed), data: []byte("the system is closed")}
	}
}

// Ask sends a message and returns the reply. Reply is the type of the reply: a registered type, a pointer to one,
// Message, or any. Another reply is ErrMisfit.
//
// Ask waits until the deadline of ctx, or for DefaultAskTimeout if it has none. A timeout is both ErrTimeout and
// context.DeadlineExceeded. If the reply is an *Error, Ask returns it as the error. In a handler, Ask blocks only
// its own actor.
func Ask[Reply any](ctx context.Context, target *Ref, message any) (Reply, error) {
	var none Reply
	value, err := target.ask(ctx, message)
	if err != nil {
		return none, err
	}
	if reply, ok := value.(Reply); ok {
		return reply, nil
	}
	if reply, ok := convert(value, typeFor[Reply]()).(Reply); ok {
		return reply, nil
	}
	if loose, ok := value.(Message); ok {
		if reply, ok := loose.Value.(Reply); ok {
			return reply, nil
		}
		return none, &Error{Code: CodeMisfit, Message: fmt.Sprintf("%s replied %q, wanted was %T", target, loose.Type, none)}
	}
	return none, &Error{Code: CodeMisfit, Message: fmt.Sprintf("%s replied %T, wanted was %T", target, value, none)}
}

func (r *Ref) ask(ctx context.Context, message any) (any, error) {
	return r.question(ctx, message, func(q question) error {
		code := raw.Dispatcher_ask(r.system.dispatcher, q.target, q.correlation, q.number, q.data, q.timeout, q.trace)
		return codeError(code, func() string { return fmt.Sprintf("asking %s with %T", r, message) })
	})
}

// GracefulStop stops an actor on any node, and waits until it has stopped. message makes the actor stop. Usually
// this is PoisonPill{}, which the actor handles after the messages that it already has.
//
// GracefulStop waits until the deadline of ctx, or for DefaultAskTimeout if it has none. After ErrTimeout, the
// actor may still stop later.
func (r *Ref) GracefulStop(ctx context.Context, message any) error {
	_, err := r.question(ctx, message, func(q question) error {
		return takeError(raw.Dispatcher_graceful_stop(
			r.system.dispatcher, q.target, q.correlation, q.number, q.data, q.timeout, q.trace))
	})
	if errors.Is(err, ErrTimeout) {
		return &Error{Code: CodeTimeout, Message: fmt.Sprintf("%s had not stopped in time after %T", r, message)}
	}
	return err
}

// question is a message that expects a reply, for the C interface. timeout is in milliseconds.
type question struct {
	target      uintptr
	correlation uint64
	number      int
	data        []byte
	timeout     int64
	trace       []byte
}

// question sends a message, and waits for the reply.
func (r *Ref) question(ctx context.Context, message any, send func(question) error) (any, error) {
	handle, err := r.use()
	if err != nil {
		return nil, err
	}
	defer r.release()
	if err := ctx.Err(); err != nil {
		return nil, r.gaveUp(err, message)
	}
	actor := actorOf(ctx)
	if actor != nil && actor.executor.Load() != nil && r.Equal(&actor.self) {
		return nil, &Error{Code: CodeInvalidState, Message: fmt.Sprintf(
			"%s asks itself with %T while it handles a message: it takes the question only after that. "+
				"Tell it, or call the function that answers", r, message)}
	}
	s := r.system
	timeout := s.world.Left(ctx, DefaultAskTimeout)
	number, data, err := s.encode(message)
	if err != nil {
		return nil, err
	}
	defer data.free()
	correlation, waiting, err := s.asks.open()
	if err != nil {
		return nil, err
	}
	if err := send(question{handle, correlation, number, data.Bytes(), milliseconds(timeout), data.trace(s.traceOf(ctx))}); err != nil {
		s.asks.take(correlation)
		return nil, err
	}
	actor.beforeBlocking()
	if r.cell() == nil { // The reply of a Go actor needs the goroutine that polls anyway.
		s.poller.await(correlation)
	}
	s.world.Wait(func() bool { return len(waiting) > 0 || ctx.Err() != nil }, simulation.Forever)
	select {
	case answer := <-waiting:
		if answer.kind == int32(raw.DELIVERY_FAILURE) {
			return nil, &Error{Code: Code(answer.number), Message: string(answer.data)}
		}
		return s.decode(answer.number, answer, answer.data)
	case <-ctx.Done():
		if s.asks.take(correlation) == nil { // The answer came in this moment.
			s.late(<-waiting)
		}
		return nil, r.gaveUp(ctx.Err(), message)
	}
}

// late makes a reply a dead letter if no caller waits for it.
func (s *System) late(a answer) {
	if a.kind == int32(raw.DELIVERY_REPLY) {
		raw.Dispatcher_late_reply(s.dispatcher, 0, a.number, a.data)
	}
}

// gaveUp returns the error of an ask whose context has ended first.
func (r *Ref) gaveUp(err error, message any) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return &Error{Code: CodeTimeout, Message: fmt.Sprintf("%s did not reply to %T in time", r, message)}
	}
	return fmt.Errorf("asking %s with %T: %w", r, message, err)
}

// milliseconds converts a duration for the C interface. It rounds up, and returns at least 1.
func milliseconds(duration time.Duration) int64 {
	if duration <= time.Millisecond {
		return 1
	}
	if duration > math.MaxInt64-time.Millisecond {
		duration = math.MaxInt64 - time.Millisecond
	}
	return int64((duration + time.Millisecond - 1) / time.Millisecond)
}
