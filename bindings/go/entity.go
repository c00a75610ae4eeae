package motet

import (
	"fmt"
	"reflect"
	"strings"
	"sync"

	"motet.dev/motet/internal/property"
)

// Entity is a name of entities, with their methods. NewEntity returns it.
type Entity[T any] struct{ class *class }

// NewEntity declares the methods of the entities with a name, which is the same in every language. T is a pointer to a struct,
// or an interface, which is all that a caller needs. Call it before Start, usually for a variable of the package:
//
//	var Accounts = motet.NewEntity[*Account]("accounts")
//
// Callers can call each exported method whose first parameter is a *Context. It has one of these forms, where P is a struct
// with the parameters. None stands for no parameters, or no result. P, R and Item need no registration.
//
//	func (a *Account) Deposit(ctx *motet.Context, p P) (R, error)
//	func (a *Account) History(ctx *motet.Context, p P, send func(Item) error) error // a stream
//
// The exported fields of the struct are the state, and have the tags of a message (see Register). They are saved if a method has
// changed them, and restored if it returns an error. Unexported fields are neither stored nor restored. The struct can also have
// the hooks of an Actor, and Receive for other messages. Their changes are saved in the same way. A field of the type RowList or
// RowMap is a collection that is stored beside the state.
//
// Several types can have one name, as two releases in a test do. Each system then uses the one that it hosts, serves or calls.
//
// The option Was lists former names of the entities, or of the type of their state. NewEntity panics if a method has another form. If a message
// cannot contain a parameter or a result, Start returns ErrInvalid; while a system runs, NewEntity panics.
func NewEntity[T any](name string, options ...TypeOption) *Entity[T] {
	wanted := registration{name: name, goType: typeFor[T]()}
	for _, option := range options {
		option(&wanted)
	}
	c, err := newClass(wanted)
	if err == nil {
		err = c.register()
	}
	if err != nil {
		panic(fmt.Sprintf("motet.NewEntity: %s cannot be %q: %v", wanted.goType, name, err))
	}
	return &Entity[T]{c}
}

// Indexes is an option of NewEntity. It declares indexes on the fields of the entities, or on those of their rows (docs/rows.md):
//
//	motet.NewEntity[*User]("users", motet.Indexes("unique lower(email)", "plan, created_at", "logins: device"))
func Indexes(indexes ...string) TypeOption {
	return func(r *registration) { r.indexes = append(r.indexes, indexes...) }
}

// None is the parameter of a method without parameters, and the result of one without a result.
type None struct{}

// HostOption is an option of Entity.Host: EntityOptions, DurableOptions or NotDurable.
type HostOption interface{ applyTo(*hosting) }

// NotDurable keeps the fields of entities only in memory. They are lost when an instance ends.
type NotDurable struct{}

type hosting struct {
	entities   EntityOptions
	durable    DurableOptions
	notDurable bool
}

func (o EntityOptions) applyTo(h *hosting)  { h.entities = o }
func (o DurableOptions) applyTo(h *hosting) { h.durable = o }
func (NotDurable) applyTo(h *hosting)       { h.notDurable = true }

// Host makes this node a host of the entities, as System.Host does. They are durable, unless an option is NotDurable. create is
// as for Props.
//
// It returns ErrInvalid if a state cannot contain an exported field, if OpenToClients names an unknown method, or if entities
// with rows are not durable. Its other errors are those of System.Host.
func (e *Entity[T]) Host(system *System, create func() T, options ...HostOption) error {
	var h hosting
	for _, option := range options {
		option.applyTo(&h)
	}
	props, layout, usual := e.props(create)
	if props.invalid != nil {
		return props.invalid
	}
	if err := e.class.checkOpen(h.entities.OpenToClients); err != nil {
		return err
	}
	if !h.notDurable {
		props = Durable(props, h.durable)
		usual() // now, so that even a coarse time of creation differs from it
		if _, err := system.declareState(layout); err != nil {
			return err
		}
	} else if len(layout.tables) > 0 {
		return e.class.invalid(e.class.goType, fmt.Errorf("%s has rows, which need a store: remove NotDurable", layout.tables[0].name))
	}
	_, err := system.Host(e.class.name, props, h.entities)
	return err
}

// Props describes an actor with these methods, for Spawn, Singleton, Durable and all other uses of props. At gives its
// reference the methods.
//
// create makes each instance, with its connections and the initial values of its fields. A field keeps that value if the stored
// state lacks it. If T is a pointer, create can be nil, which stands for the zero struct. If T is an interface, Props calls it
// once, to learn the fields. For a durable actor it makes one more sample: an initial value that differs from that of the sample,
// as a random code does, is saved when the instance starts.
func (e *Entity[T]) Props(create func() T) Props {
	props, _, _ := e.props(create)
	return props
}

// props returns no layout if the props are invalid. usual returns the encoded fields of a sample, or nil if it has none.
func (e *Entity[T]) props(create func() T) (_ Props, _ *layout, usual func() []byte) {
	create, err := e.orZero(create)
	var once sync.Once
	var initial []byte
	usual = func() []byte {
		once.Do(func() {
			if sample := (object{class: e.class, instance: create()}); sample.noteInitial() == nil {
				initial = sample.initial
			}
		})
		return initial
	}
	props := Props{New: func() Actor { return &object{class: e.class, instance: create(), usual: usual} }, Settings: map[string]string{}, invalid: err, class: e.class}
	if err != nil {
		return props, nil, nil
	}
	goType := e.class.goType
	if goType.Kind() == reflect.Interface {
		goType = reflect.TypeOf(create())
	}
	l, err := e.class.layoutOf(goType)
	if props.invalid = err; err != nil {
		return props, nil, nil
	}
	lists, maps := l.collections()
	settings := property.Set{}.Put("class", e.class.name).Put("durable.row-lists", lists).Put("durable.row-maps", maps)
	return props.with(settings.Put("durable.indexes", strings.Join(e.class.indexes, ";"))), l, usual
}

// orZero replaces nil by a function that creates the zero struct.
func (e *Entity[T]) orZero(create func() T) (func() T, error) {
	switch goType := e.class.goType; {
	case create != nil:
		return create, nil
	case goType.Kind() == reflect.Pointer:
		return func() T { return reflect.New(goType.Elem()).Interface().(T) }, nil
	}
	return nil, errNilFunction("an entity whose type is an interface")
}

// Get returns the entity with a key, as System.Entity does. If that fails, each call of the result returns its error.
func (e *Entity[T]) Get(system *System, key string) EntityRef[T] {
	ref, err := system.Entity(e.class.name, key)
	return EntityRef[T]{e.class, ref, err}
}

// At declares that an actor has these methods, such as one that was spawned with Props. It does not ask the actor.
func (e *Entity[T]) At(ref *Ref) EntityRef[T] { return EntityRef[T]{class: e.class, ref: ref} }

// Self returns the entity whose method has this context, for its reminders and the outcomes of its posts.
func (e *Entity[T]) Self(ctx *Context) EntityRef[T] { return e.At(ctx.Self()) }

// EntityRef is a reference to an entity or actor with the methods of T. Pass it to Call. Any goroutine can use it.
type EntityRef[T any] struct {
	class *class
	ref   *Ref
	err   error
}

func (r EntityRef[T]) check() error {
	if r.class == nil {
		return &Error{Code: CodeInvalid, Message: "the EntityRef is empty: get one from Entity.Get or Entity.At"}
	}
	return r.err
}

// Ref returns the reference for all other uses, such as a field of a message; nil if Entity.Get has failed.
func (r EntityRef[T]) Ref() *Ref { return r.ref }
