package motet

import (
	"fmt"
	"reflect"
	"sync"

	"motet.dev/motet/internal/value"
)

// A ref inside a message is sent as its full path, at any depth.
func init() {
	value.RegisterRef(reflect.TypeOf((*Ref)(nil)), func(ref any) (string, error) {
		path := ref.(*Ref).String()
		if path == "" {
			return "", &Error{Code: CodeClosed, Message: "a ref in a message is closed"}
		}
		return path, nil
	})
}

// resolver creates the refs in payloads for a system.
type resolver System

func (r *resolver) Resolve(path string) (any, error) { return (*System)(r).Ref(path) }

// payload is an encoded value, with memory for a trace. Both are reused.
type payload struct {
	data []byte
	// traced is allocated separately, because C must not read an object that contains pointers.
	traced *Trace
}

var payloads = sync.Pool{New: func() any { return &payload{traced: new(Trace)} }}

// makePayload copies bytes into a payload.
func makePayload(data []byte) *payload {
	p := payloads.Get().(*payload)
	p.data = append(p.data[:0], data...)
	return p
}

// encodePayload encodes a value; nil is an empty payload.
func encodePayload(message any) (*payload, error) {
	p := makePayload(nil)
	if message == nil {
		return p, nil
	}
	data, err := value.Append(p.data, message)
	if err != nil {
		p.free()
		return nil, err
	}
	p.data = data
	return p, nil
}

func (p *payload) Bytes() []byte { return p.data }

// trace returns a copy of a trace for the C interface. It is valid until the payload is freed.
func (p *payload) trace(trace *Trace) []byte {
	if trace == nil {
		return nil
	}
	*p.traced = *trace
	return p.traced[:]
}

func (p *payload) free() { payloads.Put(p) }

// decodePayload decodes a payload into the value to which target points. An empty payload does not change it.
func (s *System) decodePayload(data []byte, target reflect.Value) (err error) {
	if len(data) == 0 {
		return nil
	}
	defer func() {
		if reason := recover(); reason != nil { // in a method by which a type of the program decodes itself
			err = malformed("%v", reason)
		}
	}()
	if err := value.Decode(data, target.Elem(), (*resolver)(s)); err != nil {
		return malformed("%v", err)
	}
	return nil
}

func malformed(format string, values ...any) error {
	return &Error{Code: CodeMalformed, Message: "the payload cannot be read: " + fmt.Sprintf(format, values...)}
}
