package motet

import (
	"math"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/value"
)

// This file sends direct messages: see docs/internals/direct-messages.md.

// The flags in the state of an actor.
const (
	stateOpen        = uint32(raw.DIRECT_OPEN)
	stateMail        = uint32(raw.DIRECT_MAIL)
	stateInterrupted = uint32(raw.DIRECT_INTERRUPTED)
	stateFull        = uint32(raw.DIRECT_FULL)
	stateChecked     = uint32(raw.DIRECT_CHECKED)
)

// directType is a registered type, or a pointer to one.
type directType struct {
	// word is the first word of an interface with a value of this type.
	word    uintptr
	pointer bool
	// always is true if every value is direct.
	always bool
	// shape is that of the registered type; nil if its messages are always encoded.
	shape *value.Shape
}

// directTypes are the types that were sent to actors of a system.
type directTypes struct {
	// recent is indexed by the address of a type, which is several times faster than a map.
	recent [256]atomic.Pointer[directType]
	all    sync.Map // Go type (reflect.Type) -> *directType
}

func typeWord(message any) uintptr { return *(*uintptr)(unsafe.Pointer(&message)) }

func (t *directTypes) slot(word uintptr) *atomic.Pointer[directType] {
	return &t.recent[uint8(word>>5^word>>13)]
}

// directTypeOf returns nil if the type of a message is not registered.
func (s *System) directTypeOf(message any) *directType {
	goType := reflect.TypeOf(message)
	if goType == nil {
		return nil
	}
	if known, ok := s.directTypes.all.Load(goType); ok {
		return known.(*directType)
	}
	found, registered := &directType{word: typeWord(message), pointer: goType.Kind() == reflect.Pointer}, goType
	if found.pointer {
		registered = goType.Elem()
	}
	registry.RLock()
	entry := registry.byType[registered]
	registry.RUnlock()
	if entry == nil {
		return nil
	}
	if number, err := s.typeNumber(entry.name); err == nil && number >= raw.TYPE_FIRST_USER && s.codecOf(number) == "" {
		found.shape = value.ShapeOf(registered)
		found.always = !found.pointer && found.shape.SharesAll(raw.DIRECT_SIZE)
	}
	s.directTypes.all.Store(goType, found)
	return found
}

// asDirect returns a message as its receiver gets it; nil if it must be encoded.
func (s *System) asDirect(message any) any {
	slot := s.directTypes.slot(typeWord(message))
	known := slot.Load()
	if known == nil || known.word != typeWord(message) {
		if known = s.directTypeOf(message); known == nil {
			return nil
		}
		slot.Store(known)
	}
	if known.always {
		return message
	}
	if known.shape == nil {
		return nil
	}
	if known.pointer {
		pointer := reflect.ValueOf(message)
		if pointer.IsNil() {
			return nil
		}
		message = pointer.Elem().Interface()
	}
	if !known.shape.CanShare(message, raw.DIRECT_SIZE, (*resolver)(s)) {
		return nil
	}
	return message
}

// Shares is true for the ref that an actor has to itself. The sender or the receiver could close any other.
func (r *resolver) Shares(ref any) bool { return ref.(*Ref).own && ref.(*Ref).system == (*System)(r) }

// noCell is the link of a Ref that never leads to a cell.
var noCell = new(cell)

// cell returns the Go actor to which a Ref leads; nil if there is none, or if the Ref is nil or closed.
func (r *Ref) cell() *cell {
	if r != nil && r.link.Load() == nil {
		r.findCell()
	}
	return r.linked()
}

// linked is cell without the search.
func (r *Ref) linked() *cell {
	if r == nil {
		return nil
	}
	if linked := r.link.Load(); linked != noCell && r.users.Load()&1 == 0 {
		return linked
	}
	return nil
}

func (r *Ref) findCell() {
	handle, err := r.use()
	if err != nil {
		return
	}
	defer r.release()
	r.link.Store(r.system.cellAt(handle))
}

// cellAt returns the cell of an actor that accepts direct messages. It returns noCell for any other reference, and nil
// if the actor has no cell yet, or has stopped.
func (s *System) cellAt(handle uintptr) *cell {
	number := raw.Direct_actor(s.dispatcher, handle)
	if number == 0 {
		return noCell
	}
	if c := s.cell(number); c != nil && c.attach(handle) {
		return c
	}
	return nil
}

// notDirect is the result of tell for a message that the caller must give to the engine.
const notDirect Code = 1

// noSource is the source of all messages without a sender and a trace.
var noSource source

func sourceOf(sender *cell, trace *Trace) *source {
	if sender == nil && trace == nil {
		return &noSource
	}
	return &source{cell: sender, trace: trace}
}

// tell sends a direct message to this actor. It returns CodeOk, CodeMailboxFull or notDirect. If a handler sends
// it, teller is the actor of that handler. Otherwise teller is nil.
func (c *cell) tell(teller *cell, from *source, message any) Code {
	s := c.self.system
	if c.state == nil || from.cell != nil && from.cell.self.system != s || from.trace.sampled() {
		return notDirect
	}
	if message = s.asDirect(message); message == nil {
		return notDirect
	}
	if c.state.Load()&stateChecked != 0 {
		described := value.Describe(message)
		from = &source{from.cell, from.trace, &described}
	}
	in := &c.inbox
	in.Lock()
	// The state is read under the mutex. So a closing system either finds the message, or sees the actor opened again.
	if in.closed || c.state.Load()&stateOpen == 0 && !c.open() {
		in.Unlock()
		return notDirect
	}
	if !in.hasRoom(&c.handled) {
		in.Unlock()
		c.deadLetter(&letter{message: message, from: from}, CodeMailboxFull)
		return CodeMailboxFull
	}
	in.accepted++
	l := in.arrived.add()
	l.message, l.from, l.state = message, from, c.state.Load()
	wake := !in.busy && c.hasTurn
	if wake {
		in.busy = true
		c.waiting.take(&in.arrived)
	}
	in.Unlock()
	if wake {
		s.executors.startAfter(teller, c)
	}
	return CodeOk
}

// open announces direct messages to the engine. The caller holds the mutex of the inbox.
func (c *cell) open() bool {
	capacity := raw.Direct_open(c.self.handle)
	if capacity > math.MaxInt32 {
		capacity = math.MaxInt32
	}
	if capacity >= 0 {
		c.inbox.capacity = uint32(capacity)
	}
	return capacity >= 0
}

// deadLetter makes a direct message a dead letter.
func (c *cell) deadLetter(l *letter, cause Code) {
	c.encoded(l, func(sender uintptr, number int, data []byte) {
		raw.Direct_dead_letter(c.self.handle, int(cause), "", sender, number, data, l.from.trace.bytes())
	})
}

// encoded passes a direct message to a function in the form that the engine needs.
func (c *cell) encoded(l *letter, use func(sender uintptr, number int, data []byte)) {
	number, _ := c.self.system.numberOf(l.message) // It is known since the message was sent.
	data, err := encodePayload(l.message)
	if err != nil { // The program has changed the message since then.
		data = makePayload(nil)
	}
	defer data.free()
	use(l.from.cell.handle(), number, data.Bytes())
	runtime.KeepAlive(c)
	runtime.KeepAlive(l.from.cell)
}
