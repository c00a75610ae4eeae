package motet

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

type (
	level int8

	settings struct {
		Name    string         `default:"none"`
		Color   color          `default:"green"`
		Level   level          `default:"5"`
		Tags    []string       `default:"[\"new\"]"`
		Since   time.Time      `default:"{\"$date\": \"2026-01-02T03:04:05Z\"}"`
		Weight  float64        `msgpack:",omitempty" default:"0"`
		Labels  map[string]int `msgpack:",omitempty" default:"{}"`
		Seal    []byte         `msgpack:",omitempty" default:""`
		Limit   *int           `msgpack:",omitempty"`
		Owner   *Ref           `msgpack:",nullable"`
		Cache   chan int       `json:"-"`
		Comment string         `json:"remark" msgpack:",nullable"`
	}

	// The members of an expression contain each other.
	expression interface{ isExpression() }
	sum        struct{ Left, Right expression }
	literal    struct{ Value int }
	jsonAudit  audit
	strict     any

	// guarded is like a message of protobuf: it must not be copied.
	guarded struct {
		lock  sync.Mutex
		Count int
	}
	guardedText guarded
	counter     struct{ Counts []int }

	vectors struct {
		Floats []float32
		Pair   [2]int `default:"[0, 0]"`
	}
)

func (sum) isExpression()     {}
func (literal) isExpression() {}

// decimal is a codec for pointers.
type decimal struct{}

func (decimal) Encode(value any) ([]byte, error) {
	return []byte(fmt.Sprint(value.(*guardedText).Count)), nil
}

func (decimal) Decode(data []byte, target any) error {
	_, err := fmt.Sscan(string(data), &target.(*guardedText).Count)
	return err
}

func init() {
	RegisterEnum[level](-1, 5).Fallback(-1)
	RegisterUnion[expression](sum{}, literal{})
	RegisterUnion[strict](literal{}).Fallback(literal{})
	RegisterCodec("decimal", decimal{})
	Register[settings]("test.Settings")
	Register[sum]("test.Sum")
	Register[jsonAudit]("test.Audit+json")
	Register[*guarded]("test.Guarded")
	Register[*guardedText]("test.Guarded+decimal")
	Register[*counter]("test.Counter")
	Register[vectors]("test.Vectors")
}

func echoOf(t *testing.T, system *System) *Ref {
	return mustSpawn(t, system, "", func(ctx *Context, message any) error { return ctx.Reply(message) })
}

func wantError(t *testing.T, err error, code *Error, text string) {
	t.Helper()
	if !errors.Is(err, code) || !strings.Contains(err.Error(), text) {
		t.Errorf("%v, not %s with %q", err, code.Code, text)
	}
}

func wantPanic(t *testing.T, text string, call func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if said, _ := recover().(string); !strings.Contains(said, text) {
			t.Errorf("the panic is %q, not %q", said, text)
		}
	}()
	call()
}

func registering[T any]() func() { return func() { Register[T]("test.Rejected") } }

type sendOnly int

func (sendOnly) MarshalText() ([]byte, error) { return nil, nil }

func TestRegisterRejectsWithTheCure(t *testing.T) {
	type late string
	type spelled string
	type holding any
	type other struct{}
	for text, call := range map[string]func(){
		"Content: a fmt.Stringer cannot be part of a message: declare its members with motet.RegisterUnion": registering[holder[fmt.Stringer]](),
		"Content.Done: a func() cannot be part of a message: leave the field out":                           registering[holder[[]struct{ Done func() }]](),
		"Content: a motet.Float16 cannot be part of a message: use it in a motet.Array":                     registering[holder[[]Float16]](),
		"implement encoding.TextUnmarshaler":                                                                registering[holder[sendOnly]](),
		"Content: sync.Mutex has no exported field":                                                         registering[holder[sync.Mutex]](),
		`User_id: the name "User_id" is that of the field "UserID"`:                                         registering[struct{ UserID, User_id int }](),
		"put the motet.movement into a struct":                                                              registering[movement](),
		"embeds time.Time, whose methods would send nothing else": registering[struct {
			time.Time
			Name string
		}](),
		`B: the name "a" is that of the field "A"`: registering[struct {
			A int
			B int `was:"a"`
		}](),
		"Count: its default does not fit: int8 is expected, not the given integer": registering[struct {
			Count int8 `default:"300"`
		}](),
		`Pause: its default "5s" is not JSON`: registering[struct {
			Pause time.Duration `default:"5s"`
		}](),
		"only a motet.Array has a rank": registering[struct {
			Values []float32 `rank:"1"`
		}](),
		"remove +json":                  func() { Register[holder[AnyArray]]("test.Rejected+json") },
		"list former names":             func() { Register[*text]("test.Text") },
		`"test.Text" is a name of`:      func() { Register[other]("test.Rejected", TypeOptions{Was: []string{"test.Text"}}) },
		"test.Rejected+":                func() { Register[other]("test.Rejected+") },
		"string is not a type of":       func() { RegisterEnum("red") },
		"motet.color is an enum":        func() { RegisterEnum[color]("blue") },
		`"a_b" and "AB" are one name`:   func() { RegisterEnum[spelled]("a_b", "AB") },
		`not the given text`:            func() { Enum[color]{}.Fallback("blue") },
		"motet.Deposit is not an inter": func() { RegisterUnion(Deposit{}) },
		"a member must be a struct":     func() { RegisterUnion[holding](5) },
		"motet.other is not a member":   func() { Union[event]{}.Fallback(other{}) },
		`with the tag "Deposit"`:        func() { Register[Deposit]("test.Deposit") },
		"declare it before the messages that contain it": func() {
			Register[holder[late]]("test.Late")
			RegisterEnum[late]("a")
		},
		"the fallback motet.literal requires the field Value": registering[holder[strict]](),
	} {
		wantPanic(t, text, call)
	}
}

func TestMissingFieldsHaveTheirDefaults(t *testing.T) {
	echo := echoOf(t, local(t))
	want := settings{Name: "none", Color: "green", Level: 5, Tags: []string{"new"}, Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		Labels: map[string]int{}}
	for range 2 {
		got, err := Ask[settings](within(t), echo, Message{Type: "test.Settings"})
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v, %v", got, err)
		}
		got.Tags[0] = "each message has its own"
	}
	got, err := Ask[settings](within(t), echo, Message{"test.Settings", map[string]any{"level": 7, "remark": "a", "name": ""}})
	if err != nil || got.Level != -1 || got.Comment != "a" || got.Name != "" {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestNoFieldIsOmitted(t *testing.T) {
	system := local(t)
	fieldsOf := func(message any) map[string]any {
		number, data, err := system.encode(message)
		if err != nil {
			t.Fatal(err)
		}
		untyped, err := system.decodeUntyped(number, data.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		return untyped.Value.(map[string]any)
	}
	want := map[string]any{"Name": "", "Color": "red", "Level": int64(5), "Tags": []any{}, "Since": time.Time{}, "Owner": nil, "remark": nil,
		"Weight": 0.0, "Labels": map[string]any{}, "Seal": []byte{}, "Limit": nil}
	if got := fieldsOf(settings{Color: "red", Level: 5}); !reflect.DeepEqual(got, want) {
		t.Error(got)
	}
	if got := fieldsOf(transfer{}); got["amount_cents"] != int64(0) {
		t.Error(got)
	}
}

// An ask is always encoded. A tell is direct if it can be.
func TestEveryPathDeliversTheSameValue(t *testing.T) {
	system, note := local(t), "rent"
	echo := echoOf(t, system)
	target, received := probe(t, system)
	timer := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if ctx.Sender() == nil {
			return ctx.Timer(1, 0, message)
		}
		return ctx.Forward(target)
	})
	messages := []any{
		transfer{"a1", 500, 0, &note}, paint{"green", highGloss}, booking{Deposit{5}}, booking{&Withdraw{5}}, audit{Unknown{}},
		jsonAudit{opened{"till"}}, sum{literal{1}, sum{literal{2}, literal{3}}}, holder[time.Time]{},
		&guarded{Count: 1}, &guardedText{Count: 2}, &counter{[]int{3}},
		image{Array[float32]{[]int{2, 1}, []float32{0.1, -2}}}, image{Array[float32]{Shape: []int{0, 3}}},
		tensor{Array[Float16]{Data: []Float16{0x3c00}}},
		Message{"test.Untyped", []any{Array[uint16]{[]int{1000, 1000}, make([]uint16, 1e6)}}},
	}
	for _, sent := range messages {
		tell(t, within(t), target, sent)
		tell(t, within(t), timer, sent)
		reply, err := Ask[any](within(t), echo, sent)
		for _, got := range []any{reply, next(t, received), next(t, received)} {
			if err != nil || !reflect.DeepEqual(got, sent) {
				t.Errorf("a %T arrives as %.100v, %v", sent, got, err)
			}
		}
	}
}

func TestEveryPathRejectsTheSameValue(t *testing.T) {
	system := local(t)
	target, _ := probe(t, system)
	for reason, message := range map[string]any{
		`color: one of red, green is expected, not the given text`:                       paint{"RED", matte},
		"finish: one of matte, high_gloss, other is expected, not the given integer":     paint{"red", 7},
		"step: a motet.movement is expected, not nil":                                    booking{},
		"step: one of motet.Deposit, *motet.Withdraw is expected, not *motet.Deposit":    booking{&Deposit{}},
		"step: the *motet.Withdraw is nil":                                               booking{(*Withdraw)(nil)},
		"list[0]: a *motet.Ref is expected, not nil":                                     carrier{Ref: target, List: []*Ref{nil}},
		"pixels: an array of rank 2 is expected, not one of rank 1":                      image{Array[float32]{Shape: []int{0}}},
		"pixels: the shape [2 2] does not fit 4 bytes of f32":                            image{Array[float32]{[]int{2, 2}, []float32{1}}},
		"pixels: the shape [-1 0] does not fit":                                          image{Array[float32]{Shape: []int{-1, 0}}},
		"values: a motet.AnyArray is expected, not nil":                                  tensor{},
		"values: a motet.Array is expected, not a *motet.Array[int8]":                    tensor{&Array[int8]{}},
		"values: the shape [4611686018427387904 4611686018427387904] does not fit 0 byt": tensor{Array[int8]{Shape: []int{1 << 62, 1 << 62}}},
		"nil is not a message":                                                           (*counter)(nil),
	} {
		_, asked := Ask[any](within(t), target, message)
		for _, err := range append(inHandler(t, system, func(ctx *Context) []error {
			return []error{ctx.Reply(message), ctx.Timer(1, time.Hour, message)}
		}), asked, target.Tell(within(t), message)) {
			wantError(t, err, ErrInvalid, reason)
		}
	}
}

// inHandler runs a function in the handler of a direct message from an actor.
func inHandler(t *testing.T, system *System, run func(*Context) []error) []error {
	results := make(chan any, 1)
	sender, _ := probe(t, system)
	actor := mustSpawn(t, system, "", func(ctx *Context, _ any) error { results <- run(ctx); return nil })
	if err := actor.TellAs(within(t), sender, text{}); err != nil {
		t.Fatal(err)
	}
	return next(t, results).([]error)
}

func TestTypeMismatchesOfRequestsAndRepliesHaveOneSentence(t *testing.T) {
	system, wrong := local(t), Message{"contract.Paint", map[string]any{"color": "blue", "finish": "matte"}}
	const sentence = `contract.Paint.color: one of red, green is expected, not the given text`
	_, err := Ask[paint](within(t), echoOf(t, system), wrong)
	wantError(t, err, ErrTypeMismatch, sentence)
	_, err = Ask[paint](within(t), mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Reply(wrong) }), text{})
	wantError(t, err, ErrTypeMismatch, sentence)
	_, err = Ask[paint](within(t), echoOf(t, system), text{})
	wantError(t, err, ErrTypeMismatch, "replied with motet.text, but motet.paint is expected")
	_, err = Ask[any](within(t), echoOf(t, system), Message{"vector.Id", map[string]any{"content": "00"}})
	wantError(t, err, ErrTypeMismatch, "vector.Id.content: a UUID has 16 bytes")
}

func TestHandlerThatReturnsATypeMismatchFails(t *testing.T) {
	system := local(t)
	echo := echoOf(t, system)
	asker := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		_, err := Ask[paint](ctx, echo, message)
		return err
	})
	_, err := Ask[any](within(t), asker, text{})
	wantError(t, err, ErrFailed, "TYPE_MISMATCH")
}

func TestMessagesArriveAsRegistered(t *testing.T) {
	system, received := local(t), make(chan any, 2)
	target, release := held(t, system, nil, into(received))
	sent := &counter{[]int{1}}
	tell(t, within(t), target, sent)
	tell(t, within(t), target, *sent)
	sent.Counts[0] = 2
	release()
	for range 2 {
		if got := next(t, received); !reflect.DeepEqual(got, &counter{[]int{1}}) {
			t.Errorf("%#v", got)
		}
	}
	echo := echoOf(t, system)
	if got, err := Ask[*number](within(t), echo, number{3}); err != nil || *got != (number{3}) {
		t.Error(got, err)
	}
	if got, err := Ask[counter](within(t), echo, sent); err != nil || got.Counts[0] != 2 {
		t.Error(got, err)
	}
	if got, err := Ask[*guardedText](within(t), echo, guardedText{Count: 4}); err != nil || got.Count != 4 {
		t.Error(got, err)
	}
}

func TestSlicesOfNumbersReadArraysOfRankOne(t *testing.T) {
	echo := echoOf(t, local(t))
	floats := Array[float32]{[]int{2}, []float32{1, 2}}
	got, err := Ask[vectors](within(t), echo, Message{"test.Vectors", map[string]any{"floats": floats, "pair": Array[int64]{[]int{2}, []int64{3, 4}}}})
	if err != nil || !reflect.DeepEqual(got, vectors{[]float32{1, 2}, [2]int{3, 4}}) {
		t.Error(got, err)
	}
	for reason, message := range map[string]Message{
		"an array of f32 is expected, not one of f64": {"test.Vectors", map[string]any{"floats": Array[float64]{Shape: []int{0}}}},
		"of rank 1 is expected, not one of rank 2":    {"test.Vectors", map[string]any{"floats": Array[float32]{Shape: []int{0, 0}}}},
		"Pair: 2 items are expected, not 0":           {"test.Vectors", map[string]any{"floats": floats, "pair": Array[int64]{Shape: []int{0}}}},
		"a map is expected, not an array":             {"test.Settings", floats},
	} {
		_, err := Ask[any](within(t), echo, message)
		wantError(t, err, ErrTypeMismatch, reason)
	}
}

func TestLargeArraysArriveAndAreAligned(t *testing.T) {
	echo := echoOf(t, local(t))
	floats := Array[float32]{[]int{100_000}, make([]float32, 100_000)}
	floats.Data[99_999] = 2
	got, err := Ask[vectors](within(t), echo, Message{"test.Vectors", map[string]any{"floats": floats, "pair": []int{3, 4}}})
	if err != nil || !reflect.DeepEqual(got, vectors{floats.Data, [2]int{3, 4}}) {
		t.Error(err)
	}
	if _, payload, err := echo.system.encode(Message{"test.Any", floats}); err != nil || len(payload.data) != 64+400_000 {
		t.Error("the elements are not aligned:", err)
	}
}

func TestFloatsOf16BitsAreWidenedExactly(t *testing.T) {
	for bits, want := range map[Float16]float64{0x3c00: 1, 0xc100: -2.5, 0x7bff: 65504, 1: 0x1p-24, 0: 0, 0xfc00: math.Inf(-1)} {
		if got := bits.Float32(); float64(got) != want {
			t.Errorf("%#x is %v, not %v", uint16(bits), got, want)
		}
	}
	if nan, got := Float16(0x7e00).Float32(), BFloat16(0xc020).Float32(); !math.IsNaN(float64(nan)) || got != -2.5 {
		t.Error(nan, got)
	}
}

func TestEntryThatDoesNotFitArrivesUntyped(t *testing.T) {
	system, shop := openShop(t)
	newer := Message{"contract.Paint", map[string]any{"color": "blue", "finish": "matte"}}
	want := []Entry{{"a", paint{"red", matte}}, {"b", newer}}
	for _, entry := range want {
		succeed(t, shop.Put(within(t), entry.Key, entry.Value))
	}
	if got, err := shop.Entries(within(t), ""); err != nil || !reflect.DeepEqual(got, want) {
		t.Error(got, err)
	}
	var known *paint
	if _, err := shop.Get(within(t), "a", &known); err != nil || known.Color != "red" {
		t.Error(known, err)
	}
	got, err := system.unwrapEntry(wrappedEntry{"c", "test.Any+unheard-of", []byte{1}})
	if err != nil || !reflect.DeepEqual(got.Value, Message{"test.Any+unheard-of", []byte{1}}) {
		t.Error(got, err)
	}
}
