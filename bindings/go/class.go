package motet

import (
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"motet.dev/motet/internal/property"
	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/value"
)

// class is what NewEntity or NewTasks has found in a type.
//
// Several methods can have the same parameters or result, but each message needs a Go type of its own. So the call and the reply
// of a method are structs made by reflection, with one field whose tag has the name of the message. They are registered as any
// other type, and take the same ways, including the direct one.
type class struct {
	registration
	options ClassOptions
	// context is the type of the first parameter of its methods.
	context reflect.Type
	methods []*method
	byCall  map[reflect.Type]*method
	byCode  sync.Map // the address of a method expression (uintptr) -> *method
	layouts sync.Map // the type of an instance (reflect.Type) -> *layout
	// types are its calls and replies, once they are registered.
	types []*messageType
	// hasRival is set if another class has its name. A system then declares it only when it uses it.
	hasRival atomic.Bool
}

func (c *class) isTasks() bool   { return c.context == reflect.TypeFor[*Attempt]() }
func (c *class) isDurable() bool { return c.options.Durable == nil || *c.options.Durable }

// properties returns those of its options whose keys have a prefix.
func (c *class) properties(prefix string) property.Set {
	all := c.options.properties()
	for key := range all {
		if !strings.HasPrefix(key, prefix) {
			delete(all, key)
		}
	}
	return all
}

// nothing is what travels for a method without parameters, or without a result.
type nothing struct{}

// method is a method that callers can call.
type method struct {
	class *class
	index int
	// name is that in Go. title also has the type: Account.Deposit.
	name, title string
	call, reply registration
	// signature has no receiver. outcome is what the callback Done gets; nil if the method has no result.
	signature, parameters, outcome reflect.Type
	// send is the type of the last parameter of a stream; nil for any other method.
	send reflect.Type
	// sent is the struct of the parameters without Outcome, which the engine fills; nil if there is no such field.
	sent reflect.Type
	// hasWarned is set when the log has reported a field that may be meant for the outcome.
	hasWarned atomic.Bool
}

// callWith returns the message of a call. That of a method with an outcome is untyped, so it never goes past the engine's check.
func (m *method) callWith(parameters reflect.Value) any {
	if m.sent == nil {
		return wrapped(m.call.goType, parameters)
	}
	if m.sent != parameters.Type() {
		all := parameters
		parameters = reflect.New(m.sent).Elem()
		for i := range m.sent.NumField() {
			parameters.Field(i).Set(all.FieldByName(m.sent.Field(i).Name))
		}
	}
	return Message{Type: m.call.name, Value: parameters.Interface()}
}

func mustDeclare(function, name string, goType, context reflect.Type, options ClassOptions) *class {
	c := &class{name: name, goType: goType, options: options, context: context,
		byCall: map[reflect.Type]*method{}}
	err := c.addMethods()
	if err == nil {
		err = c.register()
	}
	if err != nil {
		panic(fmt.Sprintf("motet.%s: %s cannot be %q: %v", function, goType, name, err))
	}
	return c
}

func (c *class) addMethods() (err error) {
	switch {
	case c.goType.Kind() != reflect.Interface && !isStructPointer(c.goType):
		return fmt.Errorf("use a pointer to a struct, or an interface")
	case c.name == "" || strings.Contains(c.name, "+"):
		return fmt.Errorf("it needs a name, and cannot have a codec")
	}
	for i := 0; err == nil && i < c.goType.NumMethod(); i++ {
		err = c.addMethod(c.goType.Method(i))
	}
	return err
}

func isStructPointer(goType reflect.Type) bool {
	return goType != nil && goType.Kind() == reflect.Pointer && goType.Elem().Kind() == reflect.Struct
}

// addMethod ignores hooks, and methods without a context of Motet, such as String.
func (c *class) addMethod(found reflect.Method) error {
	m := &method{class: c, index: len(c.methods), name: found.Name, title: withoutPointer(c.goType).Name() + "." + found.Name,
		signature: found.Type}
	if c.goType.Kind() != reflect.Interface { // Only the method of a struct lists its receiver.
		m.signature = withoutReceiver(found.Type)
	}
	isReceive := found.Name == "Receive" && !c.isTasks() && c.goType.Implements(reflect.TypeFor[receiver]())
	if !found.IsExported() || m.signature.NumIn() == 0 || !isContext(m.signature.In(0)) || isHook(found.Name) || isReceive {
		return nil
	}
	if context := m.signature.In(0); context != c.context {
		return fmt.Errorf("%s takes a %v. The methods of NewEntity take a *motet.EntityContext, and those of NewTasks a *motet.Attempt",
			m.title, context)
	}
	name := c.name + "." + value.Fold(m.name)
	if !m.findForm(name) {
		return fmt.Errorf("%s needs the form (%v, P) (R, error), where P is a struct with its parameters; it may lack P and R. A stream "+
			"has (%[2]v, P, func(Item) error) error. If callers must not call it, do not export it", m.title, c.context)
	}
	for _, other := range c.methods {
		if other.call.name == name {
			return fmt.Errorf("%s and %s have the same name, since case and '_' do not count: rename one", other.title, m.title)
		}
	}
	c.methods, c.byCall[m.call.goType] = append(c.methods, m), m
	if found.Func.IsValid() {
		c.byCode.Store(found.Func.Pointer(), m)
	}
	return nil
}

func isContext(goType reflect.Type) bool {
	return goType == reflect.TypeFor[*EntityContext]() || goType == reflect.TypeFor[*Attempt]() || goType == reflect.TypeFor[*Context]()
}

// findForm reads the signature, and makes the messages. It returns false if no method can have this signature.
func (m *method) findForm(name string) bool {
	of, next := m.signature, 1
	m.parameters, m.reply = reflect.TypeFor[nothing](), wrapper(name+".reply", reflect.TypeFor[nothing](), ",inline")
	if next < of.NumIn() && of.In(next).Kind() == reflect.Struct {
		m.parameters, next = of.In(next), next+1
	}
	results := 1
	if next < of.NumIn() && isSend(of.In(next)) {
		m.send, next = of.In(next), next+1
		m.reply, m.outcome = wrapper(name+".reply", m.send.In(0), "value"), reflect.SliceOf(m.send.In(0))
	} else if of.NumOut() == 2 {
		m.reply, m.outcome, results = wrapper(name+".reply", of.Out(0), "value"), of.Out(0), 2
	}
	m.call, m.sent = wrapper(name, m.parameters, ",inline"), withoutOutcome(m.parameters)
	return next == of.NumIn() && of.NumOut() == results && of.Out(results-1) == reflect.TypeFor[error]()
}

func isSend(goType reflect.Type) bool {
	return goType.Kind() == reflect.Func && goType.NumIn() == 1 && goType.NumOut() == 1 && goType.Out(0) == reflect.TypeFor[error]()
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
		if other.isTasks() != c.isTasks() {
			return fmt.Errorf("%v has this name too, and a name cannot stand for both entities and tasks: declare it with only one of "+
				"NewEntity and NewTasks", other.goType)
		}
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
				"system of its own, and declare both classes before these start", entry.name, other.class.goType))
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
	if form, err := value.Of(m.parameters); err != nil {
		return err
	} else if !form.IsRecord() {
		return fmt.Errorf("a %s is not sent as its fields: put it into a struct", m.parameters)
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
		if strings.HasSuffix(name, "."+m.name) && m.signature == withoutReceiver(function.Type()) {
			c.byCode.Store(function.Pointer(), m)
			return m, nil
		}
	}
	return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf(
		"%q is not an exported method of %s: pass a method expression, such as (%[2]s).Name", name, c.goType)}
}

// checkOptions checks what the engine cannot, or only in the words of its properties.
func (c *class) checkOptions(l *layout) error {
	if len(l.tables) > 0 && !c.isDurable() {
		return c.invalid(c.goType, fmt.Errorf("%s has rows, which need a store: remove the option Durable", l.tables[0].name))
	}
	var names []string
	known := map[string]bool{}
	for _, m := range c.methods {
		names, known[value.Fold(m.name)] = append(names, m.name), true
	}
	for _, entry := range c.options.OpenToClients { // An entry with a dot is the type of a message.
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
	// functions are the methods of the class, and hooks those of the lifecycle. The receiver is their first parameter.
	functions []reflect.Value
	hooks     map[string]reflect.Value
}

func (c *class) layoutOf(goType reflect.Type) (*layout, error) {
	if known, ok := c.layouts.Load(goType); ok {
		return known.(*layout), nil
	}
	made, err := c.methodsOf(goType)
	if err == nil && !c.isTasks() {
		err = c.addState(made, goType)
	}
	if err != nil {
		return nil, err
	}
	known, _ := c.layouts.LoadOrStore(goType, made)
	return known.(*layout), nil
}

func (c *class) addState(to *layout, goType reflect.Type) (err error) {
	if to.fields, err = value.StateOf(goType.Elem()); err != nil {
		return c.invalid(goType, fmt.Errorf("its exported fields are its state: %v", err))
	}
	if err = to.fields.CheckStored(); err != nil {
		return c.invalid(goType, err)
	}
	for _, field := range to.fields.Collections() {
		t, err := c.tableOf(field)
		if err != nil {
			return c.invalid(goType, fmt.Errorf("the rows of %s: %v", field.Name, err))
		}
		to.tables = append(to.tables, t)
	}
	to.state = &messageType{registration: c.registration, form: to.fields.Form}
	return to.state.makeSchema()
}

// methodsOf returns a layout without a state.
func (c *class) methodsOf(goType reflect.Type) (*layout, error) {
	if !isStructPointer(goType) {
		return nil, c.invalid(goType, fmt.Errorf("an instance must be a pointer to a struct"))
	}
	made := &layout{hooks: map[string]reflect.Value{}}
	for _, m := range c.methods {
		own, _ := goType.MethodByName(m.name)
		made.functions = append(made.functions, own.Func)
	}
	for _, name := range hooks {
		if own, has := goType.MethodByName(name); has {
			made.hooks[name] = own.Func
		}
	}
	if c.isTasks() { // Its hooks run outside of any attempt.
		return made, checkHooks(goType, reflect.TypeFor[*Context]())
	}
	return made, checkHooks(goType, c.context)
}

func (c *class) tableOf(field reflect.StructField) (t *table, err error) {
	isList, content := reflect.New(field.Type).Interface().(rowField).describe()
	prefix := c.name + "." + value.Fold(field.Name)
	row := &messageType{registration: wrapper(prefix+".row", content, "value"), record: field.Name + "Row"}
	if row.form, err = value.Of(row.goType); err == nil {
		err = row.form.CheckStored()
	}
	if err != nil {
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
