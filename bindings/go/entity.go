package motet

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"motet.dev/motet/internal/property"
)

// Entity is a class of entities. NewEntity returns it.
type Entity[T any] struct{ class *class }

// NewEntity declares the class with a name, which is the same in every language. T is a pointer to a struct, or an interface, which
// is all that a caller needs. Call it before Start, usually for a variable of the package:
//
//	var Accounts = motet.NewEntity[*Account]("accounts")
//
// Callers can call each exported method whose first parameter is an *EntityContext. It has one of these forms, where P is a struct
// with the parameters. P, R and Item need no registration.
//
//	func (a *Account) Balance(ctx *motet.EntityContext) (R, error)                      // Call
//	func (a *Account) Deposit(ctx *motet.EntityContext, p P) (R, error)                 // CallWith
//	func (a *Account) Close(ctx *motet.EntityContext) error                             // Do
//	func (a *Account) Rename(ctx *motet.EntityContext, p P) error                       // DoWith
//	func (a *Account) History(ctx *motet.EntityContext, send func(Item) error) error    // CallStream
//	func (a *Account) Since(ctx *motet.EntityContext, p P, send func(Item) error) error // CallStreamWith
//
// The exported fields of the struct are the state, and have the tags of a message (see Register). They are saved if a method has
// changed them, and restored if it returns an error. After a method, they have the values that a load would give: a time is in UTC,
// an empty slice is nil, a map is not, and no slice, map or pointer shares its memory, not even with a cache.
// A cache has the tag `msgpack:"-"`, and is neither stored nor restored. An unexported field needs no tag if its type is more than
// data, as a connection, a function or a mutex is. A field of the type RowList or RowMap is a collection that is stored beside
// the state. The struct can also have the hooks of an Actor, and Receive for other messages. These take an *EntityContext too, and
// their changes are saved in the same way.
//
// Several types can have one name, as two releases in a test do. Each system then uses the one that it hosts or calls.
//
// NewEntity panics if a method has another form, or if NewTasks has declared the name. If a message cannot contain a parameter or a
// result, Start returns ErrInvalid; while a system runs, NewEntity panics.
func NewEntity[T any](name string, options ...ClassOptions) *Entity[T] {
	return &Entity[T]{mustDeclare("NewEntity", name, reflect.TypeFor[T](), reflect.TypeFor[*EntityContext](), sumOf(options))}
}

// Host makes this node a host of the entities, as System.Host does with the result of Props.
func (e *Entity[T]) Host(system *System, create func() T, options ...HostOptions) error {
	_, err := system.Host(e.class.name, e.Props(create), options...)
	return err
}

// Props describes an actor of this class, for Singleton, Spawn and all other uses of props. It is durable unless the class says
// otherwise. A singleton has the Role of the class, unless its own options name one. At gives its reference the methods.
//
// create makes each instance, with its connections and the initial values of its fields. A field keeps that value if the stored
// state lacks it. If T is a pointer, create can be nil, which stands for the zero struct. If T is an interface, Props calls it
// once, to learn the fields. Motet cannot see whether create computes a value, as it does with a random one, so all fields are saved
// when the instance starts. With nil, or if the struct embeds ConstantDefaults, a read stores nothing.
//
// Starting it returns ErrInvalid if a state cannot contain an exported field, if it would lose a field that is unexported or hidden
// from JSON, if OpenToClients names an unknown method, or if a class with rows is not durable.
func (e *Entity[T]) Props(create func() T) Props {
	c, isCustom := e.class, create != nil
	create, err := orZero(create)
	if err != nil {
		return Props{Settings: map[string]string{}, invalid: err}
	}
	goType := c.goType
	if goType.Kind() == reflect.Interface {
		goType = reflect.TypeOf(create())
	}
	l, err := c.layoutOf(goType)
	if err == nil {
		err = c.checkOptions(l)
	}
	if err != nil {
		return Props{Settings: map[string]string{}, invalid: err}
	}
	computes := isCustom && c.isDurable() && !goType.Implements(reflect.TypeFor[hasConstantDefaults]()) && l.fields.LacksField(nil)
	props := Props{New: func() Actor { return &object{class: c, instance: create(), hasComputed: computes} }, class: c}
	if c.isDurable() {
		props.declare = func(s *System) error {
			_, err := s.declareState(l)
			return err
		}
	}
	lists, maps := l.collections()
	return props.with(c.properties("durable."), property.Set{"class": c.name}.Put("durable", c.isDurable()).
		Put("durable.row-lists", lists).Put("durable.row-maps", maps).Put("durable.indexes", strings.Join(c.options.Indexes, ";")))
}

// ConstantDefaults promises that the function which creates the instances of a class always gives the stored fields the same values.
// Embed it in the struct, so that a read of a new key stores nothing.
type ConstantDefaults struct{}

type hasConstantDefaults interface{ constantDefaults() }

func (ConstantDefaults) constantDefaults() {}

// orZero replaces nil by a function that creates the zero struct.
func orZero[T any](create func() T) (func() T, error) {
	switch goType := reflect.TypeFor[T](); {
	case create != nil:
		return create, nil
	case goType.Kind() == reflect.Pointer:
		return func() T { return reflect.New(goType.Elem()).Interface().(T) }, nil
	}
	return nil, errNilFunction("a class whose type is an interface")
}

// Get returns the entity with a key, as System.Entity does. If that fails, each call of the result returns its error.
func (e *Entity[T]) Get(system *System, key string) EntityRef[T] {
	ref, err := system.Entity(e.class.name, key)
	return EntityRef[T]{e.class, ref, err}
}

// At declares that an actor has these methods, such as a singleton that was spawned with Props. It does not ask the actor.
func (e *Entity[T]) At(ref *Ref) EntityRef[T] { return EntityRef[T]{class: e.class, ref: ref} }

// Self returns the entity whose method has this context, for its reminders and callbacks.
func (e *Entity[T]) Self(ctx *EntityContext) EntityRef[T] { return e.At(ctx.Actor().Self()) }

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

// Entities describes plain actors that are hosted as entities, with the options that all their hosts must share. A class declares
// these in NewEntity instead, so its props are ErrInvalid here (docs/entities.md).
func Entities(props Props, options EntityOptions) Props {
	if props.class != nil {
		props.invalid = &Error{Code: CodeInvalid, Message: fmt.Sprintf(
			"Entities is for plain actors, but %q is a class: declare these options with it, in the ClassOptions of NewEntity", props.class.name)}
	}
	return props.with(options.properties())
}

// Host makes this node a host of the entities with a name: each key has an actor of its own, which its first message creates on one
// of the hosts. A node that was not told to join a cluster starts one of its own. The result stands for the share of this node, and
// is rarely needed (docs/entities.md).
func (s *System) Host(name string, props Props, options ...HostOptions) (*Ref, error) {
	if props.class != nil {
		props = props.with(props.class.properties("entities."))
	}
	return s.Spawn(props.with(property.Set{"entities": "on"}, sumOf(options).properties()), name)
}

// StoredKeys returns a page of the keys of durable entities that have a state, on any member. If the entities are not
// durable, it has the keys that are live. The time limit and the errors are those of Ask.
func (s *System) StoredKeys(ctx context.Context, name string, request ListKeys) (KeyPage, error) {
	anyEntity, err := s.Entity(name, "keys")
	if err != nil {
		return KeyPage{}, err
	}
	return Ask[KeyPage](ctx, anyEntity, request)
}
