package motet

import (
	"encoding"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

type vectorInner struct {
	Name  string `msgpack:"name"`
	Count int64  `msgpack:"count"`
}

type vectorSample struct {
	Flag    bool             `msgpack:"flag"`
	Small   int32            `msgpack:"small"`
	Large   uint64           `msgpack:"large"`
	Ratio   float64          `msgpack:"ratio"`
	Text    string           `msgpack:"text"`
	Numbers []int64          `msgpack:"numbers"`
	Inner   vectorInner      `msgpack:"inner"`
	Nothing *vectorInner     `msgpack:"nothing"`
	Pages   map[string]int64 `msgpack:"pages"`
	Who     *Ref             `msgpack:"who"`
}

type (
	vectorSampleJSON vectorSample
	vectorLine       string
	vectorBlob       []byte
)

// holder is a message with one field.
type holder[T any] struct {
	Content T `msgpack:"content"`
}

type (
	vectorColor   string
	vectorDecimal string
)

// vectorID is like the types of UUID libraries: bytes that are sent as text.
type vectorID [16]byte

func (i vectorID) MarshalText() ([]byte, error) {
	digits := hex.EncodeToString(i[:])
	return []byte(strings.Join([]string{digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]}, "-")), nil
}

func (i *vectorID) UnmarshalText(text []byte) error {
	bytes, err := hex.DecodeString(strings.ReplaceAll(string(text), "-", ""))
	if err == nil && copy(i[:], bytes) < len(i) {
		err = errors.New("a UUID has 16 bytes")
	}
	return err
}

func init() {
	RegisterEnum[vectorColor]("RED", "GREEN")
	Register[holder[int8]]("vector.Int8")
	Register[holder[int32]]("vector.Int32")
	Register[holder[int64]]("vector.Int64")
	Register[holder[uint64]]("vector.Uint64")
	Register[holder[float32]]("vector.Float32")
	Register[holder[float64]]("vector.Float64")
	Register[holder[string]]("vector.Text")
	Register[holder[[]byte]]("vector.Bytes")
	Register[holder[[]int64]]("vector.List")
	Register[holder[map[string]int64]]("vector.Map")
	Register[holder[map[int32]string]]("vector.Names")
	Register[holder[time.Time]]("vector.Time")
	Register[holder[time.Duration]]("vector.Duration")
	Register[holder[vectorID]]("vector.Id")
	Register[holder[vectorDecimal]]("vector.Decimal")
	Register[holder[*int64]]("vector.Maybe")
	Register[holder[vectorColor]]("vector.Color")
	Register[vectorSample]("vector.Sample")
	Register[vectorSampleJSON]("vector.Sample+json")
	Register[vectorLine]("vector.Line+utf8")
	Register[vectorBlob]("vector.Blob+raw")
}

func describe(value reflect.Value) string {
	if value.IsValid() {
		switch value := value.Interface().(type) {
		case time.Time:
			return fmt.Sprintf("@%d.%09d", value.Unix(), value.Nanosecond())
		case time.Duration:
			return fmt.Sprint(value.Nanoseconds(), " ns")
		case encoding.TextMarshaler:
			text, _ := value.MarshalText()
			return "'" + string(text) + "'"
		}
	}
	switch value.Kind() {
	case reflect.Invalid:
		return "nil"
	case reflect.Interface:
		return describe(value.Elem())
	case reflect.Float32, reflect.Float64:
		return strings.TrimPrefix(strings.ToLower(fmt.Sprintf("%.4f", value.Float())), "+")
	case reflect.String:
		return "'" + value.String() + "'"
	case reflect.Pointer:
		if ref, ok := value.Interface().(*Ref); ok {
			return "<" + ref.String() + ">"
		}
		if value.IsNil() {
			return "nil"
		}
		return describe(value.Elem())
	case reflect.Slice:
		if bytes, ok := value.Interface().([]byte); ok {
			return "x" + hex.EncodeToString(bytes)
		}
		var items []string
		for i := range value.Len() {
			items = append(items, describe(value.Index(i)))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case reflect.Map:
		var items []string
		for keys := value.MapRange(); keys.Next(); {
			items = append(items, describe(keys.Key())+": "+describe(keys.Value()))
		}
		return "{" + strings.Join(items, ", ") + "}"
	case reflect.Struct:
		var items []string
		for i := range value.NumField() {
			name := value.Type().Field(i).Tag.Get("msgpack")
			items = append(items, "'"+name+"': "+describe(value.Field(i)))
		}
		return "{" + strings.Join(items, ", ") + "}"
	}
	return fmt.Sprint(value.Interface())
}

// All languages must read and write the payloads in tests/vectors/payload.tsv in the same way.
func TestVectors(t *testing.T) {
	file, err := os.ReadFile("../../tests/vectors/payload.tsv")
	if err != nil {
		t.Fatal(err)
	}
	system := start(t, map[string]string{"remote.enabled": "off", "system.name": "vectors"})
	count := 0
	for line := range strings.SplitSeq(strings.TrimSpace(string(file)), "\n") {
		if strings.HasPrefix(line, "#") {
			continue
		}
		count++
		parts := append(strings.Split(line, "\t"), "")
		name, meaning, notes := parts[0], parts[2], " "+parts[3]+" "
		payload, err := hex.DecodeString(parts[1])
		if err != nil {
			t.Fatal(err)
		}
		number, err := system.typeNumber(name)
		if err != nil {
			t.Fatal(err)
		}
		message, err := system.decode(number, nil, payload)
		if refused := strings.Contains(notes, " go "); refused || err != nil {
			named := name == "vector.Any" || err != nil && strings.Contains(err.Error(), "content")
			if !refused || !errors.Is(err, ErrTypeMismatch) || !named {
				t.Errorf("%s %s: %v", name, meaning, err)
			}
			continue
		}
		value := reflect.ValueOf(message)
		said := describe(value)
		switch message := message.(type) {
		case Message:
			said = describe(reflect.ValueOf(&message.Value).Elem())
		case vectorLine:
			said = "{'text': " + said + "}"
		case vectorBlob:
			said = "{'data': " + describe(reflect.ValueOf([]byte(message))) + "}"
		}
		if said != meaning {
			t.Errorf("%s, not %s", said, meaning)
		}
		_, written, err := system.encode(message)
		if err != nil {
			t.Fatal(err)
		}
		empty := parts[1] == "c0" && len(written.data) == 0 // nil is an empty payload
		if hex.EncodeToString(written.data) != parts[1] && !empty && !strings.Contains(notes, " rewritten ") {
			t.Errorf("%s: %x, not %s", meaning, written.data, parts[1])
		}
		written.free()
	}
	if count < 160 {
		t.Errorf("only %d vectors", count)
	}
}
