package value

import (
	"bytes"
	"math"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"
)

func read(data []byte, into any) error { return Decode(data, reflect.ValueOf(into).Elem(), noRefs{}) }

func mustAppend(t *testing.T, value any) []byte {
	t.Helper()
	data, err := Append(nil, value)
	if err != nil {
		t.Fatalf("%v: %v", value, err)
	}
	return data
}

type id [16]byte

func (i id) MarshalText() ([]byte, error) {
	return []byte(strings.Repeat("0", 15) + string('0'+rune(i[15]))), nil
}
func (i *id) UnmarshalText(text []byte) error {
	if len(text) != 16 {
		return refuse("an id has 16 digits")
	}
	i[15] = text[15] - '0'
	return nil
}

type base struct {
	ID int64 `msgpack:"id"`
}

type Named struct {
	Number int `msgpack:"number"`
}

type tree struct {
	Name  string  `msgpack:"name"`
	Nodes []*tree `msgpack:"nodes"`
}

type everything struct {
	base
	*Named  `msgpack:"named"`
	Small   int8               `msgpack:"small"`
	Natural uint64             `msgpack:"natural"`
	Half    float32            `msgpack:"half"`
	Ratio   float64            `msgpack:"ratio"`
	Text    string             `msgpack:"text"`
	Bytes   []byte             `msgpack:"bytes"`
	Fixed   [3]byte            `msgpack:"fixed"`
	Pair    [2]int             `msgpack:"pair"`
	Names   map[int32]string   `msgpack:"names"`
	Since   time.Time          `msgpack:"since"`
	Within  time.Duration      `msgpack:"within"`
	Big     *big.Int           `msgpack:"big"`
	ID      id                 `msgpack:"uuid"`
	Keys    map[id]bool        `msgpack:"keys"`
	Maybe   *int               `msgpack:"maybe"`
	Any     any                `msgpack:"any"`
	Own     msgpack.RawMessage `msgpack:"own"`
	Tree    tree               `msgpack:"tree"`
	Skipped int                `msgpack:"-"`
	Status  string             `msgpack:"status,nullable"`
	Seldom  *int               `msgpack:"seldom,omitempty"`
	hidden  int
}

func TestEveryKindOfFieldSurvives(t *testing.T) {
	number := 7
	sent := everything{base: base{1}, Named: &Named{2}, Small: -128, Natural: math.MaxUint64, Half: 0.1, Ratio: math.Copysign(0, -1),
		Text: "größer", Bytes: []byte{0, 255}, Fixed: [3]byte{1, 2, 3}, Pair: [2]int{4, 5}, Names: map[int32]string{-5: "x"},
		Since: time.Date(1969, 1, 2, 3, 4, 5, 6, time.UTC), Within: -time.Nanosecond, Big: new(big.Int).SetUint64(math.MaxUint64),
		ID: id{15: 3}, Keys: map[id]bool{{15: 4}: true}, Maybe: &number, Own: msgpack.RawMessage{0x91, 1},
		Any:  map[string]any{"a": []any{int64(1), 2.5, nil, []byte{1}, time.Date(2300, 1, 1, 0, 0, 0, 0, time.UTC)}},
		Tree: tree{"a", []*tree{{"b", nil}, nil}}}
	data := mustAppend(t, sent)
	var got everything
	if err := read(data, &got); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, sent) || !math.Signbit(got.Ratio) {
		t.Errorf("%+v, not %+v", got, sent)
	}
	var plain map[string]any
	if err := read(data, &plain); err != nil || plain["id"] != int64(1) || plain["seldom"] != nil || len(plain) != 22 {
		t.Errorf("%v, %v", plain, err)
	}
	if named, ok := plain["named"].(map[string]any); !ok || named["number"] != int64(2) {
		t.Errorf("an embedded struct with a name in its tag stands below that: %v", plain)
	}
}

// The library that most Go programs use writes and reads the same format.
func TestBytesAreThoseOfOthers(t *testing.T) {
	for _, value := range []any{nil, true, 0, 127, 128, 65536, -1, -33, -32769, int64(math.MinInt64), uint64(math.MaxUint64), 1.5,
		"", strings.Repeat("x", 31), strings.Repeat("x", 32), strings.Repeat("x", 256), strings.Repeat("x", 65536), []byte{1},
		make([]byte, 256), make([]byte, 65536), make([]int, 15), make([]int, 16), make([]int, 65536),
		map[string]int{"a": 1}, time.Unix(7, 0), time.Unix(7, 5), time.Unix(1<<33, 0), time.Unix(-1, 5)} {
		var out bytes.Buffer
		encoder := msgpack.NewEncoder(&out)
		encoder.UseCompactInts(true)
		if err := encoder.Encode(value); err != nil {
			t.Fatal(err)
		}
		if data := mustAppend(t, value); !bytes.Equal(data, out.Bytes()) {
			t.Errorf("%.40v: %.40x, not %.40x", value, data, out.Bytes())
		}
	}
}

type loop struct{ Next *loop }

type twice struct {
	base
	ID int `msgpack:"id"`
}

func TestWhatCannotBeSentIsNamed(t *testing.T) {
	never, deep := any(nil), any(1)
	for range MaxDepth + 1 {
		deep = []any{deep}
	}
	endless := &loop{}
	endless.Next = endless
	for _, refused := range []struct {
		value any
		text  string
	}{
		{map[string]any{"a": []any{1, "caf\xe9"}}, "[...][1]: the text is not UTF-8"},
		{struct{ Done chan int }{}, "Done: a chan int cannot be part of a message"},
		{map[string]any{"a": new(big.Int).Lsh(big.NewInt(1), 64)}, "[...]: integers have 64 bits"},
		{deep, "nested deeper than 64"},
		{endless, "nested deeper than 64"},
		{&never, "a pointer to an empty value"},
		{map[any]any{1: 1, int8(1): 2}, "encoded the same"},
		{twice{}, `the name "id" is that of the field "id"`},
		{struct{ *Named }{}, "number: the embedded pointer to its struct is nil"},
		{struct{ hidden int }{}, "has no exported field"},
		{struct {
			A int `msgpack:"a,as_array"`
		}{}, `"as_array"`},
	} {
		if _, err := Append(nil, refused.value); err == nil || !strings.Contains(err.Error(), refused.text) {
			t.Errorf("%v, not %s", err, refused.text)
		}
	}
}

func TestWhatDoesNotFitIsNamed(t *testing.T) {
	for text, sent := range map[string]any{
		"small: int8 is expected, not the given integer":             map[string]any{"small": 300},
		"small: int8 is expected, not the given float":               map[string]any{"small": 1.0},
		"small: int8 is expected, not nil":                           map[string]any{"small": nil},
		"natural: uint64 is expected, not the given integer":         map[string]any{"natural": -1},
		"half: float32 is expected, not the given float":             map[string]any{"half": 1e300},
		"half: a float32 cannot hold the given integer exactly":      map[string]any{"half": 1<<24 + 1},
		"ratio: a float64 cannot hold the given integer exactly":     map[string]any{"ratio": -(1<<53 + 1)},
		"text: string is expected, not nil":                          map[string]any{"text": nil},
		"text: string is expected, not bytes":                        map[string]any{"text": []byte("a")},
		"fixed: 3 items are expected, not 2":                         map[string]any{"fixed": []byte{1, 2}},
		"pair[1]: int is expected, not the given text":               map[string]any{"pair": []any{1, "a"}},
		"names key: int32 is expected, not the given integer":        map[string]any{"names": map[any]any{5000000001: "a"}},
		"names[...]: string is expected, not a list":                 map[string]any{"names": map[int]any{7: []int{}}},
		"since: time.Time is expected, not the given text":           map[string]any{"since": "2026-01-02T03:04:05Z"},
		"uuid: an id has 16 digits":                                  map[string]any{"uuid": "1"},
		"uuid: value.id is expected, as text, not the given integer": map[string]any{"uuid": 1},
		"tree.nodes[0].name: string is expected, not a map":          map[string]any{"tree": map[string]any{"nodes": []any{map[string]any{"name": map[string]int{}}}}},
		"names key: int32 is expected, not the given text":           map[string]any{"names": map[string]int{"a\x00b": 1}},
		"bytes: bytes are expected, not nil":                         map[string]any{"bytes": nil},
		"names: map[int32]string is expected, not nil":               map[string]any{"names": nil},
		"since: time.Time is expected, not nil":                      map[string]any{"since": nil},
		"id: the field is missing":                                   nil,
		"everything is expected, not a list":                         []int{},
	} {
		var into everything
		if err := read(mustAppend(t, sent), &into); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%v, not %s", err, text)
		}
	}
	var fits struct {
		Ratio  float64
		Half   float32
		Status string `msgpack:",nullable"`
	}
	sent := map[string]any{"ratio": uint64(1e19), "half": -(1 << 30), "status": nil, "later": []any{map[string]any{"a": nil}}}
	if err := read(mustAppend(t, sent), &fits); err != nil || fits.Ratio != 1e19 || fits.Half != -(1<<30) {
		t.Errorf("%v: %v", fits, err)
	}
}

func TestNilIsAMessageWithoutFields(t *testing.T) {
	if err := read([]byte{0xc0}, &loop{}); err != nil {
		t.Error(err)
	}
	var number int
	if err := read([]byte{0xc0}, &number); err == nil {
		t.Error("nil was read as an integer")
	}
}

func TestMalformedBytesAreRefused(t *testing.T) {
	long := []byte{0xdd, 0x7f, 0xff, 0xff, 0xff, 0x01}
	for _, data := range [][]byte{{}, {0xc1}, {0x01, 0x02}, {0x91}, {0xcd, 1}, {0xa2, 'a'}, {0xa1, 0xff}, {0x82, 0x01, 0x01, 0x01, 0x02},
		{0x82, 0xa1, 'a', 1, 0xa1, 'a', 2}, {0x81, 0x80, 1}, {0x81, 0x91, 0x80, 1}, {0xd4, 9, 0}, {0xd4, 0xff, 0},
		{0xd7, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0}, bytes.Repeat([]byte{0x91}, 100), long} {
		var value any
		if err := read(data, &value); err == nil {
			t.Errorf("%x was read as %v", data, value)
		}
		var list [][4096]byte
		if err := read(data, &list); err == nil {
			t.Errorf("%x was read as a list", data)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte{0x82, 0xa1, 'a', 0x93, 1, 0xcc, 200, 0xc0, 0xa1, 'b', 0xcb, 0, 0, 0, 0, 0, 0, 0, 0})
	f.Add([]byte{0xd6, 0xff, 0, 0, 0, 1})
	f.Add([]byte{0x82, 0xa5, 's', 'm', 'a', 'l', 'l', 0x05, 0xa4, 't', 'r', 'e', 'e', 0x80})
	f.Fuzz(func(t *testing.T, data []byte) {
		var typed everything
		_ = read(data, &typed)
		var value any
		if read(data, &value) != nil {
			return
		}
		if _, err := Append(nil, value); err != nil {
			t.Fatalf("%v was read and cannot be sent: %v", value, err)
		}
	})
}

type order struct {
	ID       int64   `msgpack:"id"`
	Customer string  `msgpack:"customer"`
	Price    float64 `msgpack:"price"`
	Items    []item  `msgpack:"items"`
}

type item struct {
	Name  string `msgpack:"name"`
	Count int32  `msgpack:"count"`
}

var usual = order{7, "Ada Lovelace", 12.5, []item{{"bread", 1}, {"cheese", 200}}}

func BenchmarkEncode(b *testing.B) {
	var data []byte
	for b.Loop() {
		data, _ = Append(data[:0], usual)
	}
}

func BenchmarkDecode(b *testing.B) {
	data, _ := Append(nil, usual)
	for b.Loop() {
		var got order
		_ = read(data, &got)
	}
}
