package motet

import (
	"fmt"

	"motet.dev/motet/internal/raw"
)

// Stash keeps the current message for later. It can be any message, also a Terminated or that of a timer. Stashed
// messages survive a restart, and become dead letters when the actor stops.
//
// It returns ErrMailboxFull if the stash is full. If the handler returns that error, the message becomes a dead letter,
// and the actor continues. Call it only inside a handler. In a class, it returns ErrInvalidState.
func (c *Context) Stash() error {
	if c.cell.class != nil {
		return &Error{Code: CodeInvalidState, Message: "a class cannot stash: keep what must wait in a field, and return the result"}
	}
	if err := c.checkMessage("Stash"); err != nil {
		return err
	}
	if c.envelope.message == nil {
		return c.stash(int(c.record.number), c.data())
	}
	number, data, err := c.System().encode(c.envelope.message)
	if err == nil {
		defer data.free()
	}
	if !c.direct && (err != nil || number < raw.TYPE_FIRST_USER) {
		return c.stashTick()
	}
	if err != nil {
		return err
	}
	return c.stash(number, data.Bytes())
}

func (c *Context) stash(number int, bytes []byte) error {
	var code int
	if c.direct {
		code = raw.Direct_stash(c.cell.self.handle, c.senderHandle(), number, bytes, c.trace.bytes())
	} else {
		code = raw.Dispatcher_stash(c.System().dispatcher, c.cell.number, c.senderHandle(), number, bytes, c.trace.bytes())
	}
	return codeError(code, func() string { return fmt.Sprintf("stashing a %s", c.System().typeName(number)) })
}

// UnstashAll puts all stashed messages back in front of the waiting ones, in their order. It returns their number.
// Call it only inside a handler.
func (c *Context) UnstashAll() int {
	count := raw.Dispatcher_unstash_all(c.System().dispatcher, c.cell.number)
	if count <= 0 {
		return 0
	}
	c.cell.unstashed = true
	return int(count)
}
