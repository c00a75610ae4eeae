package motet

import (
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/value"
)

// class is what NewEntity has found in a type.
//
// Several methods can have the same parameters or result, but each message needs a Go type of its own. So the call and the reply
// of a method are structs made by reflection, with one field whose tag has the name of the message. They are registered as any
// other type, and take the same ways, including the direct one.
type class struct {
	registration
	methods []*method
	byCall  map[reflect.Type]*method
	byCode  sync.Map // the address of a method expression (uintptr) -> *method
	layouts sync.Map // the type of an instance (reflect.Type) -> *layout
	// types are its calls and replies, once they are registered.
	types []*messageType
	// hasRival is set if another class has its name. A system then declares it only when it uses it.
	hasRival atomic.Bool
}

// method is a method that callers can call.
type method struct {
	class *class
	index int
	// name is that in Go. title also has the type: Account.Deposit.
	name, title string
	call, reply registration
	// send is the type of the last parameter of a stream; nil for any other method.
	send reflect.Type
	// sent is the struct of the parameters without Outcome, which the engine fills; nil if there is no such field.
	sent reflect.Type
}

// callWith returns the message of a call. That of a method with an outcome is untyped, so it never goes past the engine's check.
func (m *method) callWith(parameters reflect.Value) any {
	if m.sent == nil {
		return wrapped(m.call.goType, parameters)
	}
	if m.sent != parameters.Type() {
		all := parameters
		parameters = reflect.New(m.sent).Elem()
		for i := 0; i < m.sent.NumField(); i++ {
			parameters.Field(i).Set(all.FieldByName(m.sent.Field(i).Name))
		}
	}
	return Message{Type: m.call.name, Value: parameters.Interface()}
}

// withoutOutcome returns the type for method.sent. Not every zero value can be encoded, which is why the field is left out. Reflection
// cannot copy an embedded struct, so such parameters stay whole, and the engine replaces their Outcome.
func withoutOutcome(parameters reflect.Type) reflect.Type {
	if _, found := parameters.FieldByName("Outcome"); !found {
		return nil
	}
	var others []reflect.StructField
	for i := 0; i < parameters.NumField(); i++ {
		if field := parameters.Field(i); field.Anonymous {
			return parameters
		} else if field.IsExported() && field.Name != "Outcome" {
			others = append(others, reflect.StructField{Name: field.Name, Type: field.Type, Tag: field.Tag})
		}
	}
	return reflect.StructOf(others)
}

func newClass(wanted registration) (*class, error) {
	goType := wanted.goType
	switch {
	case goType.Kind() != reflect.Interface && !isStructPointer(goType):
		return nil, fmt.Errorf("use a pointer to a struct, or an interface")
	case wanted.name == "" || strings.Contains(wanted.name+strings.Join(wanted.was, ""), "+"):
		return nil, fmt.Errorf("it needs a name, and cannot have a codec")
	case wanted.receiveOnly:
		return nil, fmt.Errorf("ReceiveOnly is an option of Register")
	}
	c := &class{registration: wanted, byCall: map[reflect.Type]*method{}}
	for i := 0; i < goType.NumMethod(); i++ {
		if err := c.addMethod(goType.Method(i)); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func isStructPointer(goType reflect.Type) bool {
	return goType != nil && goType.Kind() == reflect.Pointer && goType.Elem().Kind() == reflect.Struct
}

// addMethod ignores hooks, and methods without a *Context, such as String.
func (c *class) addMethod(found reflect.Method) error {
	var in []reflect.Type
	for i := 0; i < found.Type.NumIn(); i++ {
		if i > 0 || c.goType.Kind() == reflect.Interface { // Only the method of a struct lists its receiver.
			in = append(in, found.Type.In(i))
		}
	}
	isReceive := found.Name == "Receive" && c.goType.Implements(typeFor[Actor]())
	if !found.IsExported() || len(in) == 0 || in[0] != typeFor[*Context]() || isHook(found.Name) || isReceive {
		return nil
	}
	m := &method{class: c, index: len(c.methods), name: found.Name, title: withoutPointer(c.goType).Name() + "." + found.Name}
	var result reflect.Type
	switch out := found.Type.NumOut(); {
	case len(in) < 2 || in[1].Kind() != reflect.Struct || out == 0 || found.Type.Out(out-1) != typeFor[error]():
	case len(in) == 2 && out == 2:
		result = found.Type.Out(0)
	case len(in) == 3 && out == 1 && isSend(in[2]):
		result, m.send = in[2].In(0), in[2]
	}
	if result == nil {
		return fmt.Errorf("%s needs the form (*motet.Context, P) (R, error), where P is a struct with its parameters; a stream "+
			"has (*motet.Context, P, func(Item) error) error. If callers must not call it, do not export it", m.title)
	}
	name := c.name + "." + value.Fold(m.name)
	for _, other := range c.methods {
		if other.call.name == name {
			return fmt.Errorf("%s and %s have the same name, since case and '_' do not count: rename one", other.title, m.title)
		}
	}
	m.call, m.reply = wrapper(name, in[1], ",inline"), wrapper(name+".reply", result, "value")
	m.sent = withoutOutcome(in[1])
	if result == typeFor[None]() {
		m.reply = wrapper(name+".reply", result, ",inline")
	}
	c.methods, c.byCall[m.call.goType] = append(c.methods, m), m
	if found.Func.IsValid() {
		c.byCode.Store(found.Func.Pointer(), m)
	}
	return nil
}

func isSend(goType reflect.Type) bool {
	return goType.Kind() == reflect.Func && goType.NumIn() == 1 && goType.NumOut() == 1 && goType.Out(0) == typeFor[error]()
}

// wrapper makes the message with a name, whose only field has this type and this tag msgpack.
func wrapper(name string, content reflect.Type, tag string) registration {
	field := reflect.StructField{Name: "Value", Type: content, Tag: reflect.StructTag(fmt.Sprintf("msgpack:%q message:%q", tag, name))}
	return registration{name: name, goType: reflect.StructOf([]reflect.StructField{field})}
}

// wrappedName returns the name of a type that wrapper has made; "" for any other.
func wrappedName(goType reflect.Type) string {
	if goType.Kind() != reflect.Struct || goType.Name() != "" || goType.NumField() != 1 {
		return ""
	}
	return goType.Field(0).Tag.Get("message")
}

// wrapped returns a message of a type that wrapper has made.
func wrapped(goType reflect.Type, content reflect.Value) any {
	message := reflect.New(goType).Elem()
	message.Field(0).Set(content)
	return message.Interface()
}

// register registers the messages of the methods. It waits for the first system, because the variables of a package are set before
// its function init has registered the enums and unions.
func (c *class) register() error {
	registry.Lock()
	defer registry.Unlock()
	for _, other := range registry.namesakes[c.name] {
		if !c.implements(other) && !other.implements(c) {
			c.hasRival.Store(true)
			other.hasRival.Store(true)
		}
	}
	registry.namesakes[c.name] = append(registry.namesakes[c.name], c)
	if len(registry.systems) > 0 {
		return c.addTypes()
	}
	registry.classes = append(registry.classes, c)
	return nil
}

// implements returns whether the other class has the same type, or is an interface for the callers of this one.
func (c *class) implements(other *class) bool {
	return c.goType == other.goType || isStructPointer(c.goType) && c.goType.AssignableTo(other.goType)
}

// addClasses registers the classes that have waited. The caller holds the mutex of the registry.
func addClasses() error {
	for ; len(registry.classes) > 0; registry.classes = registry.classes[1:] {
		c := registry.classes[0]
		if err := c.addTypes(); err != nil {
			return c.invalid(c.goType, err)
		}
	}
	return nil
}

func (c *class) invalid(goType reflect.Type, reason error) error {
	return &Error{Code: CodeInvalid, Message: fmt.Sprintf("%v cannot be %q: %v", goType, c.name, reason)}
}

func (c *class) addTypes() error {
	for _, m := range c.methods {
		if err := m.addTypes(); err != nil {
			return fmt.Errorf("%s: %v", m.title, err)
		}
	}
	return nil
}

// adopt declares a class that a system uses, if that was left open because it has a rival. The class may be nil.
func (s *System) adopt(c *class) error {
	if c == nil || !c.hasRival.Load() {
		return nil
	}
	if _, ok := s.types.classes.Load(c); ok {
		return nil
	}
	registry.Lock()
	defer registry.Unlock()
	for _, entry := range c.types {
		if other := s.types.methods[entry.name]; other != nil && other.goType != entry.goType {
			return c.invalid(c.goType, fmt.Errorf("this system already has %q from %v, with other types: give each release a "+
				"system of its own, and call NewEntity for both before these start", entry.name, other.class.goType))
		}
	}
	for _, entry := range c.types {
		if err := s.declare(entry); err != nil {
			return err
		}
	}
	s.types.classes.Store(c, true)
	return nil
}

func (m *method) addTypes() error {
	parameters := m.call.goType.Field(0).Type
	if form, err := value.Of(parameters); err != nil {
		return err
	} else if !form.IsRecord() {
		return fmt.Errorf("a %s is not sent as its fields: put it into a struct", parameters)
	}
	for _, entry := range []*messageType{{registration: m.reply, record: m.name + "Reply"}, {registration: m.call, record: m.name, method: m}} {
		entry.class = m.class
		if err := addType(entry); err != nil {
			return err
		}
		m.class.types = append(m.class.types, entry)
	}
	return nil
}

// methodOf returns the method of a method expression.
func (c *class) methodOf(expression any) (*method, error) {
	function := reflect.ValueOf(expression)
	if known, ok := c.byCode.Load(function.Pointer()); ok {
		return known.(*method), nil
	}
	// Reflection has no address for the method of an interface. The name of a function is also known in a stripped program.
	name := runtime.FuncForPC(function.Pointer()).Name()
	for _, m := range c.methods {
		if strings.HasSuffix(name, "."+m.name) && m.call.goType.Field(0).Type == function.Type().In(2) {
			c.byCode.Store(function.Pointer(), m)
			return m, nil
		}
	}
	return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf(
		"%q is not an exported method of %s: pass a method expression, such as (%[2]s).Name", name, c.goType)}
}

// checkOpen checks the list of EntityOptions.OpenToClients. An entry with a dot is the type of a message.
func (c *class) checkOpen(entries []string) error {
	var names []string
	known := map[string]bool{}
	for _, m := range c.methods {
		names, known[value.Fold(m.name)] = append(names, m.name), true
	}
	for _, entry := range entries {
		if !strings.Contains(entry, ".") && !known[value.Fold(entry)] {
			return &Error{Code: CodeInvalid, Message: fmt.Sprintf(
				"%v has no method %q to open to clients; its methods are %s", c.goType, entry, strings.Join(names, ", "))}
		}
	}
	return nil
}

// layout describes the struct that implements a class.
type layout struct {
	fields value.State
	state  *messageType
	tables []*table
	// functions are the methods of the class, with the receiver as their first parameter.
	functions []reflect.Value
}

func (c *class) layoutOf(goType reflect.Type) (*layout, error) {
	if known, ok := c.layouts.Load(goType); ok {
		return known.(*layout), nil
	}
	made, err := c.methodsOf(goType)
	if err != nil {
		return nil, err
	}
	fields, err := value.StateOf(goType.Elem())
	if err != nil {
		return nil, c.invalid(goType, fmt.Errorf("its exported fields are its state: %v", err))
	}
	made.fields, made.state = fields, &messageType{registration: c.registration, form: fields.Form}
	if err := made.state.makeSchema(); err != nil {
		return nil, err
	}
	for _, field := range fields.Collections() {
		t, err := c.tableOf(field)
		if err != nil {
			return nil, c.invalid(goType, fmt.Errorf("the rows of %s: %v", field.Name, err))
		}
		made.tables = append(made.tables, t)
	}
	known, _ := c.layouts.LoadOrStore(goType, made)
	return known.(*layout), nil
}

// methodsOf returns a layout without a state.
func (c *class) methodsOf(goType reflect.Type) (*layout, error) {
	if !isStructPointer(goType) {
		return nil, c.invalid(goType, fmt.Errorf("an instance must be a pointer to a struct"))
	}
	made := &layout{}
	for _, m := range c.methods {
		own, _ := goType.MethodByName(m.name)
		made.functions = append(made.functions, own.Func)
	}
	return made, checkHooks(reflect.Zero(goType).Interface())
}

func (c *class) tableOf(field reflect.StructField) (t *table, err error) {
	isList, content := reflect.New(field.Type).Interface().(rowField).describe()
	prefix := c.name + "." + value.Fold(field.Name)
	row := &messageType{registration: wrapper(prefix+".row", content, "value"), record: field.Name + "Row"}
	if row.form, err = value.Of(row.goType); err != nil {
		return nil, err
	}
	return &table{name: field.Name, page: prefix + ".page", index: field.Index, isList: isList, row: row}, row.makeSchema()
}

// collections returns the names of the lists and of the maps.
func (l *layout) collections() (lists, maps []string) {
	for _, t := range l.tables {
		if t.isList {
			lists = append(lists, t.name)
		} else {
			maps = append(maps, t.name)
		}
	}
	return lists, maps
}

// declareState declares the schemas of a state and its rows, and returns the number of the state's type. The registry does not have
// these, because only their hosts declare them.
func (s *System) declareState(l *layout) (int, error) {
	if number, ok := s.types.states.Load(l); ok {
		return number.(int), nil
	}
	if err := takeError(raw.System_declare(s.handle, l.state.schema)); err != nil {
		return 0, err
	}
	for _, t := range l.tables {
		if err := takeError(raw.System_declare(s.handle, t.row.schema)); err != nil {
			return 0, err
		}
	}
	number, err := s.typeNumber(l.state.name)
	if err == nil {
		s.types.states.Store(l, number)
	}
	return number, err
}
