package motet

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"motet.dev/motet/internal/raw"
)

// durableStep is one handler of a durable actor: see docs/internals/actor-runner.md. The engine knows only the present step
// of an actor, so this keeps the goroutines of earlier handlers out of it.
type durableStep struct {
	// The step is the context of its handler, to notice whether the end of that context can have interrupted it.
	context.Context
	watched atomic.Bool

	cell      *cell
	messageID int64
	attempt   int
	// life is nil for the handlers that end an instance, which nothing cancels.
	life *lifetime
	// dropping is set by the goroutine of the handler if the step must not be stored, although the actor does not fail.
	dropping string
	// unhandled is true if the engine has dropped the step already.
	unhandled bool

	// The mutex guards the other fields, and is held during the calls of the engine.
	mutex          sync.Mutex
	ended, dropped bool
	failure        error
	// completed is true once the engine has ended the step too.
	completed bool
}

// beginStep makes the handler of a context a step.
func (c *Context) beginStep(life *lifetime) {
	actor := c.cell.self.handle
	s := &durableStep{Context: c.Context, cell: c.cell, messageID: raw.Step_message_id(actor)}
	if s.messageID != 0 {
		s.attempt = raw.Step_attempt(actor)
	}
	if number := int(c.record.number); number != raw.TYPE_PRE_RESTART && number != raw.TYPE_POST_STOP {
		s.life = life
	}
	c.Context, c.step = s, s
}

func (s *durableStep) Done() <-chan struct{} {
	s.watched.Store(true)
	return s.Context.Done()
}

func (s *durableStep) Err() error {
	s.watched.Store(true)
	return s.Context.Err()
}

// stepOf returns the step in whose handler a context was created; nil if there is none. actor is actorOf(ctx).
func stepOf(ctx context.Context, actor *cell) *durableStep {
	if actor == nil || actor.state != nil { // An actor with direct messages is not durable.
		return nil
	}
	return ctx.Value(handlerKey{}).(*Context).step
}

// use calls a function that needs the step. Its error makes the handler fail. The step may be nil.
func (s *durableStep) use(name string, call func(actor uintptr) error) error {
	if s == nil {
		return &Error{Code: CodeInvalidState, Message: name + " in an actor that is not durable: spawn it with motet.Durable"}
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.ended {
		return &Error{Code: CodeInvalidState, Message: name + " after the handler has returned"}
	}
	err := call(s.cell.self.handle)
	if s.failure == nil {
		s.failure = err
	}
	return err
}

// store is use for a function that needs an encoded message.
func (s *durableStep) store(name string, message any, call func(actor uintptr, number int, data *payload) error) error {
	return s.use(name, func(actor uintptr) error {
		number, data, err := s.cell.self.system.encode(message)
		if err != nil {
			return err
		}
		defer data.free()
		return call(actor, number, data)
	})
}

func (s *durableStep) reply(ctx *Context, message any) error {
	return s.store("Reply", message, func(actor uintptr, number int, data *payload) error {
		code := raw.Step_tell(actor, ctx.senderHandle(), actor, number, data.Bytes(), data.trace(ctx.trace))
		return codeError(code, func() string { return fmt.Sprintf("replying with %T", message) })
	})
}

// send calls a function that holds a message back. The goroutines of a dropped step send nothing.
func (s *durableStep) send(call func(actor uintptr) int) int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	switch {
	case s.cell.self.system.closed.Load():
		return int(CodeClosed)
	case s.dropped:
		return int(CodeNotStored)
	}
	return call(s.cell.self.handle)
}

// tell gives a message to the engine. If the step is nil, it leaves at once.
func (s *durableStep) tell(target, sender uintptr, number int, data, trace []byte) int {
	if s == nil {
		return raw.Ref_tell(target, sender, number, data, trace)
	}
	return s.send(func(actor uintptr) int {
		if !s.completed {
			return raw.Step_tell(actor, target, sender, number, data, trace)
		}
		var behind uintptr // waits for the steps that have ended, and joins no other
		if code, _ := failureOf(takeError(raw.Step_ask_target(actor, target, &behind))); code != CodeOk {
			return int(code)
		}
		defer raw.Ref_free(behind)
		return raw.Ref_tell(behind, sender, number, data, trace)
	})
}

// publish adds an event to the step. The engine would add a late one to another step, which can be dropped.
func (s *durableStep) publish(sender uintptr, number int, data, trace []byte) int {
	return s.send(func(actor uintptr) int {
		if s.ended {
			return int(CodeInvalidState)
		}
		return raw.Step_publish(actor, sender, number, data, trace)
	})
}

// complete completes the turn. The mutex keeps other goroutines from sending ahead of this step, or into the next one.
func (s *durableStep) complete(code Code, text string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.completed = true
	s.cell.complete(code, text)
}

// drop notes that the step must not be stored. The step may be nil.
func (s *durableStep) drop(reason string) {
	if s != nil {
		s.dropping = reason
	}
}

// end ends the step with the result of its handler. It returns the result for the engine.
func (s *durableStep) end(ctx *Context, code Code, text string) (Code, string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.ended, s.dropped = true, true
	if code != CodeOk || s.unhandled {
		return code, text
	}
	if reason := s.interruption(ctx); reason != "" {
		raw.Step_abort(s.cell.self.handle, escapeNul(reason))
		return CodeOk, ""
	}
	if s.failure != nil {
		return failureOf(s.failure)
	}
	s.dropped = false
	return CodeOk, ""
}

// interruption returns why a handler that has not failed may have done only a part of its work; "" if it is complete.
func (s *durableStep) interruption(ctx *Context) string {
	switch {
	case s.dropping != "" || s.life == nil:
		return s.dropping
	case s.life != s.cell.life.Load():
		return "this node has lost the right to act for the cluster while the message was handled"
	case s.watched.Load() && s.life.Err() != nil:
		return "the system has canceled the context of the handler, because it closes"
	case ctx.called.Load() != nil:
		if code, _ := ctx.call.status(); code.isGivenUp() {
			return "its caller has given up"
		}
	}
	return ""
}
