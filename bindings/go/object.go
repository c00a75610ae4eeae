package motet

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"motet.dev/motet/internal/raw"
)

// object is the Actor around an instance of a class. It calls its methods, and keeps its exported fields equal to the state.
// A class of tasks has no state, so its fields are left alone.
type object struct {
	class    *class
	instance any
	// layout is nil until the instance has started. fields is the struct, and number the type of a durable state.
	layout *layout
	fields reflect.Value
	number int
	// initial are the encoded fields of a new instance, and saved those after the last method that has succeeded. Both are own
	// encodings: the stored bytes of another release can differ although the values are equal, and then a read would write.
	initial, saved []byte
	// isLoaded is false until the stored state has been read, and after a read has failed.
	isLoaded bool
	// hasComputed is true while the initial values of this instance must be stored.
	hasComputed bool
	// lacksDefault is true while the state lacks a default that the next instance could compute differently.
	lacksDefault bool
	// dirty is true from the start of a method until its changes are saved.
	dirty bool
}

// receiver is a class that also takes messages which are not calls.
type receiver interface {
	Receive(ctx *EntityContext, message any) error
}

// object returns nil unless the context is that of a running method, hook or Receive of a class.
func (c *Context) object() *object {
	if c.envelope == nil {
		return nil
	}
	found, _ := c.cell.instance.(*object)
	return found
}

func (o *object) Receive(ctx *Context, message any) error {
	m := o.class.byCall[reflect.TypeOf(message)]
	if ctx.inMethod = m != nil; m == nil {
		own, ok := o.instance.(receiver)
		if !ok || isCall(message) {
			return ErrUnhandled
		}
		return o.run(ctx, func() error { return own.Receive((*EntityContext)(ctx), message) }, nil)
	}
	arguments := append(make([]reflect.Value, 0, 4), reflect.ValueOf(o.instance), reflect.ValueOf((*EntityContext)(ctx)))
	if o.class.isTasks() {
		arguments[1] = reflect.ValueOf(ctx.beginAttempt())
	}
	if m.parameters != reflect.TypeFor[nothing]() {
		arguments = append(arguments, reflect.ValueOf(message).Field(0))
	}
	if m.send != nil {
		return ctx.asBug(o.stream(ctx, m, arguments))
	}
	result := reflect.ValueOf(nothing{})
	return ctx.asBug(o.run(ctx, func() error {
		results := o.layout.functions[m.index].Call(arguments)
		if m.outcome != nil {
			result = results[0]
		}
		return errorIn(results[len(results)-1])
	}, func() error {
		if !ctx.direct && ctx.envelope.message != nil { // of a timer
			return nil
		}
		return ctx.reply(wrapped(m.reply.goType, result))
	}))
}

// checkAnswer returns why a function cannot answer the current message, or pass it on.
func (c *Context) checkAnswer(function string) error {
	switch {
	case c.envelope == nil && c.cell.class != nil:
		return &Error{Code: CodeInvalidState, Message: function + " after the method or hook has returned"}
	case c.envelope == nil:
		return &Error{Code: CodeInvalidState, Message: function + " after the handler has returned"}
	case c.inMethod:
		return &Error{Code: CodeInvalidState, Message: function + " cannot be used while a method runs, because its caller gets what it " +
			"returns: return the result, and keep what must wait in a field"}
	}
	return nil
}

// checkMessage is checkAnswer for a function that has no meaning in a hook.
func (c *Context) checkMessage(function string) error {
	if err := c.checkAnswer(function); err != nil || c.direct {
		return err
	}
	switch int(c.record.number) {
	case raw.TYPE_PRE_START, raw.TYPE_POST_STOP, raw.TYPE_PRE_RESTART, raw.TYPE_POST_RESTART:
		return &Error{Code: CodeInvalidState, Message: function + " needs a message, but a hook has none: use it in Receive"}
	}
	return nil
}

// asBug hides the code of an error that ends a method. That of another call would mislead the caller: a timeout says that the
// outcome is unknown.
func (c *Context) asBug(err error) error {
	if err == nil || c.isExcused(err) || refusalIn(err) != nil {
		return err
	}
	if ours, ok := errors.AsType[*Error](err); !ok || ours.Code == CodeFailed {
		return err
	}
	return &Error{Code: CodeFailed, Message: err.Error()}
}

func errorIn(result reflect.Value) error {
	err, _ := result.Interface().(error)
	return err
}

// isCall recognizes a direct call, which has not passed the engine's check.
func isCall(message any) bool {
	name := wrappedName(reflect.TypeOf(message))
	return name != "" && !strings.HasSuffix(name, ".reply")
}

// stream runs a method that sends items. It uses the fields, so the actor handles nothing else meanwhile.
func (o *object) stream(ctx *Context, m *method, arguments []reflect.Value) error {
	if isStream, err := ctx.beginStream(); !isStream {
		return err
	}
	p := &producer{origin: ctx, sender: ctx.call.ref(), ctx: ctx.Call()}
	send := reflect.MakeFunc(m.send, func(item []reflect.Value) []reflect.Value {
		err := p.send(wrapped(m.reply.goType, item[0]))
		return []reflect.Value{reflect.ValueOf(&err).Elem()}
	})
	ctx.cell.beforeBlocking()
	return o.run(ctx, func() error { return errorIn(o.layout.functions[m.index].Call(append(arguments, send))[0]) }, func() error {
		p.end(nil)
		return nil
	})
}

func (o *object) PreStart(ctx *Context) error { return o.PostRestart(ctx, nil) }

func (o *object) PostRestart(ctx *Context, reason *Error) error {
	switch err := o.start(ctx); {
	case err != nil:
		return err
	case reason != nil && o.has("PostRestart"):
		return o.runHook(ctx, "PostRestart", reflect.ValueOf(reason))
	case o.has("PreStart"):
		return o.runHook(ctx, "PreStart")
	case o.hasComputed: // to store its computed defaults
		return o.run(ctx, func() error { return nil }, nil)
	}
	return nil
}

func (o *object) PreRestart(ctx *Context, reason *Error) error {
	o.hasComputed, o.lacksDefault = false, false
	o.leaveFields(ctx)
	if o.has("PreRestart") {
		return o.runHook(ctx, "PreRestart", reflect.ValueOf(reason))
	}
	return ctx.cell.postStop(ctx)
}

func (o *object) PostStop(ctx *Context) error {
	o.hasComputed, o.lacksDefault = false, false      // A stop must not bring a deleted state back.
	if int(ctx.record.number) == raw.TYPE_POST_STOP { // and not in place of PreRestart, whose changes do not count
		defer o.leaveFields(ctx)
	}
	if o.has("PostStop") {
		return o.runHook(ctx, "PostStop")
	}
	return nil
}

// leaveFields passes the fields of a class in memory on to its next instance, after a restart or on another node.
func (o *object) leaveFields(ctx *Context) {
	if ctx.step == nil && o.layout != nil && !o.class.isTasks() {
		_ = takeError(raw.Step_save(ctx.cell.self.handle, int64(raw.STEP_CURRENT), 0, o.saved)) // It fails only after the end of the actor.
	}
}

// inherit takes the fields that the previous instance has left.
func (o *object) inherit(ctx *Context) (err error) {
	actor := ctx.cell.self.handle
	if raw.Step_state_type(actor, int64(raw.STEP_CURRENT)) <= 0 {
		return nil
	}
	var left uintptr
	if err := takeError(raw.Step_state(actor, int64(raw.STEP_CURRENT), &left)); err != nil {
		return err
	}
	takeBytes(left, func(data []byte) { err = o.decode(ctx, data) })
	if err != nil {
		return takeError(raw.Step_reject_state(actor, int64(raw.STEP_CURRENT), escapeNul(err.(*Error).Message)))
	}
	o.saved, err = o.layout.fields.Append(o.saved[:0], o.fields)
	return err
}

func (o *object) has(hook string) bool { return o.layout != nil && o.layout.hooks[hook].IsValid() }

func (o *object) runHook(ctx *Context, hook string, reason ...reflect.Value) error {
	function := o.layout.hooks[hook]
	arguments := append([]reflect.Value{reflect.ValueOf(o.instance), reflect.ValueOf(ctx).Convert(function.Type().In(1))}, reason...)
	return o.run(ctx, func() error { return errorIn(function.Call(arguments)[0]) }, nil)
}

func (o *object) start(ctx *Context) (err error) {
	if o.class.isTasks() {
		o.layout, err = o.class.layoutOf(reflect.TypeOf(o.instance))
		return err
	}
	if err = o.noteInitial(); err == nil && ctx.step != nil {
		o.number, err = ctx.System().declareState(o.layout)
	} else if err == nil {
		o.dirty = true // so that its first method shares nothing with the function that has created it
		err = o.inherit(ctx)
	}
	if err != nil {
		o.layout = nil
	}
	o.hasComputed = o.hasComputed && ctx.step != nil
	return err
}

// noteInitial notes the initial values of the fields.
func (o *object) noteInitial() error {
	l, err := o.class.layoutOf(reflect.TypeOf(o.instance))
	if err != nil {
		return err
	}
	if o.fields = reflect.ValueOf(o.instance).Elem(); !o.fields.IsValid() {
		return &Error{Code: CodeInvalid, Message: fmt.Sprintf("the function that creates a %T has returned nil", o.instance)}
	}
	if err = l.fields.SetDefaults(o.fields); err == nil {
		o.initial, err = l.fields.Append(nil, o.fields)
	}
	if err != nil {
		return o.unfit(err)
	}
	o.layout, o.saved, o.isLoaded = l, append([]byte(nil), o.initial...), false
	return nil
}

func (o *object) unfit(reason error) error {
	return &Error{Code: CodeInvalid, Message: fmt.Sprintf("the exported fields of %T cannot be encoded: %v", o.instance, reason)}
}

// run runs code of the instance with the fields of the present state, and saves them if it succeeds. answer may be nil.
func (o *object) run(ctx *Context, code, answer func() error) error {
	if o.class.isTasks() {
		if err := code(); err != nil || answer == nil {
			return err
		}
		return answer()
	}
	if err := o.load(ctx); err != nil {
		return ctx.stateFailed(err)
	}
	o.dirty = true
	for _, t := range o.layout.tables { // each time, because a method can have assigned to the whole struct
		o.fields.FieldByIndex(t.index).Addr().Interface().(rowField).bind(t)
	}
	if err := code(); err != nil {
		return err
	}
	return o.save(ctx, answer)
}

// stateFailed returns the result of a handler whose state cannot be loaded or saved. A durable entity only drops its step, which tells
// the caller. A restart would not help.
func (c *Context) stateFailed(err error) error {
	if c.step == nil {
		return err
	}
	c.step.drop(err.Error())
	return nil
}

// load undoes what an earlier method has changed in vain. The engine can also drop a step after its method has succeeded.
func (o *object) load(ctx *Context) error {
	if step := ctx.step; step != nil && (raw.Step_must_load(step.actor.handle, step.number) != 0 || !o.isLoaded) {
		return o.loadStored(ctx)
	}
	if !o.dirty {
		return nil
	}
	// Most refusals come before any change, and then nothing needs to be decoded.
	if data, err := o.settle(ctx); err == nil {
		defer data.free()
		if bytes.Equal(data.Bytes(), o.saved) {
			return nil
		}
	}
	return o.decode(ctx, o.saved)
}

func (o *object) loadStored(ctx *Context) (err error) {
	actor, step := ctx.step.actor.handle, ctx.step.number
	o.lacksDefault = o.hasComputed
	defer func() { o.isLoaded = err == nil }()
	if number := raw.Step_state_type(actor, step); number == 0 {
		err = o.decode(ctx, o.initial)
	} else {
		var stored uintptr
		if err := takeError(raw.Step_state(actor, step, &stored)); err != nil {
			return err
		}
		takeBytes(stored, func(data []byte) {
			if err = o.decodeStored(ctx, number, data); err == nil && o.hasComputed {
				o.lacksDefault = o.layout.fields.LacksField(data)
			}
		})
	}
	if err == nil {
		o.saved, err = o.layout.fields.Append(o.saved[:0], o.fields)
	}
	return err
}

func (o *object) decodeStored(ctx *Context, number int, data []byte) error {
	reason := fmt.Sprintf("it is not a state of %s; a class must keep its stored name", o.class.name)
	if number == o.number {
		err := o.decode(ctx, data)
		if err == nil {
			return nil
		}
		reason = err.(*Error).Message
	}
	return takeError(raw.Step_reject_state(ctx.step.actor.handle, ctx.step.number, escapeNul(reason)))
}

// save stores the fields if they have changed, and answers the caller.
func (o *object) save(ctx *Context, answer func() error) error {
	data, err := o.settle(ctx)
	if err != nil {
		return err // a bug of the method, so the object is created again
	}
	defer data.free()
	changed := !bytes.Equal(data.Bytes(), o.saved) || o.lacksDefault && !ctx.streams
	if step := ctx.step; step != nil && (changed || raw.Step_must_save(step.actor.handle, step.number) != 0) {
		if err := takeError(raw.Step_save(step.actor.handle, step.number, o.number, data.Bytes())); err != nil {
			return ctx.stateFailed(err)
		}
	}
	if answer != nil {
		if err := answer(); err != nil {
			return err
		}
	}
	if changed {
		o.saved, o.lacksDefault = append(o.saved[:0], data.Bytes()...), false
	}
	o.dirty = false
	return nil
}

// settle encodes the fields, and gives them the values that a load would.
func (o *object) settle(ctx *Context) (*payload, error) {
	data, err := o.encode()
	if err != nil || !o.layout.fields.CanDrift() {
		return data, err
	}
	replaced, err := o.layout.fields.Settle(o.fields, !bytes.Equal(data.Bytes(), o.saved), (*resolver)(ctx.System()))
	if err == nil && !replaced {
		return data, nil
	}
	if data.free(); err != nil {
		return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf("the fields of %T could not be loaded again: %v", o.instance, err)}
	}
	return o.encode()
}

// reset gives the fields their initial values, after the state was deleted.
func (o *object) reset(ctx *Context) error {
	if ctx.step != nil {
		o.saved, o.lacksDefault = append(o.saved[:0], o.initial...), false
	}
	return o.decode(ctx, o.initial)
}

func (o *object) encode() (*payload, error) {
	p := makePayload(nil)
	data, err := o.layout.fields.Append(p.data, o.fields)
	if err != nil {
		p.free()
		return nil, o.unfit(err)
	}
	p.data = data
	return p, nil
}

// decode sets the exported fields. Its errors are of type *Error.
func (o *object) decode(ctx *Context, data []byte) error {
	return o.layout.state.read(data, func(data []byte) error {
		return o.layout.fields.Decode(data, o.initial, o.fields, (*resolver)(ctx.System()))
	})
}
