package motet

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"time"

	"motet.dev/motet/internal/raw"
)

// DefaultStreamTimeout is how long a whole stream may take if its context has no deadline.
const DefaultStreamTimeout = 60 * time.Second

// StreamOptions are the options of Stream.
type StreamOptions struct {
	// Window is how many items the producer may send that were not read yet: 1 to 65,536; 0 stands for 256. The producer
	// also waits while these have 1 MiB or more, or 64 KiB before the first one is read.
	Window int
	// Silence makes the stream fail with ErrTimeout if all items were read, and none comes for this time. 0: no such limit.
	Silence time.Duration
}

// Stream sends a message, and returns the stream of its replies. The receiver sends them with Context.ReplyStream. An
// ordinary reply is a stream of one item. Item is as the type of a reply of Ask.
//
//	tokens, err := motet.Stream[Token](ctx, model, Generate{text}, motet.StreamOptions{})
//	if err != nil {
//		return err
//	}
//	defer tokens.Close()
//	for tokens.Next() {
//		fmt.Print(tokens.Value().Text)
//	}
//	return tokens.Err()
//
// The deadline of ctx is that of the whole stream; without one, it has DefaultStreamTimeout, or inherits the deadline of the
// handler's call as Ask does. It is canceled when ctx ends. After a deadline, the items that have arrived can still be
// read. Stream does not wait, so Items.Err reports most errors.
func Stream[Item any](ctx context.Context, target *Ref, message any, options StreamOptions) (*Items[Item], error) {
	return streamOf(ctx, target, message, options, DefaultStreamTimeout, func(got answer) (item Item, err error) {
		reply, err := target.system.valueOf(got)
		if err != nil {
			return item, err
		}
		return replyAs[Item](target, reply)
	})
}

func streamOf[Item any](
	ctx context.Context, target *Ref, message any, options StreamOptions, defaultTimeout time.Duration, read func(answer) (Item, error),
) (*Items[Item], error) {
	opened, err := target.openStream(ctx, message, options, defaultTimeout)
	if err != nil {
		return nil, err
	}
	items := &Items[Item]{reader: opened, read: read}
	if target.system.world == nil { // A cleanup would run outside of the turns of a test kit.
		runtime.AddCleanup(items, func(r *reader) { r.leave(CodeCanceled) }, opened)
	}
	return items, nil
}

// Items is a stream of replies. Use it in one goroutine at a time; only Close may be called from any.
type Items[Item any] struct {
	reader *reader
	read   func(answer) (Item, error)
	value  Item
	err    error
	ended  bool
}

// Next waits for the next item. It returns false after the last one, and after an error. If the producer has failed, the
// items that have arrived come first. An item of another type ends the stream with ErrTypeMismatch.
func (i *Items[Item]) Next() bool {
	if i.ended {
		return false
	}
	var none Item
	got, isItem, err := i.reader.next()
	if i.value = none; isItem {
		i.value, err = i.read(got)
	}
	if i.ended, i.err = err != nil || !isItem, err; i.ended {
		i.Close()
	}
	return !i.ended
}

// Value returns the item of the last Next.
func (i *Items[Item]) Value() Item { return i.value }

// Err returns why Next has returned false; nil if the stream was complete. The errors are those of Ask. After Close, it is
// ErrCanceled.
func (i *Items[Item]) Err() error { return i.err }

// Close cancels the stream unless it has ended, which stops its producer. It may be called more than once. Without it, the
// garbage collector cancels the stream.
func (i *Items[Item]) Close() { i.reader.leave(CodeCanceled) }

// reader keeps the items of a stream until they are read. The window limits them.
type reader struct {
	ctx         context.Context
	target      *Ref
	message     any
	correlation uint64
	// changed has an item after a change of the fields below. over is closed when the engine has nothing more to deliver.
	changed, over chan struct{}

	mutex sync.Mutex
	// arrived are the items, and then the end.
	arrived []answer
	// left is why the program has left the stream; CodeOK until then.
	left Code
}

func (r *Ref) openStream(ctx context.Context, message any, options StreamOptions, defaultTimeout time.Duration) (*reader, error) {
	if options.Window < 0 || options.Window > raw.STREAM_MAX_WINDOW || options.Silence < 0 {
		return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf(
			"stream options %+v: use a Window of 0 to %d, and a Silence of 0 or more", options, raw.STREAM_MAX_WINDOW)}
	}
	window, silence := int64(cmp.Or(options.Window, raw.STREAM_WINDOW)), int64(0)
	if options.Silence > 0 {
		silence = milliseconds(options.Silence)
	}
	if err := r.checkQuestion(ctx, message); err != nil {
		return nil, err
	}
	l, _, err := r.limitsOf(ctx, message, defaultTimeout)
	if err != nil {
		return nil, err
	}
	s := r.system
	opened := &reader{ctx: ctx, target: r, message: message, changed: make(chan struct{}, 1), over: make(chan struct{})}
	if opened.correlation, err = s.asks.follow(opened.receive); err != nil {
		return nil, err
	}
	if err = r.send(ctx, message, l, func(q question) error {
		code := raw.Dispatcher_stream(s.dispatcher, q.target, opened.correlation, q.number, q.data, q.timeout, window, silence, q.within, q.trace)
		return codeError(code, func() string { return fmt.Sprintf("asking %s with %s for a stream", r.publicPath(), nameOf(message)) })
	}); err != nil {
		s.asks.follower(opened.correlation, true)
		return nil, err
	}
	if ctx.Done() != nil {
		s.world.Go(func() {
			if !s.awaitSignal(ctx, opened.over) {
				opened.leave(causeOf(ctx))
			}
		})
	}
	return opened, nil
}

// receive takes an item or the end from the engine.
func (r *reader) receive(got answer) {
	r.mutex.Lock()
	if r.left == CodeOK {
		r.arrived = append(r.arrived, got)
	}
	r.mutex.Unlock()
	if got.kind != int32(raw.DELIVERY_ITEM) {
		close(r.over)
	}
	wake(r.changed)
}

// leave ends the stream for the program. A timeout comes behind what has arrived.
func (r *reader) leave(cause Code) {
	r.mutex.Lock()
	first := r.left == CodeOK
	if cause != CodeTimeout {
		r.left, r.arrived = cause, nil
	} else if first {
		r.left = cause
	}
	r.mutex.Unlock()
	if first {
		wake(r.changed)
		r.target.system.cancelAsk(r.correlation, cause)
	}
}

// next waits for an item, or for the end.
func (r *reader) next() (_ answer, isItem bool, _ error) {
	s := r.target.system
	for {
		if r.ctx.Err() != nil {
			r.leave(causeOf(r.ctx))
		}
		switch got, left := r.take(); {
		case got.kind == int32(raw.DELIVERY_ITEM):
			raw.Dispatcher_read(s.dispatcher, r.correlation, 1)
			return got, true, nil
		case got.kind == int32(raw.DELIVERY_FAILURE):
			return got, false, got.failure()
		case got.kind == int32(raw.DELIVERY_REPLY):
			return got, false, nil
		case left == CodeTimeout:
			return got, false, &Error{Code: left, Message: fmt.Sprintf("the stream of %s for %s has not ended in time", r.target.publicPath(), nameOf(r.message))}
		case left != CodeOK:
			return got, false, r.target.gaveUp(left, r.message)
		}
		actorOf(r.ctx).beforeBlocking()
		waiting := beginWait(r.ctx)
		s.awaitSignal(r.ctx, r.changed)
		waiting.end()
	}
}

// take removes the first answer. Its kind is 0 if there is none.
func (r *reader) take() (first answer, left Code) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if len(r.arrived) > 0 {
		first, r.arrived[0] = r.arrived[0], answer{}
		r.arrived = r.arrived[1:]
	}
	return first, r.left
}

// wake puts an item into a channel, unless it has one.
func wake(channel chan struct{}) {
	select {
	case channel <- struct{}{}:
	default:
	}
}

// ReplyStream replies to the current message with a stream, which the caller reads with Stream. Call it only inside a
// handler, once.
//
// produce runs in its own goroutine after the handler has returned, so a slow reader does not block the actor. It must
// not use the state of the actor; it can ask the actor instead. It passes each item to send, which waits while the reader
// is behind. The stream ends when produce returns. Its error or panic fails the stream, but not the actor.
//
// The context of produce is as that of Call, but without a sender. When the reader leaves or the actor stops or restarts,
// it ends, and send returns an error. Use send in one goroutine at a time.
//
// In the Receive of a durable class, the entity runs nothing else until produce has returned, and the stream cannot change it.
//
// If the caller expects a single reply, its ask fails with ErrInvalidState. If the message is not an ask, ReplyStream
// returns ErrUnhandled. produce is called only if the result is nil.
func (c *Context) ReplyStream(produce func(ctx context.Context, send func(item any) error) error) error {
	if produce == nil {
		return errNilFunction("ReplyStream")
	}
	if err := c.checkMessage("ReplyStream"); err != nil {
		return err
	}
	isStream, err := c.beginStream()
	if err != nil {
		return err
	}
	p := &producer{origin: c, sender: c.call.ref(), produce: produce, ctx: context.WithValue(c.Call(), actorKey{}, nil)}
	if c.step != nil && isStream {
		p.ctx, c.step.producer = c.Call(), p
		return nil
	}
	extras := c.cell.extra()
	extras.producers = append(extras.producers, p)
	return nil
}

// beginStream returns whether the caller reads a stream. If it expects a single reply, its ask fails.
func (c *Context) beginStream() (isStream bool, err error) {
	switch {
	case c.call == nil:
		return false, ErrUnhandled
	case c.streams:
		return false, &Error{Code: CodeInvalidState, Message: "ReplyStream was already called for this message"}
	}
	c.streams = true
	isStream = !c.direct && c.record.flags&uint8(raw.DELIVERY_IS_STREAM) != 0
	if !isStream {
		raw.Call_finish(c.senderHandle()) // It fails the ask.
		c.step.drop("it sends a stream, but its caller expects a single result")
	}
	return isStream, nil
}

// producer sends the items of a stream.
type producer struct {
	origin  *Context
	ctx     context.Context
	sender  *Ref
	produce func(ctx context.Context, send func(item any) error) error
}

// startProducers starts those of the handler that has ended.
func (c *cell) startProducers() {
	if c.extras == nil {
		return
	}
	all := &c.self.system.executors
	for _, p := range c.extras.producers {
		run := p.run
		all.group.Enter()
		all.world.Go(func() { all.group.Run(run) })
	}
	c.extras.producers = nil
}

func (p *producer) run() {
	var failure *Error
	returned := false
	defer func() {
		if !returned {
			code, text := p.origin.cell.interruption(recover(), p.origin.trace)
			failure = &Error{Code: code, Message: text}
		}
		p.end(failure)
	}()
	if err := p.produce(p.ctx, p.send); err != nil && !p.origin.isExcused(err) {
		code, text := failureOf(err)
		failure = &Error{Code: code, Message: text}
	}
	returned = true
}

func (p *producer) send(item any) error {
	if err := p.ctx.Err(); err != nil {
		return err
	}
	s := p.origin.System()
	handle, err := p.sender.use()
	if err != nil {
		return err
	}
	defer p.sender.release()
	number, data, err := s.encode(item)
	if err != nil {
		return err
	}
	defer data.free()
	for {
		code := raw.Call_send_traced(handle, p.origin.cell.self.handle, number, data.Bytes(), data.trace(p.origin.trace))
		if Code(code) != CodeQueueFull {
			return codeError(code, func() string { return fmt.Sprintf("sending %s as an item of a stream", nameOf(item)) })
		}
		changed := make(chan struct{})
		s.waitFor(p.sender, raw.CALL_WRITABLE, func(Code) { close(changed) })
		waiting := beginWait(p.ctx)
		s.awaitSignal(p.ctx, changed)
		if waiting.end(); p.ctx.Err() != nil {
			return p.ctx.Err()
		}
	}
}

// end ends the stream, unless the call has ended. failure may be nil.
func (p *producer) end(failure *Error) {
	handle, err := p.sender.use()
	if err != nil {
		return
	}
	defer p.sender.release()
	if p.origin.Err() != nil { // The producer may have returned nil without all items.
		failure = &Error{Code: CodeStopped, Message: p.origin.Self().publicPath() + " has stopped or restarted before the end of its stream"}
	}
	if failure == nil {
		raw.Call_finish(handle)
	} else if p.origin.step != nil && failure.Code != CodeRefusal { // The engine undoes the step of a refusal.
		p.origin.step.drop(failure.Message)
	} else if p.origin.step != nil {
		_ = p.origin.step.reply(p.origin, failure)
	} else {
		p.origin.failCall(handle, failure)
	}
}

// failCall makes an ask fail whose caller still waits.
func (c *Context) failCall(sender uintptr, failure *Error) {
	if Code(raw.Call_status(sender)) == CodeOK {
		failure.Message = strings.ToValidUTF8(failure.Message, "?")
		_ = c.replyTo(sender, failure) // The caller has its timeout if the system cannot send this.
	}
}
