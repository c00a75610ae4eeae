package motet

import (
	"fmt"
	"reflect"
	"sync"

	"motet.dev/motet/internal/raw"
)

// Message is a message without a Go type: the name of its type, and a value. An actor receives it if the program
// has not registered the type. Value consists of nil, bool, int64, uint64 (only above the range of int64), float64,
// string, []byte, []any, map[string]any (map[any]any if a key is not a string), time.Time and *Ref.
type Message struct {
	Type  string
	Value any
}

// messageType is a Go type with its name as a message.
type messageType struct {
	name   string
	goType reflect.Type
}

// registry has the message types of the program. They are the same in all of its systems.
var registry = struct {
	sync.RWMutex
	byName map[string]*messageType
	byType map[reflect.Type]*messageType
}{byName: map[string]*messageType{}, byType: map[reflect.Type]*messageType{}}

// Register gives the type T its name as a message, which is the same in every language. T is usually a struct. Its
// fields are encoded as a map with the names of their msgpack tags. Values of T and *T can be sent, and arrive as
// T. The part of the name after a '+' is the codec: see Codec.
//
// Register panics if the name or the type is already registered differently, because this is a mistake in the
// program.
func Register[T any](name string) {
	goType := reflect.TypeOf((*T)(nil)).Elem()
	registry.Lock()
	defer registry.Unlock()
	if other, ok := registry.byName[name]; ok && other.goType != goType {
		panic(fmt.Sprintf("motet.Register: %q is the name of %s, it cannot be that of %s too", name, other.goType, goType))
	}
	if other, ok := registry.byType[goType]; ok && other.name != name {
		panic(fmt.Sprintf("motet.Register: %s has the name %q, it cannot be %q too", goType, other.name, name))
	}
	if problem := checkCodec(codecOf(name), goType); problem != "" {
		panic(fmt.Sprintf("motet.Register: %q cannot be the name of %s: %s", name, goType, problem))
	}
	entry := &messageType{name: name, goType: goType}
	registry.byName[name] = entry
	registry.byType[goType] = entry
}

// types caches what a system knows about message types.
type types struct {
	numbers sync.Map // name (string) -> number (int)
	goTypes sync.Map // Go type (reflect.Type) -> number (int)
	names   sync.Map // number (int) -> name (string)
	codecs  sync.Map // number (int) -> codec (string), "" for MessagePack
	known   sync.Map // number (int) -> *messageType, of those that are registered
}

// typeNumber returns the number of a type in this system.
func (s *System) typeNumber(name string) (int, error) {
	if number, ok := s.types.numbers.Load(name); ok {
		return number.(int), nil
	}
	if err := checkName("the name of a message type", name); err != nil {
		return 0, err
	}
	number := raw.System_type(s.handle, name)
	if number < 0 {
		return 0, codeError(number, func() string { return fmt.Sprintf("the message type %q", name) })
	}
	s.types.names.Store(number, name)
	s.types.numbers.Store(name, number)
	return number, nil
}

// numberOf returns the type number of a value of a registered type, or of a message for the engine.
func (s *System) numberOf(value any) (int, error) {
	goType := reflect.TypeOf(value)
	if goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	if number, ok := s.types.goTypes.Load(goType); ok {
		return number.(int), nil
	}
	if number, ok := sent[reflect.TypeOf(value)]; ok {
		return number, nil
	}
	registry.RLock()
	entry := registry.byType[goType]
	registry.RUnlock()
	if entry == nil {
		return 0, &Error{Code: CodeInvalid, Message: fmt.Sprintf(
			"Go type %s has no name as a message: register it with motet.Register, or send a motet.Message", goType)}
	}
	number, err := s.typeNumber(entry.name)
	if err == nil {
		s.types.goTypes.Store(goType, number)
	}
	return number, err
}

// typeName returns the name of a type of this system; "" for an unknown number. Only numbers that this program has asked
// for keep their names.
func (s *System) typeName(number int) string {
	if name, ok := s.types.names.Load(number); ok {
		return name.(string)
	}
	return raw.System_type_name(s.handle, number)
}

// codecOf returns the codec of a type of this system; "" for MessagePack.
func (s *System) codecOf(number int) string {
	if number < raw.TYPE_FIRST_USER {
		return ""
	}
	if codec, ok := s.types.codecs.Load(number); ok {
		return codec.(string)
	}
	name, asked := s.types.names.Load(number)
	if !asked {
		return codecOf(s.typeName(number))
	}
	codec := codecOf(name.(string))
	s.types.codecs.Store(number, codec)
	return codec
}

// typeOf returns the Go type for a number; nil if this program has registered none.
func (s *System) typeOf(number int) *messageType {
	if known, ok := s.types.known.Load(number); ok {
		return known.(*messageType)
	}
	name := s.typeName(number)
	registry.RLock()
	entry := registry.byName[name]
	registry.RUnlock()
	if entry == nil {
		return nil
	}
	if _, err := s.typeNumber(name); err == nil { // which keeps the name
		s.types.known.Store(number, entry)
	}
	return entry
}

// encode returns the type number and the payload of a message. Free the payload with payload.free.
func (s *System) encode(message any) (int, *payload, error) {
	number, value, err := s.open(message)
	if err != nil {
		return 0, nil, err
	}
	var data *payload
	if codec := s.codecOf(number); codec == "" {
		data, err = encodePayload(value)
	} else {
		data, err = encodeWith(codec, value)
	}
	if err != nil {
		return 0, nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf("a message of Go type %T cannot be encoded: %v", message, err)}
	}
	return number, data, nil
}

// open returns the type number of a message, and the value that is its payload.
func (s *System) open(message any) (number int, value any, err error) {
	switch message := message.(type) {
	case nil:
		return 0, nil, &Error{Code: CodeInvalid, Message: "nil is not a message"}
	case Message:
		number, err = s.typeNumber(message.Type)
		return number, message.Value, err
	case *Error:
		return raw.TYPE_FAILURE, failure{Code: message.Code, Message: message.Message}, nil
	case Identify:
		return raw.TYPE_IDENTIFY, message.Correlation, nil
	case Broadcast:
		value, err = s.wrap(message.Message)
		return raw.TYPE_BROADCAST, value, err
	case PutEntry:
		value, err = s.wrapEntry(message)
		return raw.TYPE_PUT_ENTRY, value, err
	case ChildEnvelope:
		fields, err := s.wrapWithKey(ConsistentHashableEnvelope{Key: message.Key, Message: message.Message})
		if err == nil {
			fields["path"] = message.Path
		}
		return raw.TYPE_CHILD_ENVELOPE, fields, err
	case ConsistentHashableEnvelope:
		value, err = s.wrapWithKey(message)
		return raw.TYPE_CONSISTENT_HASHABLE_ENVELOPE, value, err
	}
	if number, err = s.numberOf(message); err != nil && reflect.TypeOf(message).Kind() == reflect.Pointer {
		if pointer := reflect.ValueOf(message); isBuiltIn(pointer.Type().Elem()) {
			if pointer.IsNil() {
				return s.open(nil)
			}
			return s.open(pointer.Elem().Interface())
		}
	}
	return number, message, err
}

// isBuiltIn returns whether a program can send values of a type without registering it.
func isBuiltIn(goType reflect.Type) bool {
	_, ok := sent[goType]
	return ok || goType == reflect.TypeOf(Message{})
}

// origin is where a message came from.
type origin interface {
	// Sender returns the sender; nil if there is none.
	Sender() *Ref
}

// noSender is the origin of a message without a sender, such as a value in a replicated map.
type noSender struct{}

// Sender returns nil.
func (noSender) Sender() *Ref { return nil }

// decode creates the value that a handler receives. It does not keep data.
func (s *System) decode(number int, from origin, data []byte) (any, error) {
	if number < raw.TYPE_FIRST_USER {
		if message, known, err := s.decodeSignal(number, from, data); known {
			return message, err
		}
	}
	if entry := s.typeOf(number); entry != nil {
		value := reflect.New(entry.goType)
		err := s.decodeInto(number, data, value)
		return value.Elem().Interface(), err
	}
	var value any
	err := s.decodeInto(number, data, reflect.ValueOf(&value))
	return Message{Type: s.typeName(number), Value: value}, err
}

// decodeInto decodes a message of a type into the value to which target points.
func (s *System) decodeInto(number int, data []byte, target reflect.Value) error {
	if codec := s.codecOf(number); codec != "" {
		return s.decodeWith(codec, data, target)
	}
	return s.decodePayload(data, target)
}
