package motet

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/value"
)

// messageType is a Go type with its name as a message.
type messageType struct {
	registration
	// content is goType without the pointer.
	content reflect.Type
	// form is nil if the codec is not MessagePack or JSON.
	form *value.Form
	// method is set for the call of a method, and class and record for its reply too: see class.go.
	class  *class
	method *method
	record string
	schema string
}

// registration is what Register was called with.
type registration struct {
	name        string
	goType      reflect.Type
	was         []string
	receiveOnly bool
}

// registry has the message types of the program. They are the same in all of its systems, except for classes that have a rival.
var registry = struct {
	sync.RWMutex
	all    []*messageType
	byName map[string]*messageType       // also by former names
	byType map[reflect.Type]*messageType // by content
	// classes are those whose messages are not registered yet.
	classes []*class
	// namesakes are all classes, by their names.
	namesakes map[string][]*class
	// systems are those that run. They get the schemas of later types.
	systems map[*System]bool
}{byName: map[string]*messageType{}, byType: map[reflect.Type]*messageType{}, namesakes: map[string][]*class{},
	systems: map[*System]bool{}}

// TypeOptions are the options of Register.
type TypeOptions struct {
	// Was lists former names of the type. Messages with these names are still received, but never sent.
	Was []string
	// ReceiveOnly declares that this program does not send the type. So other nodes do not check whether they could read it
	// (docs/contracts.md).
	ReceiveOnly bool
}

// Register gives the type T its name as a message, which is the same in every language. The part of the name after a '+' is the
// codec: see Codec. Register types before Start, so that they are compared with those of the cluster before the node joins it.
//
// T is usually a struct, or a pointer to one. Both can be sent, and the message arrives as T. A struct is a map of its exported
// fields. The receiver compares their names without case, '_' and '-'. A field can have these tags:
//
//	json:"name"          its name, or "-" to leave it out. The options of this tag have no effect
//	msgpack:"name"       the same, but it wins over json. Its options are nullable, inline and noinline; omitempty has no effect
//	default:"3"          its value if it is missing, as JSON; text needs no quotes. Otherwise only a pointer may be missing
//	was:"old,older"      its former names
//	rank:"2"             the number of dimensions of an Array
//
// Register panics if a message cannot contain a part of T, or if the name or the type is already registered differently. These
// are mistakes in the program. The text names the cure.
func Register[T any](name string, options ...TypeOptions) {
	all := sumOf(options)
	wanted := registration{name: name, goType: reflect.TypeFor[T](), was: all.Was, receiveOnly: all.ReceiveOnly}
	registry.Lock()
	defer registry.Unlock()
	if err := addType(&messageType{registration: wanted}); err != nil {
		panic(fmt.Sprintf("motet.Register: %s cannot be %q: %v", wanted.goType, name, err))
	}
}

func withoutPointer(goType reflect.Type) reflect.Type {
	if goType.Kind() == reflect.Pointer {
		return goType.Elem()
	}
	return goType
}

// addType registers a type, and declares it with all running systems. The caller holds the mutex of the registry.
func addType(entry *messageType) error {
	entry.content = withoutPointer(entry.goType)
	if other := registry.byType[entry.content]; other != nil && entry.class == nil {
		if reflect.DeepEqual(other.registration, entry.registration) {
			return nil
		}
		return fmt.Errorf("%s is registered as %q: register a type once, and list former names in TypeOptions.Was", other.goType, other.name)
	}
	names := append([]string{entry.name}, entry.was...)
	for _, name := range names {
		if other := registry.byName[name]; other != nil && (other.class == nil || entry.class == nil) {
			return fmt.Errorf("%q is a name of %s", name, other.goType)
		}
		if err := entry.checkCodec(name); err != nil {
			return err
		}
	}
	if err := entry.describe(); err != nil {
		return err
	}
	registry.all, registry.byType[entry.content] = append(registry.all, entry), entry
	for _, name := range names {
		registry.byName[name] = entry
	}
	if !entry.isForAll() {
		return nil
	}
	for system := range registry.systems {
		if err := system.declare(entry); err != nil && !isClosed(err) {
			return err
		}
	}
	return nil
}

func (t *messageType) isForAll() bool { return t.class == nil || !t.class.hasRival.Load() }

// declare needs the mutex of the registry.
func (s *System) declare(entry *messageType) error {
	err := takeError(raw.System_declare(s.handle, entry.schema))
	if err == nil && entry.class != nil {
		s.types.methods[entry.name] = entry
	}
	return err
}

// checkCodec returns why the type cannot be read from messages with this name.
func (t *messageType) checkCodec(name string) error {
	switch codec, kind := codecOf(name), t.content.Kind(); {
	case kind == reflect.Interface || kind == reflect.Pointer || t.goType == reflect.TypeFor[*Ref]():
		return fmt.Errorf("a message needs a type of its own: put the %s into a struct", t.goType)
	case codec == "utf8" && kind != reflect.String:
		return fmt.Errorf("the codec of %q needs a kind of string", name)
	case codec == "raw" && (kind != reflect.Slice || t.content.Elem().Kind() != reflect.Uint8):
		return fmt.Errorf("the codec of %q needs a kind of []byte", name)
	}
	return nil
}

// describe checks the type, and makes its schema.
func (t *messageType) describe() (err error) {
	tag, _, _ := strings.Cut(t.name, "+")
	if err := value.SetName(t.content, tag); err != nil {
		return err
	}
	if codec := codecOf(t.name); codec == "" || codec == "json" {
		if t.form, err = value.Of(t.content); err != nil {
			return err
		}
		if codec == "json" && t.form.Schema().HasArray {
			return fmt.Errorf("JSON has no bytes for a motet.Array: remove +json from the name, or use a slice")
		}
	}
	return t.makeSchema()
}

func (t *messageType) makeSchema() error {
	schema := value.Object{"name": t.name, "language": "go", "type": "opaque"}
	switch codec := codecOf(t.name); {
	case t.form != nil:
		described := t.form.SchemaAs(t.record)
		schema["type"], schema["records"] = described.Type, described.Records
	case codec == "utf8":
		schema["type"] = "text"
	case codec == "raw":
		schema["type"] = "bytes"
	}
	if t.was != nil {
		schema["was"] = t.was
	}
	if t.receiveOnly {
		schema["receive-only"] = true
	}
	if m := t.method; m != nil {
		schema["reply"], schema["method"] = m.reply.name, m.title
		if m.send != nil {
			schema["stream"] = true
		}
	}
	text, _ := json.Marshal(schema)
	t.schema = string(text)
	return takeError(raw.Schema_verify(t.schema))
}

// declareTypes declares all registered types with a configuration, and returns their number.
func declareTypes(config uintptr) (int, error) {
	registry.Lock()
	defer registry.Unlock()
	err := addClasses()
	for i := 0; err == nil && i < len(registry.all); i++ {
		if registry.all[i].isForAll() {
			err = takeError(raw.Config_declare(config, registry.all[i].schema))
		}
	}
	return len(registry.all), err
}

// followTypes declares all later types with a system, until ignoreTypes is called. It has started with this number of types.
func (s *System) followTypes(declared int) error {
	registry.Lock()
	defer registry.Unlock()
	err := addClasses()
	s.types.methods = map[string]*messageType{}
	for i := 0; err == nil && i < len(registry.all); i++ {
		switch entry := registry.all[i]; {
		case !entry.isForAll():
		case i >= declared:
			err = s.declare(entry)
		case entry.class != nil:
			s.types.methods[entry.name] = entry
		}
	}
	registry.systems[s] = true
	return err
}

func (s *System) ignoreTypes() {
	registry.Lock()
	defer registry.Unlock()
	delete(registry.systems, s)
}

// Schemas returns the schemas of all registered types, methods and hosted states as JSON. This is the file for `motet types --check`
// (docs/contracts.md). A system of the test kit returns it without a network. A closed system returns ErrClosed.
func (s *System) Schemas() (text string, err error) {
	return madeText(func(out *uintptr) uintptr { return raw.System_schemas(s.handle, out) })
}

func mustRegister(function string, err error) {
	if err != nil {
		panic(fmt.Sprintf("motet.%s: %v", function, err))
	}
}

// EnumValue is a type that can be an enum.
type EnumValue interface {
	~string | ~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Enum is the result of RegisterEnum.
type Enum[T EnumValue] struct{}

// RegisterEnum declares all values of the type T. Sender and receiver then reject any other value:
//
//	motet.RegisterEnum(Matte, Glossy, Other).Fallback(Other)
//
// A member is sent as its name: the result of MarshalText, or else the string itself, or else the result of String. An integer
// without these methods is sent as its number. The receiver compares names without case, '_' and '-'.
//
// Call RegisterEnum once, before you register a message that contains T. Otherwise it panics.
func RegisterEnum[T EnumValue](members ...T) Enum[T] {
	mustRegister("RegisterEnum", value.DeclareEnum(reflect.ValueOf(members)))
	return Enum[T]{}
}

// Fallback makes this member arrive in place of those that only the sender knows. It panics if the value is not a member.
func (Enum[T]) Fallback(member T) {
	mustRegister("Enum.Fallback", value.SetEnumFallback(reflect.ValueOf(member)))
}

// Union is the result of RegisterUnion.
type Union[T any] struct{}

// RegisterUnion declares all types that a field of the interface T can have. Each is a struct, or a pointer to one:
//
//	motet.RegisterUnion[Operation](Deposit{}, Withdraw{}, Unknown{}).Fallback(Unknown{})
//
// A member is sent with a tag in the key "$type". This is its registered name without the codec, or else the name of its Go type.
//
// Call RegisterUnion once, before you register a message that contains T. Otherwise it panics.
func RegisterUnion[T any](members ...T) Union[T] {
	mustRegister("RegisterUnion", value.DeclareUnion(reflect.ValueOf(members)))
	return Union[T]{}
}

// Tag sets the tag of a member. It panics if the type of the value is not a member.
func (u Union[T]) Tag(member T, tag string) Union[T] {
	mustRegister("Union.Tag", value.SetTag(reflect.TypeFor[T](), reflect.TypeOf(member), tag))
	return u
}

// Fallback makes this member arrive in place of those that only the sender knows. It must have no required field. Fallback panics
// if the type of the value is not a member.
func (u Union[T]) Fallback(member T) Union[T] {
	mustRegister("Union.Fallback", value.SetUnionFallback(reflect.TypeFor[T](), reflect.TypeOf(member)))
	return u
}
