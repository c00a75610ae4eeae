package motet

import (
	"errors"
	"fmt"
	"reflect"

	"motet.dev/motet/internal/raw"
)

// Arguments are the arguments for an actor of a registered type.
type Arguments struct {
	system *System
	data   []byte
}

// Decode decodes the arguments into the value to which target points. The rules are those for a message: see Register.
// If there are no arguments, the value stays unchanged.
func (a Arguments) Decode(target any) error {
	value := reflect.ValueOf(target)
	if value.Kind() != reflect.Pointer || value.IsNil() {
		return &Error{Code: CodeInvalid, Message: fmt.Sprintf("arguments are decoded into what a pointer points to, not a %T", target)}
	}
	return a.system.decodePayload(a.data, value)
}

// RegisterActor registers a type of actors by name. Then Props with this Type can create such actors, on this node
// and from other nodes. factory creates an instance from the arguments; if it returns an error, the actor fails.
// The settings remote.creation.allow and remote.creation.deny restrict which types other nodes can create.
func (s *System) RegisterActor(typeName string, factory func(Arguments) (Actor, error)) error {
	if factory == nil {
		return &Error{Code: CodeInvalid, Message: "an actor type without a function to create actors"}
	}
	if err := checkName("the name of an actor type", typeName); err != nil {
		return err
	}
	described := raw.Props_new_polled(s.dispatcher, 0)
	if described == 0 {
		return ErrNoMemory
	}
	defer raw.Props_free(described)
	// Before the engine can make one; it refuses the name when it is taken.
	_, taken := s.actorTypes.LoadOrStore(typeName, factory)
	err := takeError(raw.System_register_actor(s.handle, typeName, described))
	if err != nil && !taken {
		s.actorTypes.Delete(typeName)
	}
	return err
}

// made creates the cell of an actor that the engine has created, by the name of its type or as a routee. It returns
// nil if the actor ends before it has started.
func (s *System) made(first *delivery, arena []byte) *cell {
	if first.number != int32(raw.TYPE_PRE_START) {
		return nil
	}
	var told struct {
		Type      string `msgpack:"type,nullable"`
		Arguments []byte `msgpack:"arguments,nullable"`
		// Props is the number of the router that the actor is a routee of.
		Props uint64 `msgpack:"props,nullable"`
	}
	if err := s.decodePayload(first.payload(arena), reflect.ValueOf(&told)); err != nil {
		return nil
	}
	c := newCell(s, first.actor, nil)
	if router := s.cell(told.Props); router != nil {
		c.create = router.create
	} else if factory, ok := s.actorTypes.Load(told.Type); ok {
		arguments := Arguments{system: s, data: told.Arguments}
		c.create = func() Actor {
			actor, err := factory.(func(Arguments) (Actor, error))(arguments)
			if err != nil {
				panic(err)
			}
			return actor
		}
	} else {
		return nil
	}
	c.attach(uintptr(first.self)) // before a sender finds it by its key
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.cells[c.number] = c
	return c
}

// spawnOfType creates an actor by the name of its type, on this node or another one.
func (s *System) spawnOfType(from spawner, props Props, name string) (*Ref, error) {
	if err := checkText("the name of an actor type", props.Type); err != nil {
		return nil, err
	}
	arguments, err := encodePayload(props.Arguments)
	if err != nil {
		return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf("arguments of Go type %T cannot be encoded: %v", props.Arguments, err)}
	}
	defer arguments.free()
	handle, err := s.create(from, raw.Props_of_type(props.Type, arguments.Bytes()), props, name)
	if failed, ok := errors.AsType[*Error](err); ok && props.Type == "" && props.defaults == nil && failed.Code == CodeInvalid {
		failed.Message += "; set New, or Type"
	}
	if err != nil {
		return nil, err
	}
	return newRef(s, handle), nil
}
