package motet

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/simulation"
)

// DefaultTimeout is how long Ask and every other request waits if its context has no deadline. It outlasts a join, and the
// takeover after a crash.
const DefaultTimeout = 30 * time.Second

// rounding is how much later than the context of an ask the engine usually times it out.
const rounding = 2 * time.Millisecond

// answer is the reply to an ask. It has its own copy of the data.
type answer struct {
	kind   int32
	number int
	data   []byte
	sender *Ref
	// value is a direct reply, which has no other field.
	value any
}

// waiter is what a goroutine needs to wait for one answer. It is reused.
type waiter struct {
	answers chan answer
	// direct is the ask that waits, if it is a direct one. due is when a timer will promote it; 0 if none runs.
	direct atomic.Pointer[directAsk]
	due    atomic.Int64
}

var waiters = sync.Pool{New: func() any { return &waiter{answers: make(chan answer, 1)} }}

// answerOf returns the answer for an *Error.
func answerOf(err error) answer {
	return answer{kind: int32(raw.DELIVERY_FAILURE), number: int(err.(*Error).Code), data: []byte(err.(*Error).Message)}
}

// failure is the opposite of answerOf.
func (a answer) failure() error { return &Error{Code: Code(a.number), Message: string(a.data)} }

func errSystemClosed() error { return &Error{Code: CodeClosed, Message: "the system is closed"} }

// Sender returns the sender, for signals that need it.
func (a answer) Sender() *Ref { return a.sender }

// asks are the asks of a system that wait for a reply from the engine.
type asks struct {
	sync.Mutex
	next    uint64
	waiting map[uint64]chan answer
	// following are the streams and the waits for a call. Their functions must not block.
	following map[uint64]func(answer)
	closed    bool
}

// open adds an ask, and returns its correlation number, which is never 0, and how many others wait.
func (a *asks) open(waiting chan answer) (correlation uint64, others int, err error) {
	a.Lock()
	defer a.Unlock()
	if a.closed {
		return 0, 0, errSystemClosed()
	}
	a.next++
	a.waiting[a.next] = waiting
	return a.next, len(a.waiting) - 1, nil
}

// take removes an ask. It returns nil if the caller no longer waits.
func (a *asks) take(correlation uint64) chan answer {
	a.Lock()
	defer a.Unlock()
	waiting := a.waiting[correlation]
	delete(a.waiting, correlation)
	return waiting
}

// follow adds a stream or a wait, and returns its correlation number.
func (a *asks) follow(receive func(answer)) (correlation uint64, err error) {
	a.Lock()
	defer a.Unlock()
	if a.closed {
		return 0, errSystemClosed()
	}
	a.next++
	a.following[a.next] = receive
	return a.next, nil
}

// follower returns the function of a stream or a wait, and removes it at the end. It returns nil after the end.
func (a *asks) follower(correlation uint64, isEnd bool) func(answer) {
	a.Lock()
	defer a.Unlock()
	receive := a.following[correlation]
	if isEnd {
		delete(a.following, correlation)
	}
	return receive
}

func (a *asks) close() {
	a.Lock()
	defer a.Unlock()
	a.closed = true
	for correlation, waiting := range a.waiting {
		delete(a.waiting, correlation)
		waiting <- answerOf(errSystemClosed())
	}
	for correlation, receive := range a.following {
		delete(a.following, correlation)
		receive(answerOf(errSystemClosed()))
	}
}

// Ask sends a message and returns the reply. Reply is the type of the reply: a registered type, a pointer to one,
// Message, or any. Another reply is ErrTypeMismatch.
//
// Ask waits until the deadline of ctx, or for DefaultTimeout if it has none. A timeout is both ErrTimeout and
// context.DeadlineExceeded. If the reply is an *Error, Ask returns it as the error. In a handler, Ask blocks only
// its own actor.
//
// The receiver knows the deadline, and the ask is canceled when ctx ends. Its handler is not begun after either. With the
// Context of a handler, Ask inherits both from the ask that is being handled; DefaultTimeout does not apply then.
func Ask[Reply any](ctx context.Context, target *Ref, message any) (Reply, error) {
	value, err := target.request(ctx, message)
	if err != nil {
		var none Reply
		return none, err
	}
	return replyAs[Reply](target, value)
}

// replyAs converts a reply of a target to the type that the caller wants.
func replyAs[Reply any](target *Ref, value any) (Reply, error) {
	var none Reply
	if reply, ok := value.(Reply); ok {
		return reply, nil
	}
	if reply, ok := convert(value, reflect.TypeFor[Reply]()).(Reply); ok {
		return reply, nil
	}
	if loose, ok := value.(Message); ok {
		if reply, ok := loose.Value.(Reply); ok {
			return reply, nil
		}
		return none, &Error{Code: CodeTypeMismatch, Message: fmt.Sprintf("%s replied with %q, but %T is expected", target.publicPath(), loose.Type, none)}
	}
	return none, &Error{Code: CodeTypeMismatch, Message: fmt.Sprintf("%s replied with %s, but %T is expected", target.publicPath(), nameOf(value), none)}
}

func (r *Ref) request(ctx context.Context, message any) (any, error) {
	if err := r.checkQuestion(ctx, message); err != nil {
		return nil, err
	}
	l, inherited, err := r.limitsOf(ctx, message, DefaultTimeout)
	if err != nil {
		return nil, err
	}
	waiting := beginWait(ctx)
	defer waiting.end()
	// A last hook names its actor instead of a call, so that the ask fails at once if the target waits for its end.
	hook, _ := ctx.Value(handlerKey{}).(*Context)
	inLastHook := hook != nil && hook.inLastHook && hook.cell.self.system == r.system
	if !inLastHook && stepOf(ctx, actorOf(ctx)) == nil {
		left := l.timeout
		if l.within != nil {
			left = min(left, inherited)
		}
		if direct := r.askDirectly(ctx, message, l, left, waiting); direct != nil {
			return direct.await(ctx, message, left)
		}
	}
	return r.question(ctx, message, l, func(q question, correlation uint64) error {
		waiting.isFor(correlation)
		if inLastHook {
			q.within = hook.cell.self.handle
		}
		code := raw.Dispatcher_ask(r.system.dispatcher, q.target, correlation, q.number, q.data, q.timeout, q.within, q.trace)
		return codeError(code, func() string { return fmt.Sprintf("asking %s with %s", r.publicPath(), nameOf(message)) })
	})
}

// GracefulStop stops an actor on any node, and waits until it has stopped. message makes the actor stop. Usually
// this is PoisonPill{}, which the actor handles after the messages that it already has.
//
// GracefulStop waits until the deadline of ctx, or for DefaultTimeout if it has none. After ErrTimeout, the
// actor may still stop later.
func (r *Ref) GracefulStop(ctx context.Context, message any) error {
	err := r.checkQuestion(ctx, message)
	if err == nil {
		defer beginWait(ctx).end()
		_, err = r.question(ctx, message, limits{timeout: r.system.world.Left(ctx, DefaultTimeout)}, func(q question, correlation uint64) error {
			return takeError(raw.Dispatcher_graceful_stop(
				r.system.dispatcher, q.target, correlation, q.number, q.data, q.timeout, q.trace))
		})
	}
	if errors.Is(err, ErrTimeout) {
		return &Error{Code: CodeTimeout, Message: fmt.Sprintf("%s had not stopped in time after %s", r.publicPath(), nameOf(message))}
	}
	return err
}

// question is a message that expects a reply, for the C interface. timeout is in milliseconds.
type question struct {
	target  uintptr
	number  int
	data    []byte
	timeout int64
	within  uintptr
	trace   []byte
}

// checkQuestion returns why a message that expects a reply must not be sent.
func (r *Ref) checkQuestion(ctx context.Context, message any) error {
	if err := r.check(); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return r.gaveUp(causeOf(ctx), message)
	}
	if actor := actorOf(ctx); actor != nil && actor.executor.Load() != nil && r.Equal(&actor.self) {
		return &Error{Code: CodeInvalidState, Message: fmt.Sprintf(
			"%s asks itself with %s while it handles a message: it takes the question only after that. "+
				"Tell it, or call the function that answers", r, nameOf(message))}
	}
	return nil
}

// send encodes a message that expects a reply, and passes it to a function of the C interface.
func (r *Ref) send(ctx context.Context, message any, l limits, send func(question) error) error {
	handle, err := r.use()
	if err != nil {
		return err
	}
	defer r.release()
	number, data, err := r.system.encode(message)
	if err != nil {
		return err
	}
	defer data.free()
	if step := stepOf(ctx, actorOf(ctx)); step != nil {
		var held uintptr
		if err := takeError(raw.Step_ask_target(step.actor.handle, handle, &held)); err != nil {
			return err
		}
		defer raw.Ref_free(held)
		handle = held
	}
	return l.useWithin(func(within uintptr) error {
		return send(question{target: handle, number: number, data: data.Bytes(), timeout: milliseconds(l.timeout), within: within,
			trace: data.trace(r.system.traceOf(ctx))})
	})
}

// question gives a message to the engine, and waits for the reply.
func (r *Ref) question(ctx context.Context, message any, l limits, send func(q question, correlation uint64) error) (any, error) {
	s := r.system
	w := waiters.Get().(*waiter)
	correlation, others, err := s.asks.open(w.answers)
	if err != nil {
		return nil, err
	}
	if err := r.send(ctx, message, l, func(q question) error { return send(q, correlation) }); err != nil {
		s.asks.take(correlation)
		return nil, err
	}
	actorOf(ctx).beforeBlocking()
	// The reply of a Go actor needs the goroutine that polls anyway. Many asks are faster if it takes their replies in batches.
	if r.cell() == nil && others < manyAsks {
		s.poller.await(correlation)
	}
	return r.await(ctx, message, w, nil, func(cause Code) bool { return s.withdraw(correlation, cause) })
}

// withdraw ends an ask of the engine for its caller. It returns false if an answer is on its way.
func (s *System) withdraw(correlation uint64, cause Code) bool {
	if s.asks.take(correlation) == nil {
		return false
	}
	s.cancelAsk(correlation, cause)
	return true
}

// cancelAsk makes the engine end an ask or a stream.
func (s *System) cancelAsk(correlation uint64, cause Code) {
	cancel := func() { raw.Dispatcher_cancel(s.dispatcher, correlation) }
	if cause == CodeTimeout && s.world == nil {
		time.AfterFunc(rounding, cancel) // so that the receiver sees a timeout
	} else {
		cancel()
	}
}

// await waits for an answer. When ctx ends first, it calls withdraw, which returns false if the answer came in this moment.
// direct is nil unless the message was direct.
func (r *Ref) await(ctx context.Context, message any, w *waiter, direct *directAsk, withdraw func(cause Code) bool) (any, error) {
	s := r.system
	if s.world != nil {
		s.world.Wait(func() bool { return len(w.answers) > 0 || ctx.Err() != nil }, simulation.Forever)
	}
	var got answer
	if done := ctx.Done(); done == nil {
		got = <-w.answers
	} else {
		select {
		case got = <-w.answers:
		case <-done:
			cause := causeOf(ctx)
			if cause == CodeTimeout && s.world == nil && w.awaitTimeout(direct, &got) {
				break
			}
			if withdraw(cause) {
				w.direct.Store(nil)
				return nil, r.gaveUp(cause, message)
			}
			got = <-w.answers
		}
	}
	w.direct.Store(nil)
	waiters.Put(w)
	return s.valueOf(got)
}

// awaitTimeout waits for the engine to time an ask out, because only its error says where the message is. It returns
// false if there is no answer soon.
func (w *waiter) awaitTimeout(direct *directAsk, got *answer) bool {
	if direct != nil && direct.state.Load() == askPending {
		_ = direct.promote() // A failure is an answer too.
	}
	select {
	case *got = <-w.answers:
		return true
	case <-time.After(25 * rounding):
		return false
	}
}

// valueOf returns the reply or the error of an answer.
func (s *System) valueOf(got answer) (any, error) {
	if got.value != nil {
		return got.value, nil
	}
	if got.kind == int32(raw.DELIVERY_FAILURE) {
		return nil, got.failure()
	}
	return s.decode(got.number, got, got.data)
}

// causeOf returns why a context has ended: CodeTimeout or CodeCanceled.
func causeOf(ctx context.Context) Code {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return CodeTimeout
	}
	return CodeCanceled
}

// gaveUp returns the error of an ask whose caller has given up.
func (r *Ref) gaveUp(cause Code, message any) error {
	if cause == CodeTimeout {
		return &Error{Code: cause, Message: fmt.Sprintf("%s did not reply to %s in time", r.publicPath(), nameOf(message))}
	}
	return &Error{Code: cause, Message: fmt.Sprintf("asking %s with %s: %v", r.publicPath(), nameOf(message), context.Canceled)}
}

// milliseconds converts a duration for the C interface. It rounds up, and returns at least 1.
func milliseconds(duration time.Duration) int64 {
	duration = min(max(duration, time.Millisecond), math.MaxInt64-time.Millisecond)
	return int64((duration + time.Millisecond - 1) / time.Millisecond)
}
