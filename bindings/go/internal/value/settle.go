package value

import (
	"reflect"
	"time"
)

// drift says how a load can change the values of a type.
type drift uint8

const (
	driftVisible drift = 1 << iota // the value shows it: a time has a zone, or an int stands where any type can
	driftOpaque                    // only decoding tells, because the type encodes itself
)

// driftsIn returns the drift of each form inside a state, which includes that of its parts.
func driftsIn(state *Form) map[*Form]drift {
	drifts := map[*Form]drift{}
	for _, t := range state.allForms() {
		for _, part := range t.allForms() {
			switch part.class {
			case classTime, classAny:
				drifts[t] |= driftVisible
			case classSelf, classJSON:
				drifts[t] |= driftOpaque
			}
		}
	}
	return drifts
}

// CanDrift returns whether a load can change a field. Only then Settle has anything to do.
func (s State) CanDrift() bool { return len(s.drifts) > 0 }

// Settle gives the fields, which Append has accepted, the values that a load would give them. It changes them in place, so that
// pointers into them stay valid. It skips the types that encode themselves, unless hasChanged says that the encoding has changed. It
// returns whether the encoding may now be another one.
func (s State) Settle(fields reflect.Value, hasChanged bool, refs Refs) (bool, error) {
	walk := settler{drifts: s.drifts, wanted: driftVisible, refs: refs}
	if hasChanged {
		walk.wanted |= driftOpaque
	}
	err := walk.settle(s.Form, fields)
	return walk.hasDecoded, err
}

type settler struct {
	drifts map[*Form]drift
	wanted drift
	refs   Refs
	// changes counts the values that were set.
	changes    int
	hasDecoded bool
}

// settle needs an addressable value. It writes only what differs, because a direct message can share the rest.
func (s *settler) settle(t *Form, value reflect.Value) (err error) {
	if s.drifts[t]&s.wanted == 0 {
		return nil
	}
	switch t.class {
	case classTime:
		if moment := value.Addr().Interface().(*time.Time); *moment != loadedTime(*moment) {
			*moment = loadedTime(*moment)
			s.changes++
		}
	case classPointer:
		if !value.IsNil() {
			return s.settle(t.item, value.Elem())
		}
	case classNullable:
		if !value.IsZero() {
			return s.settle(t.item, value)
		}
	case classList:
		for i := range value.Len() {
			if err = s.settle(t.item, value.Index(i)); err != nil {
				return withinItem(i, err)
			}
		}
	case classRecord:
		for i := range t.record.fields {
			f := &t.record.fields[i]
			if err = s.settle(f.Form, f.find(value, false)); err != nil {
				return within("."+f.name, err)
			}
		}
	case classMap:
		return s.settleMap(t, value)
	case classUnion:
		return s.settleMember(t.union.byType[value.Elem().Type()], value)
	default:
		if t.class != classAny || !isLoaded(value.Interface()) {
			return s.decodeAgain(t, value)
		}
	}
	return nil
}

func loadedTime(moment time.Time) time.Time { return moment.Round(0).UTC() }

func (s *settler) settleMap(t *Form, entries reflect.Value) error {
	var moved [][3]reflect.Value // the former key, the key and the item
	key, item := newEntry(entries.Type())
	for each := entries.MapRange(); each.Next(); {
		key.SetIterKey(each)
		item.SetIterValue(each)
		before := s.changes
		err := s.settle(t.key, key)
		if err == nil {
			err = s.settle(t.item, item)
		}
		if err != nil {
			return withinMap(err)
		}
		if s.changes != before {
			if !key.Comparable() {
				return refuse("a %s cannot be the key of a map", each.Key().Elem().Type())
			}
			moved = append(moved, [3]reflect.Value{each.Key(), key, item})
			key, item = newEntry(entries.Type())
		}
	}
	for _, entry := range moved {
		entries.SetMapIndex(entry[0], reflect.Value{})
		entries.SetMapIndex(entry[1], entry[2])
	}
	return nil
}

func (s *settler) settleMember(member *unionMember, union reflect.Value) error {
	if union.Elem().Kind() == reflect.Pointer {
		return s.settle(member.record, union.Elem().Elem())
	}
	before, copied := s.changes, addressable(union.Elem())
	err := s.settle(member.record, copied)
	if s.changes != before {
		union.Set(copied)
	}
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
	if t.class == classAny || !reflect.DeepEqual(value.Interface(), loaded.Interface()) {
		value.Set(loaded)
		s.changes++
		s.hasDecoded = true
	}
	return nil
}

// isLoaded returns whether a value without a type is as readAny returns it.
func isLoaded(value any) bool {
	switch value := value.(type) {
	case nil, bool, int64, float64, string, []byte:
		return true
	case time.Time:
		return value == loadedTime(value)
	case []any:
		for _, item := range value {
			if !isLoaded(item) {
				return false
			}
		}
		return true
	case map[string]any:
		for _, item := range value {
			if !isLoaded(item) {
				return false
			}
		}
		return value != nil
	}
	return reflect.TypeOf(value) == host.Ref && !reflect.ValueOf(value).IsNil()
}
