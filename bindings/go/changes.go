package motet

import (
	"context"
	"fmt"
	"sync"

	"motet.dev/motet/internal/simulation"
)

// mostUnread is the number of keys with unread changes at which Changes fail.
const mostUnread = 1_000_000

// requestOf asks on behalf of a handle.
func requestOf[Reply any](ctx context.Context, target *Ref, message any) (Reply, error) {
	ctx, cancel := withDefaultTimeout(ctx, DefaultTimeout)
	defer cancel()
	return Ask[Reply](ctx, target, message)
}

// Changes is a subscription to a value, or to the entries of a map. It begins with the present state. A slow reader
// blocks nothing: it gets only the latest value of each key.
//
// The subscription ends with the context that it was created with, or with the system. Cancel that context when the
// changes are no longer needed. One goroutine at a time may read them.
type Changes[T any] struct {
	system *System
	key    func(T) string // nil: there is one value
	ready  chan struct{}  // has an element after each change of the fields below

	mutex  sync.Mutex
	order  []string
	unread map[string]T
	ended  error
}

// Next waits for the next change, at most until ctx ends. It also works in a handler and in a test kit.
//
// After the last change, it returns why the subscription has ended: ErrClosed for the system, the error of its
// context, ErrStopped if the map has stopped, or the failure with which the map has rejected it.
func (c *Changes[T]) Next(ctx context.Context) (T, error) {
	world, left := c.system.world, c.system.world.Left(ctx, simulation.Forever)
	begin := world.Now()
	for {
		value, found, err := c.take()
		if found || err != nil {
			return value, err
		}
		actorOf(ctx).beforeBlocking()
		world.Wait(func() bool { return len(c.ready) > 0 || ctx.Err() != nil }, left-(world.Now()-begin))
		if world != nil && len(c.ready) == 0 && ctx.Err() == nil { // The deadline has passed in simulated time.
			return value, context.DeadlineExceeded
		}
		select {
		case <-c.ready:
		case <-ctx.Done():
			return value, ctx.Err()
		}
	}
}

func (c *Changes[T]) take() (value T, found bool, err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if len(c.order) == 0 {
		return value, false, c.ended
	}
	value = c.unread[c.order[0]]
	delete(c.unread, c.order[0])
	c.order = c.order[1:]
	return value, true, nil
}

// put returns false if too many keys are unread.
func (c *Changes[T]) put(value T) bool {
	key := ""
	if c.key != nil {
		key = c.key(value)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.ended == nil {
		if _, waits := c.unread[key]; !waits {
			c.order = append(c.order, key)
		}
		c.unread[key] = value
		wake(c.ready)
	}
	return len(c.order) < mostUnread
}

func (c *Changes[T]) end(reason error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.ended == nil {
		c.ended = reason
		wake(c.ready)
	}
}

// subscribeTo spawns the actor of a subscription. subscribe sends the request, in that actor.
func subscribeTo[M, T any](
	ctx context.Context, source *Ref, subscribe func(*Context) error, read func(M) T, key func(T) string,
) (*Changes[T], error) {
	if _, err := source.use(); err != nil {
		return nil, err
	}
	defer source.release()
	system := source.system
	changes := &Changes[T]{system: system, key: key, ready: make(chan struct{}, 1), unread: map[string]T{}}
	actor := &changeReader[M, T]{source: source.String(), subscribe: subscribe, read: read, changes: changes}
	subscriber, err := system.Spawn(Props{New: func() Actor { return actor }}, "")
	if err != nil {
		return nil, err
	}
	system.world.Go(func() {
		defer subscriber.Close()
		if system.awaitDone(ctx) {
			_ = actor.PostStop(nil) // An actor that is cut off calls no hook.
			return
		}
		changes.end(ctx.Err())
		_ = subscriber.Stop()
	})
	return changes, nil
}

// changeReader takes each change at once, so a slow reader blocks neither a mailbox nor the close of the system.
type changeReader[M, T any] struct {
	source    string
	subscribe func(*Context) error
	read      func(M) T
	changes   *Changes[T]
	last      string
}

func (r *changeReader[M, T]) PreStart(ctx *Context) error {
	if code, reason := failureOf(r.subscribe(ctx)); code != CodeOK {
		return r.fail(ctx, code, reason)
	}
	return nil
}

func (r *changeReader[M, T]) Receive(ctx *Context, message any) error {
	switch message := message.(type) {
	case *Error:
		return r.fail(ctx, message.Code, message.Message)
	case Terminated:
		return r.fail(ctx, CodeStopped, "it has stopped, or its node was lost")
	case M:
		value := r.read(message)
		if !r.repeats(message, value) && !r.changes.put(value) {
			return r.fail(ctx, CodeQueueFull, fmt.Sprintf("the reader has not taken the changes of %d keys", mostUnread))
		}
		return nil
	}
	return ErrUnhandled
}

// repeats returns whether a value is unchanged. A map also reports changes of other values at its key.
func (r *changeReader[M, T]) repeats(message M, value T) bool {
	if _, merges := any(message).(MergedData); !merges {
		return false
	}
	before := r.last
	r.last = fmt.Sprintf("%#v", value) // not the value itself, which the reader may change
	return r.last == before
}

func (r *changeReader[M, T]) PostStop(*Context) error {
	r.changes.end(errSystemClosed())
	return nil
}

func (r *changeReader[M, T]) fail(ctx *Context, code Code, reason string) error {
	r.changes.end(&Error{Code: code, Message: fmt.Sprintf("the changes of %s end: %s", r.source, reason)})
	return ctx.Self().Stop()
}
