package value

import (
	"maps"
	"reflect"
	"slices"
	"time"
)

// drift says how a load can change the values of a type.
type drift uint8

const (
	driftAlways drift = 1 << iota // even with the same encoding: a time can have a zone, and a slice can be shared
	driftOpaque                   // only if the encoding has changed: the type encodes itself, and has no part that can be shared
	driftKnown                    // noteDrifts has seen the form
)

// noteDrifts sets the drift of each form inside a state, which includes that of its parts. It needs the mutex building.
func noteDrifts(state *Form) {
	for _, t := range state.allForms() {
		if t.drift != 0 { // Other states may be reading it.
			continue
		}
		t.drift = driftKnown
		for _, part := range t.allForms() {
			switch {
			case part.class == classRecord && part.record.embedded == nil, part.class == classRef:
			case holdsPointer(part.goType):
				t.drift |= driftAlways
			case part.class == classSelf:
				t.drift |= driftOpaque
			}
		}
	}
}

// holdsPointer returns whether a copy of a value can refer to the same memory, except that of strings.
func holdsPointer(goType reflect.Type) bool {
	switch goType.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		return true
	case reflect.Array:
		return holdsPointer(goType.Elem())
	case reflect.Struct:
		for member := range goType.Fields() {
			if holdsPointer(member.Type) {
				return true
			}
		}
	}
	return false
}

// CanDrift returns whether a load can change a field. Only then Settle has anything to do.
func (s State) CanDrift() bool { return s.drift != driftKnown }

// Settle gives the fields, which Append has accepted, the values that a load would give them. Go cannot tell whether memory is
// shared, so each slice, map and pointer gets new memory, which costs much less than decoding. hasChanged says whether the encoding
// has changed. Settle returns whether the encoding may now be another one.
func (s State) Settle(fields reflect.Value, hasChanged bool, refs Refs) (bool, error) {
	walk := settler{wanted: driftAlways, refs: refs}
	if hasChanged {
		walk.wanted |= driftOpaque
	}
	err := walk.settleFields(s.record, fields)
	return walk.mayEncodeOtherwise, err
}

type settler struct {
	wanted             drift
	refs               Refs
	mayEncodeOtherwise bool
}

func (s *settler) skips(t *Form) bool { return t.drift&s.wanted == 0 }

// settle needs an addressable value. It never writes to the memory that this refers to, because others can share that.
func (s *settler) settle(t *Form, value reflect.Value) (err error) {
	if s.skips(t) {
		return nil
	}
	switch t.class {
	case classTime:
		moment := value.Addr().Interface().(*time.Time)
		*moment = loadedTime(*moment)
	case classPointer:
		if !value.IsNil() {
			value.Set(copyOfPointer(value))
			return s.settle(t.item, value.Elem())
		}
	case classNullable:
		if !value.IsZero() {
			err = s.settle(t.item, value)
			s.mayEncodeOtherwise = s.mayEncodeOtherwise || value.IsZero()
		}
	case classBytes, classList:
		return s.settleList(t.item, value)
	case classRecord:
		for _, index := range t.record.embedded {
			pointer := value.FieldByIndex(index)
			pointer.Set(copyOfPointer(pointer))
		}
		return s.settleFields(t.record, value)
	case classMap:
		return s.settleMap(t, value)
	case classUnion:
		return s.settleMember(t.union.byType[value.Elem().Type()], value)
	case classAny:
		if copied, ok := copyOfLoaded(value.Interface()); !ok {
			return s.decodeAgain(t, value)
		} else if copied != nil {
			value.Set(reflect.ValueOf(copied))
		}
	default:
		return s.decodeAgain(t, value)
	}
	return err
}

func loadedTime(moment time.Time) time.Time { return moment.Round(0).UTC() }

func copyOfPointer(pointer reflect.Value) reflect.Value {
	made := reflect.New(pointer.Type().Elem())
	made.Elem().Set(pointer.Elem())
	return made
}

func (s *settler) settleFields(of *record, value reflect.Value) error {
	for i := range of.fields {
		if f := &of.fields[i]; !s.skips(f.Form) {
			if err := s.settle(f.Form, f.find(value, false)); err != nil {
				return within("."+f.name, err)
			}
		}
	}
	return nil
}

// settleList takes nil for the items of bytes.
func (s *settler) settleList(item *Form, list reflect.Value) error {
	if size := list.Len(); list.Kind() == reflect.Slice && size == 0 {
		list.SetZero()
	} else if list.Kind() == reflect.Slice {
		made := reflect.MakeSlice(list.Type(), size, size)
		reflect.Copy(made, list)
		list.Set(made)
	}
	if item == nil || s.skips(item) {
		return nil
	}
	for i := range list.Len() {
		if err := s.settle(item, list.Index(i)); err != nil {
			return withinItem(i, err)
		}
	}
	return nil
}

func (s *settler) settleMap(t *Form, entries reflect.Value) error {
	if texts, ok := textMap(entries); ok && texts != nil {
		entries.Set(reflect.ValueOf(maps.Clone(texts)))
		return nil
	}
	made := reflect.MakeMapWithSize(entries.Type(), entries.Len())
	key, item := newEntry(entries.Type())
	for each := entries.MapRange(); each.Next(); {
		key.SetIterKey(each)
		item.SetIterValue(each)
		err := s.settle(t.key, key)
		if err == nil {
			err = s.settle(t.item, item)
		}
		if err != nil {
			return withinMap(err)
		}
		if t.key.class == classAny && !key.IsNil() {
			key.Set(reflect.ValueOf(asKey(key.Interface())))
		}
		if !s.skips(t.key) && !key.Comparable() {
			return refuse("a %s cannot be the key of a map", each.Key().Elem().Type())
		}
		made.SetMapIndex(key, item)
	}
	entries.Set(made)
	return nil
}

func (s *settler) settleMember(member *unionMember, union reflect.Value) error {
	if union.Elem().Kind() == reflect.Pointer {
		union.Set(copyOfPointer(union.Elem()))
		return s.settle(member.record, union.Elem().Elem())
	}
	if s.skips(member.record) {
		return nil
	}
	copied := addressable(union.Elem())
	err := s.settle(member.record, copied)
	union.Set(copied)
	return err
}

func (s *settler) decodeAgain(t *Form, value reflect.Value) error {
	data, err := t.encode(nil, value, level{sorted: true})
	if err != nil {
		return err
	}
	loaded := reflect.New(t.goType).Elem()
	if err := (&reader{data: data, refs: s.refs}).readAll(t, loaded); err != nil {
		return err
	}
	if t.class != classArray && !s.mayEncodeOtherwise {
		s.mayEncodeOtherwise = !reflect.DeepEqual(value.Interface(), loaded.Interface())
	}
	value.Set(loaded)
	return nil
}

// copyOfLoaded copies a value without a type. It returns false unless that has the types which readAny returns.
func copyOfLoaded(value any) (_ any, ok bool) {
	switch typed := value.(type) {
	case nil, bool, int64, float64, string:
		return value, true
	case time.Time:
		return loadedTime(typed), true
	case []byte:
		return append([]byte{}, typed...), true
	case []any:
		made := slices.Clip(append([]any{}, typed...))
		for i := range made {
			if made[i], ok = copyOfLoaded(made[i]); !ok {
				return nil, false
			}
		}
		return made, true
	case map[string]any:
		made := make(map[string]any, len(typed))
		for key, item := range typed {
			if made[key], ok = copyOfLoaded(item); !ok {
				return nil, false
			}
		}
		return made, true
	}
	return value, reflect.TypeOf(value) == host.Ref && !reflect.ValueOf(value).IsNil()
}
