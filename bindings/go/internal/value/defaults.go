package value

import (
	"bytes"
	"reflect"
	"sync/atomic"
)

// Defaults learns which fields of a state get computed initial values, by comparing each new instance with a sample. A field that
// has differed once stays computed, because a random value can equal that of the sample by chance. Any goroutine can use it.
type Defaults struct {
	state State
	// sample is the encoded sample, and fields has each of its fields.
	sample      []byte
	fields      [][]byte
	isComputed  []atomic.Bool
	hasComputed atomic.Bool
}

// DefaultsOf begins with a sample, and its result of Append.
func (s State) DefaultsOf(sample reflect.Value, encoded []byte) *Defaults {
	made := &Defaults{state: s, sample: encoded, isComputed: make([]atomic.Bool, len(s.record.fields))}
	for i := range s.record.fields {
		made.fields = append(made.fields, s.encodeField(i, sample))
	}
	return made
}

// encodeField needs a struct that Append has accepted.
func (s State) encodeField(index int, of reflect.Value) []byte {
	f := &s.record.fields[index]
	data, _ := f.encode(nil, f.find(of, false), level{depth: 1, sorted: true})
	return data
}

// Compare takes a new instance, and its result of Append. It returns whether any field is known to be computed.
func (d *Defaults) Compare(instance reflect.Value, encoded []byte) bool {
	if !bytes.Equal(encoded, d.sample) {
		for i, usual := range d.fields {
			if instance.Type() != d.state.goType || !bytes.Equal(usual, d.state.encodeField(i, instance)) {
				d.isComputed[i].Store(true)
			}
		}
		d.hasComputed.Store(true)
	}
	return d.hasComputed.Load()
}

// LacksComputed returns whether a stored state, which Decode has accepted, lacks a computed field.
func (d *Defaults) LacksComputed(stored []byte) bool {
	r, has := &reader{data: stored}, make([]bool, len(d.fields))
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
