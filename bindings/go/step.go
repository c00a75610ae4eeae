package motet

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"

	"motet.dev/motet/internal/raw"
)

// durableStep ties the calls that are made with the context of a handler to its step, by the number of that step. The engine
// decides what a late call does.
type durableStep struct {
	// The step is the context of its handler, to notice whether the end of that context can have interrupted it.
	context.Context
	watched atomic.Bool

	actor   *Ref
	number  int64
	callID  string
	attempt int
	// life is nil for the handlers that end an instance, which nothing cancels.
	life *lifetime
	// producer is set by ReplyStream.
	producer *producer
}

// beginStep makes the handler of a context a step.
func (c *Context) beginStep(life *lifetime) {
	actor := c.cell.self.handle
	s := &durableStep{Context: c.Context, actor: c.Self(), number: raw.Step_number(actor)}
	if s.attempt = raw.Step_attempt(actor, s.number); s.attempt != 0 {
		s.callID = raw.Step_message_id(actor, s.number)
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

// use calls a function that needs the step, which may be nil. The engine drops the step after its own errors, and this does the
// same for one that has never reached the engine.
func (s *durableStep) use(name string, call func(actor uintptr, step int64) error) error {
	if s == nil {
		return &Error{Code: CodeInvalidState, Message: name + " needs a durable class: remove the option Durable from its ClassOptions"}
	}
	actor, err := s.actor.use()
	if err != nil {
		return err
	}
	defer s.actor.release()
	if err = call(actor, s.number); err != nil {
		s.drop(err.Error())
	}
	return err
}

// store is use for a function that needs an encoded message.
func (s *durableStep) store(name string, message any, call func(actor uintptr, step int64, number int, data *payload) error) error {
	return s.use(name, func(actor uintptr, step int64) error {
		number, data, err := s.actor.system.encode(message)
		if err != nil {
			return err
		}
		defer data.free()
		return call(actor, step, number, data)
	})
}

func (s *durableStep) reply(ctx *Context, message any) error {
	return s.store("Reply", message, func(actor uintptr, step int64, number int, data *payload) error {
		code := raw.Step_reply(actor, step, ctx.senderHandle(), number, data.Bytes(), data.trace(ctx.trace))
		if ctx.inMethod { // After an error the engine has dropped the step, and tells the caller. That is not a bug of the method.
			return nil
		}
		return codeError(code, func() string { return fmt.Sprintf("replying with %s", nameOf(message)) })
	})
}

// tell gives a message to the engine. If the step is nil, it leaves at once.
func (s *durableStep) tell(target, sender uintptr, number int, data, trace []byte) int {
	if s == nil {
		return raw.Ref_tell_traced(target, sender, number, data, trace)
	}
	defer runtime.KeepAlive(s)
	return raw.Step_tell(s.actor.handle, s.number, target, sender, number, data, trace)
}

// drop keeps the step from being stored, although the actor does not fail. The step may be nil.
func (s *durableStep) drop(reason string) {
	if s != nil {
		raw.Step_abort(s.actor.handle, s.number, escapeNul(reason))
	}
}

// dropIfInterrupted drops the step if a canceled context may have kept its handler from doing all its work. The step may be nil.
func (s *durableStep) dropIfInterrupted(ctx *Context) {
	switch {
	case s == nil || s.life == nil:
	case s.life != ctx.cell.life.Load():
		s.drop("its node has lost the quorum lease, or the method has outlasted its time limit or a grace period")
	case s.watched.Load() && s.life.Err() != nil:
		s.drop("the system has canceled the context of the method, because it closes")
	}
}
