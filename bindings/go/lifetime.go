package motet

import (
	"context"
	"sync/atomic"
	"time"
)

// lifetime is the context of one instance of an actor. It acts as context.WithCancel of the system's context, but
// creates that only when it is needed, because most actors never use it.
type lifetime struct {
	// present has the same values and the same error at this moment.
	present atomic.Pointer[cancelable]
}

// cancelable is a context with its cancel function. That of the system, which all instances share, has none.
type cancelable struct {
	context.Context
	cancel context.CancelFunc
}

// own returns the context that belongs only to this instance.
func (l *lifetime) own() *cancelable {
	if shared := l.present.Load(); shared.cancel == nil {
		ctx, cancel := context.WithCancel(shared.Context)
		if !l.present.CompareAndSwap(shared, &cancelable{ctx, cancel}) {
			cancel()
		}
	}
	return l.present.Load()
}

// cancel cancels the context. Unless the instance has its own, it becomes one that is canceled already.
func (l *lifetime) cancel(canceled *cancelable) {
	if shared := l.present.Load(); shared.cancel != nil || !l.present.CompareAndSwap(shared, canceled) {
		l.present.Load().cancel()
	}
}

func (l *lifetime) Deadline() (time.Time, bool) { return l.present.Load().Deadline() }
func (l *lifetime) Done() <-chan struct{}       { return l.own().Done() }
func (l *lifetime) Err() error                  { return l.present.Load().Err() }
func (l *lifetime) Value(key any) any           { return l.present.Load().Value(key) }
