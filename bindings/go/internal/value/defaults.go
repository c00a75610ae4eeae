package value

import (
	"bytes"
	"reflect"
	"slices"
	"sync/atomic"
)

// Defaults learns which fields of a state get computed initial values. Nothing shows how a function has made a value, so only one that
// is empty or declared in a tag counts as constant. A field that was computed once stays so, because a random value can be zero by
// chance. Any goroutine can use it.
type Defaults struct {
	state State
	// sample is the encoding of the first instance.
	sample      []byte
	isComputed  []atomic.Bool
	hasComputed atomic.Bool
}

// DefaultsOf begins with a sample, and its result of Append.
func (s State) DefaultsOf(sample reflect.Value, encoded []byte) *Defaults {
	made := &Defaults{state: s, sample: encoded, isComputed: make([]atomic.Bool, len(s.record.fields))}
	made.note(sample)
	return made
}

// Compare takes a new instance, and its result of Append. It returns whether any field is known to be computed.
func (d *Defaults) Compare(instance reflect.Value, encoded []byte) bool {
	if !bytes.Equal(encoded, d.sample) {
		d.note(instance)
	}
	return d.hasComputed.Load()
}

func (d *Defaults) note(instance reflect.Value) {
	for i := range d.isComputed {
		if instance.Type() != d.state.goType || !d.state.record.fields[i].isConstantIn(instance) {
			d.isComputed[i].Store(true)
			d.hasComputed.Store(true)
		}
	}
}

// isConstantIn needs a struct that Append has accepted.
func (f *field) isConstantIn(record reflect.Value) bool {
	value := f.find(record, false)
	if isEmpty := f.isEmpty(value); isEmpty || f.preset == nil {
		return isEmpty
	}
	declared := reflect.New(f.goType).Elem()
	_ = (&reader{data: f.preset, refs: noRefs{}}).read(f.Form, declared, 1) // checkDefault has read it
	first, _ := f.encode(nil, value, level{depth: 1, sorted: true})
	second, _ := f.encode(nil, declared, level{depth: 1, sorted: true})
	return bytes.Equal(first, second)
}

// isEmpty also accepts a struct whose fields are constant, and a pointer to an empty value.
func (t *Form) isEmpty(value reflect.Value) bool {
	switch kind := value.Kind(); {
	case value.IsZero():
		return true
	case kind == reflect.Slice || kind == reflect.Map:
		return value.Len() == 0
	case t.class == classPointer:
		return t.item.isEmpty(value.Elem())
	case t.class == classRecord:
		return !slices.ContainsFunc(t.record.fields, func(f field) bool { return !f.isConstantIn(value) })
	}
	return false
}

// LacksComputed returns whether a stored state, which Decode has accepted, lacks a computed field.
func (d *Defaults) LacksComputed(stored []byte) bool {
	r, has := &reader{data: stored}, make([]bool, len(d.isComputed))
	if h, err := r.next(); err == nil && h.kind == kindMap {
		for range h.number {
			name, _, err := r.key(1)
			if found, known := lookUp(d.state.record.byName, name); known {
				has[found.index] = true
			}
			if err != nil || r.skipNext(1) != nil {
				break
			}
		}
	}
	for i := range has {
		if !has[i] && d.isComputed[i].Load() {
			return true
		}
	}
	return false
}
