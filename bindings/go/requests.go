package motet

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"motet.dev/motet/internal/raw"
)

// Discovery finds the first nodes of a cluster when there are no fixed seed nodes. Set it with
// Cluster.SetDiscovery.
type Discovery interface {
	// Lookup returns the addresses of nodes. The address of this node may be one of them. Each call has its own
	// goroutine, and a context that ends with the system. An error is logged, and the node tries again later.
	Lookup(ctx context.Context) ([]string, error)
}

// requestKey marks the context of a request, which cannot wait for the end of its own system.
type requestKey struct{}

// requests answers the requests of the engine to the program: shutdown tasks and addresses.
type requests struct {
	sync.Mutex
	// tasks are the shutdown tasks that have not begun.
	tasks     map[uint64]func(ctx context.Context) error
	discovery Discovery
	// ctx is the context of all requests. It is canceled when the system has closed.
	ctx    context.Context
	cancel context.CancelFunc
	// reason is the reason for the shutdown, after the system has closed.
	reason atomic.Int32
}

func (r *requests) init() {
	r.tasks = map[uint64]func(ctx context.Context) error{}
	r.ctx, r.cancel = context.WithCancel(context.WithValue(context.Background(), requestKey{}, true))
}

func (r *requests) takeTask(number uint64) func(ctx context.Context) error {
	r.Lock()
	defer r.Unlock()
	task := r.tasks[number]
	delete(r.tasks, number)
	return task
}

// begin answers a request.
func (r *requests) begin(s *System, d *delivery) {
	answer, category := r.lookUp, "cluster"
	if d.kind == int32(raw.DELIVERY_TASK) {
		task := r.takeTask(d.correlation)
		answer, category = func() (string, error) { return "", task(r.ctx) }, "system"
	}
	number := d.correlation
	s.world.Go(func() {
		code, text := s.answerOf(category, answer)
		raw.Dispatcher_answer(s.dispatcher, number, int(code), escapeNul(text))
	})
}

func (s *System) answerOf(category string, answer func() (string, error)) (code Code, text string) {
	defer func() {
		if reason := recover(); reason != nil {
			s.logPanic(category, "a request of the engine", reason)
			code, text = CodeFailed, fmt.Sprintf("panic: %v", reason)
		}
	}()
	text, err := answer()
	if err != nil {
		return failureOf(err)
	}
	return CodeOK, text
}

func (r *requests) lookUp() (string, error) {
	r.Lock()
	discovery := r.discovery
	r.Unlock()
	addresses, err := discovery.Lookup(r.ctx)
	return strings.Join(addresses, ","), err
}

// end releases what the program has given to a closed system.
func (r *requests) end(s *System) {
	r.reason.Store(int32(raw.Shutdown_reason(s.handle)))
	r.cancel()
}
