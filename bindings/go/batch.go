package motet

import "motet.dev/motet/internal/raw"

// BatchMember is one message of a batch. Its Context has the sender, the trace and the call of this message.
type BatchMember[T any] struct {
	*Context
	Message T
}

// Batch returns the current message, and takes the waiting ones of its type that are directly behind it. These are at
// most as many as MailboxOptions.BatchSize of the actor says, which must be set. Batch does not wait for further messages.
// message is the current message, and gives the result its type.
//
//	case Embed:
//		for _, job := range motet.Batch(ctx, message) {
//			err = job.Reply(...) // An *Error fails only this member.
//		}
//
// A message that does not fit its type, or whose caller has given up, is a dead letter and not a member. The result of the
// handler applies to all members. If it fails, the actor fails once, and so does each ask without a reply. But if the actor
// resumes, as it does in a worker process, each of these asks is handled again, alone.
//
// Afterwards ctx has no call: only asks with the Context of a member inherit one. Call Batch only inside a handler, before
// it passes ctx to another goroutine.
func Batch[T any](ctx *Context, message T) []BatchMember[T] {
	if ctx.envelope == nil || ctx.direct || ctx.step != nil {
		return []BatchMember[T]{{ctx, message}}
	}
	taken := ctx.cell.deliveries
	if taken.members == nil {
		ctx.cell.takeBatch(ctx, message)
	}
	members := make([]BatchMember[T], len(taken.members))
	for i, member := range taken.members {
		members[i] = BatchMember[T]{member.Context, member.Message.(T)}
	}
	return members
}

// takeBatch makes the current delivery and the later ones members. The last member becomes the current delivery.
func (c *cell) takeBatch(ctx *Context, message any) {
	taken := c.deliveries
	first := c.contextOf(ctx.record)
	first.call, first.envelope, first.streams, ctx.call = ctx.call, ctx.envelope, ctx.streams, nil
	taken.members = []BatchMember[any]{{first, message}}
	if c.state != nil || int(first.record.number) < raw.TYPE_FIRST_USER { // An actor with direct messages has no batch-size.
		return
	}
	var leftOut []func()
	for i := taken.handled + 1; i < len(taken.records) && taken.records[i].number == first.record.number; i++ {
		member := c.contextOf(taken.records[i])
		member.envelope = ctx.envelope
		message, reason, ok := c.admit(member)
		if !ok {
			leftOut = append(leftOut, func() { c.unhandled(member, reason) })
			continue
		}
		for _, report := range leftOut { // Those behind the last member are ordinary deliveries.
			report()
		}
		c.executor.Load().meter.count(c, member.call != nil)
		leftOut, taken.handled, taken.members = nil, i, append(taken.members, BatchMember[any]{member, message})
	}
}

// handledBy returns the contexts of the messages that the handler with this context has taken.
func (d *deliveries) handledBy(ctx *Context) []BatchMember[any] {
	if d.members != nil {
		return d.members
	}
	return []BatchMember[any]{{Context: ctx}}
}

// endHandler ends the contexts of the messages of a handler. After the failure of a batch, the engine deals with its asks.
func (d *deliveries) endHandler(ctx *Context, code Code) {
	if code != CodeOK && len(d.members) > 1 {
		raw.Dispatcher_fail_batch(ctx.cell.self.system.dispatcher, ctx.cell.number, int(d.members[0].record.index))
	}
	for _, member := range d.handledBy(ctx) {
		if delivered, ok := member.call.(*deliveredCall); ok {
			delivered.handled()
		}
		member.envelope = nil
	}
	d.members = nil
}
