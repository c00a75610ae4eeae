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
	stateFenced      = uint32(raw.DIRECT_FENCED)
)

// access is how direct messages reach an actor. With the zero value, it accepts none.
type access uint8

const (
	byRef access = iota + 1 // through its own reference, or that of its path
	byKey                   // through that of its singleton or entity
)

// asReply is added to the access of a reply. If that finds no room, the engine takes it.
const asReply access = 1 << 7

// The bytes that count towards the limit of the process: see motet_direct_reserve.
const (
	directBlock    = uint16(raw.DIRECT_BLOCK)
	directOverhead = uint16(raw.DIRECT_OVERHEAD)
)

// backlogInterval is the number of messages after which a sender reports how many wait.
const backlogInterval = uint32(raw.METER_BACKLOG_INTERVAL)

// directType is a registered type, or a pointer to one.
type directType struct {
	// word is the first word of an interface with a value of this type.
	word uintptr
	// convertTo is the registered type if this is not that type; else nil.
	convertTo reflect.Type
	pointer   bool
	// always is true if every value is direct as it is, and has this size.
	always bool
	size   uint16
	// shape is that of the registered type; nil if its messages are always encoded.
	shape *value.Shape
	// form and number are set if shape is.
	form   *value.Form
	number int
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
	found := &directType{word: typeWord(message), pointer: goType.Kind() == reflect.Pointer}
	registry.RLock()
	entry := registry.byType[withoutPointer(goType)]
	registry.RUnlock()
	if entry == nil {
		return nil
	}
	if number, err := s.typeNumber(entry.name); err == nil && number >= raw.TYPE_FIRST_USER && s.codecOf(number) == "" {
		form, _ := value.Of(entry.goType) // Register has checked it.
		found.shape, found.form, found.number = form.Shape(), entry.form, number
	}
	if goType != entry.goType {
		found.convertTo = entry.goType
	} else if found.shape != nil {
		if size, fixed := found.shape.FixedSize(); fixed && size < raw.DIRECT_SIZE {
			found.always, found.size = true, uint16(size)
		}
	}
	s.directTypes.all.Store(goType, found)
	return found
}

// recentType is directTypeOf with a faster cache.
func (s *System) recentType(message any) *directType {
	slot := s.directTypes.slot(typeWord(message))
	known := slot.Load()
	if known == nil || known.word != typeWord(message) {
		known = s.directTypeOf(message)
		slot.Store(known)
	}
	return known
}

// asDirect returns a message that shares no mutable part with the sender, with its size; nil if it must be encoded.
func (s *System) asDirect(message any) (direct any, size uint16, shape *value.Shape) {
	known := s.recentType(message)
	if known == nil || known.shape == nil || known.pointer && reflect.ValueOf(message).IsNil() {
		return nil, 0, nil
	}
	if known.convertTo != nil {
		message = convert(message, known.convertTo)
	}
	bytes, fits := known.shape.Measure(message, raw.DIRECT_SIZE, (*resolver)(s))
	if !fits {
		return nil, 0, nil
	}
	if !known.shape.IsImmutable() {
		message = known.shape.Copy(message, true)
	}
	return message, uint16(bytes), known.shape
}

// forHandler returns a copy of a mutable message, which its handler may change. As a payload does, the envelope stays as it was
// for Forward, Stash and a dead letter.
func (s *System) forHandler(env *envelope) any {
	return s.recentType(env.message).shape.Copy(env.message, false)
}

// Shares is true for the ref that an actor has to itself. The sender or the receiver could close any other.
// The engine must count the holders of an ask.
func (r *resolver) Shares(ref any) bool {
	shared := ref.(*Ref)
	return shared.own && shared.ask == nil && shared.system == (*System)(r)
}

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
	found := r.system.cellAt(handle)
	if found == noCell && raw.Direct_is_proxy(handle) != 0 {
		r.keyed.Store(&keyed{})
	}
	r.link.Store(found)
}

// receiver returns the Go actor that a message to this Ref reaches now; nil if only the engine can find it.
func (r *Ref) receiver(message any) (*cell, access) {
	if c := r.cell(); c != nil || r == nil {
		return c, byRef
	}
	keyed, s := r.keyed.Load(), r.system
	if keyed == nil {
		return nil, byRef
	}
	known := s.recentType(message)
	if known == nil || known.shape == nil {
		return nil, byKey
	}
	var key []byte
	if keyed.entity != nil && r.check() == nil {
		r, key = keyed.entity.sibling, keyed.entity.key
	}
	handle, err := r.use()
	if err != nil {
		return nil, byKey
	}
	number := raw.Direct_receiver(s.dispatcher, handle, key)
	r.release()
	if number == 0 {
		return nil, byKey
	}
	c := s.cell(number)
	if c != nil && c.inbox.access == byRef { // the present actor of a path
		return c, byRef
	}
	return c, byKey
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

// refuse returns the result of tell for a message that finds no room.
func (c *cell) refuse(access access, from *source, message any, cause Code) Code {
	if access&asReply != 0 {
		return notDirect
	}
	return c.deadLetter(&envelope{message: message, from: from}, cause)
}

// tell sends a direct message to this actor. It returns the result of Tell, or notDirect. If a handler sends
// it, teller is the actor of that handler. Otherwise teller is nil.
func (c *cell) tell(access access, teller *cell, from *source, message any) Code {
	s := c.self.system
	if c.inbox.access != access&^asReply || from.cell != nil && from.cell.self.system != s || from.trace.sampled() && s.recordsSpans {
		return notDirect
	}
	var size uint16
	var shape *value.Shape
	if known := s.directTypes.slot(typeWord(message)).Load(); known != nil && known.word == typeWord(message) && known.always {
		size = known.size // the usual case, without a call
	} else if message, size, shape = s.asDirect(message); message == nil {
		return notDirect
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
		return c.refuse(access, from, message, CodeMailboxFull)
	}
	wake, mutable := !in.busy && c.hasTurn, shape != nil && !shape.IsImmutable()
	sum := size + directOverhead
	if !wake {
		sum += in.unreserved
	}
	if sum >= directBlock && raw.Direct_reserve(c.self.handle) != int(CodeOK) {
		in.Unlock()
		return c.refuse(access, from, message, CodeNoMemory)
	}
	if !wake && shape != nil && !mutable && shape.Borrows(message) && !in.burst.admits() {
		message = shape.Copy(message, true)
	}
	env := in.arrived.add()
	env.message, env.from, env.state, env.size, env.mutable = message, from, c.state.Load(), size, mutable
	env.hasBlock, in.unreserved = sum >= directBlock, sum%directBlock
	in.accepted += env.load()
	if uint32(in.accepted)%backlogInterval == 0 {
		c.reportBacklog(int64(backlogInterval))
	}
	if wake {
		in.busy = true
		c.waiting.take(&in.arrived)
	}
	in.Unlock()
	if wake {
		s.executors.startAfter(teller, c)
	}
	return CodeOK
}

// open announces direct messages to the engine. The caller holds the mutex of the inbox.
func (c *cell) open() bool {
	capacity := min(raw.Direct_open(c.self.handle), math.MaxInt32)
	if capacity >= 0 {
		c.inbox.capacity, c.inbox.size = uint32(capacity), uint32(raw.Direct_mailbox_size(c.self.handle))
	}
	return capacity >= 0
}

// deadLetter makes a direct message a dead letter. It returns the result for its sender.
func (c *cell) deadLetter(env *envelope, cause Code) (result Code) {
	c.encoded(env, func(sender uintptr, number int, data []byte) {
		result = Code(raw.Direct_dead_letter(c.self.handle, int(cause), "", sender, number, data, env.from.trace.bytes()))
	})
	return result
}

// encoded passes a direct message to a function in the form that the engine needs.
func (c *cell) encoded(env *envelope, use func(sender uintptr, number int, data []byte)) {
	number, _ := c.self.system.numberOf(env.message) // It is known since the message was sent.
	data, err := encodePayload(env.message)
	if err != nil { // The loss must still be reported.
		data = makePayload(nil)
	}
	defer data.free()
	use(env.from.handle(), number, data.Bytes())
	runtime.KeepAlive(c)
	runtime.KeepAlive(env.from)
}
