package motet

import (
	"context"
	"fmt"
	"reflect"

	"motet.dev/motet/internal/raw"
)

// Call returns the call of a method, and sends nothing. method is a method expression:
//
//	balance, err := motet.Call(ada, (*Account).Deposit, Sum{10}).Ask(ctx)
//
// The result can be asked, told or posted, also from a method with Context.PostCall, or be the message of a reminder or a timer.
// If method is any other function, all of these return ErrInvalid. A method calls another one of its own instance as usual in Go.
func Call[T, P, R any](target EntityRef[T], method func(T, *Context, P) (R, error), parameters P) Invocation[R] {
	return Invocation[R]{target.invoke(method, parameters)}
}

// CallStream calls a method that sends a stream, and returns its items. All else is as for Stream.
//
// The actor handles nothing else until the method has returned. When the reader leaves, send returns an error. The method may
// read a durable entity, but a change makes the stream fail.
func CallStream[T, P, Item any](
	ctx context.Context, target EntityRef[T], method func(T, *Context, P, func(Item) error) error, parameters P, options StreamOptions,
) (*Items[Item], error) {
	call := target.invoke(method, parameters)
	if call.err != nil {
		return nil, call.err
	}
	return streamOf(ctx, call.target, call.message, options, DefaultStreamTimeout, func(got answer) (Item, error) {
		reply, err := call.target.system.valueOf(got)
		return resultOf[Item](call, reply, err)
	})
}

// invocation is a call without the type of its result.
type invocation struct {
	target  *Ref
	method  *method
	message any
	// err is the result of each use.
	err error
}

func (r EntityRef[T]) invoke(expression, parameters any) invocation {
	if err := r.check(); err != nil {
		return invocation{err: err}
	}
	m, err := r.class.methodOf(expression)
	if err == nil && r.ref != nil && r.ref.system != nil {
		err = r.ref.system.adopt(r.class)
	}
	if err != nil {
		return invocation{err: err}
	}
	return invocation{target: r.ref, method: m, message: m.callWith(reflect.ValueOf(parameters))}
}

// Invocation is the call of a method with the result R, which Call returns. It can be used more than once.
type Invocation[R any] struct{ call invocation }

// Callable is an Invocation with any result.
type Callable interface{ untyped() invocation }

func (i Invocation[R]) untyped() invocation { return i.call }

// Ask runs the method, and returns its result. If the entity is durable, its changes are committed by then. The time limit and the
// errors are those of the function Ask. If the method has refused, the error is that Refusal for errors.Is and errors.As.
func (i Invocation[R]) Ask(ctx context.Context) (R, error) {
	reply, err := any(nil), i.call.err
	if err == nil {
		reply, err = i.call.target.request(ctx, i.call.message)
	}
	return resultOf[R](i.call, reply, err)
}

// PostForReply is Ask with an idempotency key, for a durable entity. The method takes effect once, and each call with this id returns
// the same result or refusal. See the function PostForReply.
func (i Invocation[R]) PostForReply(ctx context.Context, id string) (R, error) {
	reply, err := any(nil), i.call.err
	if err == nil {
		reply, err = PostForReply[any](ctx, i.call.target, i.call.message, id)
	}
	return resultOf[R](i.call, reply, err)
}

// Post stores the call for a durable entity, which runs it later. id is an idempotency key, or "". See Ref.Post. A method uses
// Context.PostCall instead, which is a part of its step. With the context of a durable one, an empty id is ErrInvalidState.
func (i Invocation[R]) Post(ctx context.Context, id string) error {
	if i.call.err != nil {
		return i.call.err
	}
	if step := stepOf(ctx, actorOf(ctx)); id == "" && step != nil && step.hasFields {
		return &Error{Code: CodeInvalidState, Message: i.call.method.title +
			": Post is not a part of this step, so it would take effect with each attempt: use Context.PostCall, or an idempotency key"}
	}
	return i.call.target.Post(ctx, i.call.message, id)
}

// Tell sends the call as Ref.Tell does, but without a sender. So its result is dropped.
func (i Invocation[R]) Tell(ctx context.Context) error {
	if i.call.err != nil {
		return i.call.err
	}
	return i.call.target.TellAs(ctx, nil, i.call.message)
}

// resultOf returns the result in a reply, unless there is an error.
func resultOf[R any](call invocation, reply any, err error) (result R, _ error) {
	if err != nil {
		return result, err
	}
	if reflect.TypeOf(reply) == call.method.reply.goType || reply == any(Posted{}) {
		if result, ok := unwrapped[R](reply); ok {
			return result, nil
		}
	}
	if untyped, ok := reply.(Message); ok {
		return result, call.mismatch(untyped.Type)
	}
	return result, call.mismatch(nameOf(reply))
}

func (i invocation) mismatch(found string) error {
	return &Error{Code: CodeTypeMismatch, Message: fmt.Sprintf("%s replied %s, wanted was %s", i.target.publicPath(), found, i.method.reply.name)}
}

// unwrapped returns the result in the reply of a method. Posted is the reply of a plain handler that has sent none.
func unwrapped[R any](reply any) (result R, ok bool) {
	var content any = None{}
	if _, isPosted := reply.(Posted); !isPosted {
		content = reflect.ValueOf(reply).Field(0).Interface()
	}
	result, ok = content.(R)
	return result, ok || content == nil && typeFor[R]().Kind() == reflect.Interface
}

// PostOption is an option of Context.PostCall and Context.StartTask.
type PostOption func(*outcomes)

// outcomes are the calls of which one follows a post or a task; nil for none.
type outcomes struct{ done, failed Callable }

// Done names the call that follows when the posted method or the task has succeeded.
func Done(call Callable) PostOption { return func(o *outcomes) { o.done = call } }

// Failed names the call that follows when the posted method has refused, or its post was parked or discarded. The post can never run
// afterwards. For a task, it follows a refusal, the last attempt, or the timeout. Without this option, the log reports the failure.
func Failed(call Callable) PostOption { return func(o *outcomes) { o.failed = call } }

// PostCall stores the call of a method with this step. It takes effect once, in the order of this sender. Then either the call
// of Done or that of Failed comes back as a post:
//
//	ctx.PostCall(credit, motet.Failed(motet.Call(Accounts.Self(ctx), (*Account).Deposit, sum)))
//
// If their parameters have a field Outcome, Motet fills it: with the result for Done, and with a Failure for Failed. No other
// caller can run such a method. A type that cannot take the outcome is ErrTypeMismatch.
//
// Both must be calls of this entity, or the result is ErrInvalid. The targets and the other errors are those of Post. Each
// error drops the step.
func (c *Context) PostCall(call Callable, options ...PostOption) error {
	var then outcomes
	for _, option := range options {
		option(&then)
	}
	return c.step.use("PostCall", func(actor uintptr, step int64) error {
		posted := call.untyped()
		return c.encodeCalls(posted, then, func(numbers [3]int, data [3][]byte) error {
			target, err := posted.target.use()
			if err != nil {
				return err
			}
			defer posted.target.release()
			return takeError(raw.Step_post_call(actor, step, target, numbers[0], data[0], numbers[1], data[1], numbers[2], data[2], c.trace.bytes()))
		})
	})
}

// encodeCalls passes a call, and those of Done and Failed, to a function of the C interface. A missing one has the number 0.
func (c *Context) encodeCalls(call invocation, then outcomes, use func(numbers [3]int, data [3][]byte) error) (err error) {
	if call.err != nil {
		return call.err
	}
	if err = c.System().adopt(call.method.class); err != nil {
		return err
	}
	var numbers [3]int
	var data [3][]byte
	for i, message := range [...]any{call.message, then.done, then.failed} {
		if message == nil {
			continue
		}
		var encoded *payload
		if message, err = c.ownMessage("the call of Done or Failed", message); err == nil {
			numbers[i], encoded, err = c.System().encode(message)
		}
		if err != nil {
			return err
		}
		defer encoded.free()
		data[i] = encoded.Bytes()
	}
	return use(numbers, data)
}

// ownMessage returns the message of a call, which must be one of this actor. It returns any other message as it is.
func (c *Context) ownMessage(use string, message any) (any, error) {
	callable, ok := message.(Callable)
	if !ok {
		return message, nil
	}
	call := callable.untyped()
	if call.err == nil && !c.Self().Equal(call.target) {
		return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf(
			"%s must be a call of %s itself, not of %s: use Entity.Self", use, c.Self().publicPath(), call.target.publicPath())}
	}
	return call.message, call.err
}

// Failure is the outcome that the call of Failed gets: the refusal of the method, or the error that has ended its attempts.
type Failure struct {
	Code  Code   `msgpack:"code"`
	Error string `msgpack:"error"`
}

// Err returns the failure as an *Error, in which errors.Is and errors.As find a Refusal.
func (f Failure) Err() error { return &Error{Code: f.Code, Message: f.Error} }
