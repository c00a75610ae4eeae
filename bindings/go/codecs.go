package motet

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"unicode/utf8"
	"unsafe"

	"motet.dev/motet/internal/raw"
)

// Codec converts messages to payloads and back. The part after '+' in the name of a message type selects it:
// "demo.Job+json". Every language has msgpack (without a '+'), json, utf8 (text) and raw (bytes). RegisterCodec
// adds others.
type Codec interface {
	// Encode returns the payload for a value of a type as it was registered, or for the Value of a Message.
	Encode(value any) ([]byte, error)
	// Decode decodes a payload into the value to which target points. target is a *T if T or *T is registered, and a *any
	// for the Value of a Message. Decode must not keep the payload.
	Decode(data []byte, target any) error
}

var codecs sync.Map // name (string) -> Codec

// RegisterCodec registers a codec for all message types whose names end with "+name". It panics if the name is
// taken or invalid, because this is a mistake in the program. A name has the characters a-z, 0-9, '.', '-' and '_'.
func RegisterCodec(name string, codec Codec) {
	bad := func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '.' || r == '-' || r == '_')
	}
	if name == "" || strings.ContainsFunc(name, bad) {
		panic(fmt.Sprintf("motet.RegisterCodec: %q: a name of a-z, 0-9, '.', '-' and '_' is expected", name))
	}
	_, taken := codecs.LoadOrStore(name, codec)
	if taken || name == "msgpack" || name == "json" || name == "utf8" || name == "raw" {
		panic(fmt.Sprintf("motet.RegisterCodec: %q is a codec already", name))
	}
}

// codecOf returns the codec in the name of a type; "" for MessagePack.
func codecOf(typeName string) string {
	if codec := raw.Type_codec(typeName); codec != "msgpack" {
		return codec
	}
	return ""
}

// takeBytes gives bytes that a call of the C interface made to use, and frees them.
func takeBytes(handle uintptr, use func(data []byte)) {
	defer raw.Bytes_free(handle)
	use(unsafe.Slice(raw.Bytes_data(handle), int(raw.Bytes_size(handle))))
}

// readReport calls a function of the C interface that reports about a system in MessagePack, and decodes the result.
func readReport[T any](s *System, call func(system uintptr, out *uintptr) uintptr) (report T, err error) {
	var made uintptr
	if err = takeError(call(s.handle, &made)); err == nil {
		takeBytes(made, func(data []byte) { err = s.decodePayload(data, reflect.ValueOf(&report)) })
	}
	return report, err
}

// encodeWith encodes a value with a codec other than MessagePack.
func encodeWith(codec string, value any) (*payload, error) {
	if codec == "json" {
		p, err := encodePayload(value)
		if err != nil {
			return nil, err
		}
		defer p.free()
		if len(p.data) == 0 {
			p.data = append(p.data, 0xc0) // nil
		}
		var made uintptr
		if err := takeError(raw.Json_from_msgpack(p.data, &made)); err != nil {
			return nil, err
		}
		var json *payload
		takeBytes(made, func(data []byte) { json = makePayload(data) })
		return json, nil
	}
	bytes, err := bytesOf(codec, value)
	if err != nil {
		return nil, err
	}
	return makePayload(bytes), nil
}

func bytesOf(codec string, value any) ([]byte, error) {
	of := reflect.Indirect(reflect.ValueOf(value))
	switch codec {
	case "utf8":
		if of.Kind() != reflect.String || !utf8.ValidString(of.String()) {
			return nil, fmt.Errorf("the codec utf8 wants a text in UTF-8, not %.40v", value)
		}
		return []byte(of.String()), nil
	case "raw":
		if of.Kind() != reflect.Slice || of.Type().Elem().Kind() != reflect.Uint8 {
			return nil, fmt.Errorf("the codec raw wants a []byte, not %.40v", value)
		}
		return of.Bytes(), nil
	}
	registered, ok := codecs.Load(codec)
	if !ok {
		return nil, fmt.Errorf("the codec %q is not registered: motet.RegisterCodec", codec)
	}
	return registered.(Codec).Encode(value)
}

// decodeWith decodes a payload into the value to which target points. entry is its registered type, or nil.
func (s *System) decodeWith(codec string, data []byte, target reflect.Value, entry *messageType) (err error) {
	into := target.Elem()
	switch codec {
	case "":
		return s.decodeMessagePack(data, target, entry)
	case "json":
		if len(data) == 0 {
			return s.decodeMessagePack(nil, target, entry)
		}
		var made uintptr
		if err := takeError(raw.Json_to_msgpack(data, &made)); err != nil {
			return entry.mismatch(errors.New(err.(*Error).Message))
		}
		takeBytes(made, func(data []byte) { err = s.decodeMessagePack(data, target, entry) })
		return err
	case "utf8":
		if !utf8.Valid(data) {
			return entry.mismatch(errors.New("the text is not UTF-8"))
		}
		into.Set(reflect.ValueOf(string(data)).Convert(into.Type()))
		return nil
	case "raw":
		into.Set(reflect.ValueOf(append([]byte{}, data...)).Convert(into.Type()))
		return nil
	}
	registered, ok := codecs.Load(codec)
	if !ok {
		return entry.mismatch(fmt.Errorf("the codec %q is not registered: motet.RegisterCodec", codec))
	}
	if err := registered.(Codec).Decode(data, target.Interface()); err != nil {
		return entry.mismatch(err)
	}
	return nil
}
