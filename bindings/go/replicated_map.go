package motet

import (
	"context"
	"fmt"
	"reflect"
)

// ReplicatedMap is a copy of a replicated map, an eventually consistent store. System.ReplicatedMap returns it. It
// has entries, whose values are messages, and CRDTs: counters, sets, flags and registers.
// docs/replicated-map.md has the guarantees and limits.
//
// Its methods can be called from any goroutine, and in handlers. They ask, so they return the errors of Ask. An actor
// that must not wait can tell PutEntry and the other messages to Ref.
type ReplicatedMap struct{ ref *Ref }

// ReplicatedMap returns this node's copy of a replicated map. The first call with a name creates it, as /user/NAME.
// A name that is not valid for an actor is ErrBadName, and the name of another actor ErrAlreadyExists.
func (s *System) ReplicatedMap(name string) (ReplicatedMap, error) {
	if name == "" {
		return ReplicatedMap{}, &Error{Code: CodeBadName, Message: "a replicated map needs a name"}
	}
	ref, err := s.Spawn(Props{Settings: map[string]string{"replicated-map": "on"}}, name)
	return ReplicatedMap{ref}, err
}

// ReplicatedMapAt returns the copy of a replicated map that a reference refers to, on any node.
func ReplicatedMapAt(ref *Ref) ReplicatedMap { return ReplicatedMap{ref} }

// Ref returns the actor of the copy.
func (m ReplicatedMap) Ref() *Ref { return m.ref }

// Put stores a message under a key of 1 to 1,024 bytes. It returns when all reachable nodes have stored it.
func (m ReplicatedMap) Put(ctx context.Context, key string, value any) error {
	return m.put(ctx, PutEntry{Key: key, Value: value})
}

// PutEphemeral is like Put, but the entry is removed when this node is no longer a member of the cluster.
func (m ReplicatedMap) PutEphemeral(ctx context.Context, key string, value any) error {
	return m.put(ctx, PutEntry{Key: key, Value: value, Ephemeral: true})
}

func (m ReplicatedMap) put(ctx context.Context, put PutEntry) error {
	if put.Value == nil {
		return &Error{Code: CodeInvalid, Message: fmt.Sprintf("the value for %q is nil; give a message, or call Remove", put.Key)}
	}
	_, err := requestOf[Entry](ctx, m.ref, put)
	return err
}

// Remove removes an entry, if there is one. It returns when all reachable nodes have removed it.
func (m ReplicatedMap) Remove(ctx context.Context, key string) error {
	_, err := requestOf[Entry](ctx, m.ref, PutEntry{Key: key})
	return err
}

// Get stores the value of an entry of this copy in the variable that into points to. It returns false if there is no
// such entry. A value that cannot be assigned to the variable is ErrTypeMismatch.
func (m ReplicatedMap) Get(ctx context.Context, key string, into any) (bool, error) {
	pointer := reflect.ValueOf(into)
	if pointer.Kind() != reflect.Pointer || pointer.IsNil() {
		return false, &Error{Code: CodeInvalid, Message: fmt.Sprintf("Get needs a pointer to a variable, not a %T", into)}
	}
	entry, err := requestOf[Entry](ctx, m.ref, GetEntry{key})
	if err != nil || entry.Value == nil {
		return false, err
	}
	value, variable := reflect.ValueOf(convert(entry.Value, pointer.Type().Elem())), pointer.Elem()
	if !value.Type().AssignableTo(variable.Type()) {
		return false, &Error{Code: CodeTypeMismatch, Message: fmt.Sprintf("the value of %q is a %s, not a %s", key, value.Type(), variable.Type())}
	}
	variable.Set(value)
	return true, nil
}

// Entries returns the entries whose keys start with a prefix, in the order of their keys. More than 16 MiB are
// ErrTooLarge.
func (m ReplicatedMap) Entries(ctx context.Context, prefix string) ([]Entry, error) {
	all, err := requestOf[Entries](ctx, m.ref, GetEntries{prefix})
	return all.Entries, err
}

// Changes subscribes to the entries whose keys start with a prefix, until ctx ends: first the present ones, then each
// change. A removed entry has the value nil.
func (m ReplicatedMap) Changes(ctx context.Context, prefix string) (*Changes[Entry], error) {
	return subscribeTo(ctx, m.ref, m.subscribe(SubscribeEntries{prefix}),
		func(entry Entry) Entry { return entry }, func(entry Entry) string { return entry.Key })
}

func (m ReplicatedMap) subscribe(request any) func(*Context) error {
	return func(subscriber *Context) error {
		if err := subscriber.Watch(m.ref); err != nil {
			return err
		}
		return m.ref.Tell(subscriber, request)
	}
}

// crdt is a CRDT.
type crdt[T any] struct {
	in   ReplicatedMap
	key  string
	read func(MergedData) T
}

// Get returns the value, merged from these copies.
func (m crdt[T]) Get(ctx context.Context, consistency Consistency) (T, error) {
	data, err := requestOf[MergedData](ctx, m.in.ref, GetData{m.key, consistency})
	return m.read(data), err
}

// Changes subscribes to the value until ctx ends: the present one, and then each new one.
func (m crdt[T]) Changes(ctx context.Context) (*Changes[T], error) {
	return subscribeTo(ctx, m.in.ref, m.in.subscribe(SubscribeData{m.key}), m.read, nil)
}

func (m crdt[T]) change(ctx context.Context, request any) error {
	_, err := requestOf[DataUpdated](ctx, m.in.ref, request)
	return err
}

// Counter is a counter of 64 bits, which starts at 0. Concurrent additions all count.
type Counter struct{ crdt[int64] }

// Counter returns the counter at a key: 1 to 1,024 bytes, without a slash at the end.
func (m ReplicatedMap) Counter(key string) Counter {
	return Counter{crdt[int64]{m, key, func(data MergedData) int64 { return data.Counters[key] }}}
}

// Add adds an amount; a negative one subtracts. Do not repeat it after a timeout, because both could count.
func (c Counter) Add(ctx context.Context, amount int64, consistency Consistency) error {
	return c.change(ctx, AddToCounter{c.key, amount, consistency})
}

// ReplicatedSet is a set of texts, which starts empty. Its value is sorted. An addition wins over a concurrent removal.
type ReplicatedSet struct{ crdt[[]string] }

// Set returns the set at a key.
func (m ReplicatedMap) Set(key string) ReplicatedSet {
	return ReplicatedSet{crdt[[]string]{m, key, func(data MergedData) []string { return data.Sets[key] }}}
}

// Add adds an element of up to 1,024 bytes.
func (s ReplicatedSet) Add(ctx context.Context, element string, consistency Consistency) error {
	return s.change(ctx, AddToSet{s.key, element, consistency})
}

// Remove removes an element, if this copy has it.
func (s ReplicatedSet) Remove(ctx context.Context, element string, consistency Consistency) error {
	return s.change(ctx, RemoveFromSet{s.key, element, consistency})
}

// Flag is a flag, which starts off. Of concurrent changes, on wins.
type Flag struct{ crdt[bool] }

// Flag returns the flag at a key.
func (m ReplicatedMap) Flag(key string) Flag {
	// The keys are sorted, so this one comes before those below it.
	isOn := func(data MergedData) bool { return len(data.Flags) > 0 && data.Flags[0] == key }
	return Flag{crdt[bool]{m, key, isOn}}
}

// Set switches the flag on or off.
func (f Flag) Set(ctx context.Context, on bool, consistency Consistency) error {
	return f.change(ctx, SetFlag{f.key, on, consistency})
}

// LWWRegister is a register with a text; "" until it is set. The last writer wins.
type LWWRegister struct{ crdt[string] }

// LWWRegister returns the register at a key.
func (m ReplicatedMap) LWWRegister(key string) LWWRegister {
	return LWWRegister{crdt[string]{m, key, func(data MergedData) string { return data.Registers[key] }}}
}

// Set stores a text of up to 1 MiB.
func (r LWWRegister) Set(ctx context.Context, value string, consistency Consistency) error {
	return r.change(ctx, SetRegister{r.key, value, consistency})
}

// Data is all counters, sets, flags and registers at a key and below it.
type Data struct{ crdt[MergedData] }

// Data returns the data at a key and below it, as one value; "" for all keys.
func (m ReplicatedMap) Data(key string) Data {
	return Data{crdt[MergedData]{m, key, func(data MergedData) MergedData { return data }}}
}

// Remove removes the values that this copy has. The keys can be used again.
func (d Data) Remove(ctx context.Context, consistency Consistency) error {
	return d.change(ctx, RemoveData{d.key, consistency})
}
