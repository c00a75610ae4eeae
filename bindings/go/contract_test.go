package motet

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"

	"motet.dev/motet/internal/raw"
	"motet.dev/motet/internal/value"
)

// The types of tests/vectors/schemas.tsv.
type (
	transfer struct {
		Account string  `json:"account_id"`
		Cents   int64   `json:"amount_cents,omitempty" was:"cents"`
		Retries int32   `json:"attempts" msgpack:"retries" default:"3"`
		Note    *string `json:"note"`
	}
	paint struct {
		Color  color  `json:"color"`
		Finish finish `json:"finish"`
	}
	booking struct {
		Step movement `json:"step"`
	}
	audit struct {
		Event event `json:"event"`
	}
	basket struct {
		Items  []item             `json:"items"`
		Prices map[string]float64 `json:"prices"`
		Open   bool               `json:"open"`
		Seal   []byte             `json:"seal"`
	}
	item struct {
		Name  string `json:"name"`
		Count int32  `json:"count" default:"1"`
	}
	image struct {
		Pixels Array[float32] `json:"pixels" rank:"2"`
	}
	tensor struct {
		Values AnyArray `json:"values"`
	}

	color  string
	finish int

	movement interface{ isStep() }
	Deposit  struct {
		Amount int64 `json:"amount"`
	}
	Withdraw struct {
		Amount int64 `json:"amount"`
	}

	event  any
	opened struct {
		By string `json:"by"`
	}
	Unknown struct{}
)

func (Deposit) isStep()   {}
func (*Withdraw) isStep() {}

const (
	matte finish = iota
	highGloss
	otherFinish
)

func (f finish) String() string { return [...]string{"matte", "high_gloss", "other"}[f] }

func init() {
	RegisterEnum[color]("red", "green")
	RegisterEnum(matte, highGloss, otherFinish).Fallback(otherFinish)
	RegisterUnion[movement](Deposit{}, &Withdraw{})
	RegisterUnion[event](opened{}, Unknown{}).Tag(opened{}, "Opened").Fallback(Unknown{})
	Register[transfer]("contract.Transfer")
	Register[paint]("contract.Paint")
	Register[booking]("contract.Booking")
	Register[audit]("contract.Audit")
	Register[basket]("contract.Basket")
	Register[image]("contract.Image")
	Register[tensor]("contract.Tensor")
}

func vectorRows(t *testing.T, name string) (rows [][]string) {
	t.Helper()
	file, err := os.ReadFile("../../tests/vectors/" + name)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(strings.TrimSpace(string(file)), "\n") {
		if !strings.HasPrefix(line, "#") {
			rows = append(rows, strings.Split(line, "\t"))
		}
	}
	if len(rows) < 7 {
		t.Fatalf("%s has only %d rows", name, len(rows))
	}
	return rows
}

func mustHex(t *testing.T, text string) []byte {
	t.Helper()
	data, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func mustNumber(t *testing.T, system *System, name string) int {
	t.Helper()
	number, err := system.typeNumber(name)
	if err != nil {
		t.Fatal(err)
	}
	return number
}

func TestContractVectors(t *testing.T) {
	system := local(t)
	for _, row := range vectorRows(t, "contracts.tsv") {
		message, err := system.decode(mustNumber(t, system, row[0]), nil, mustHex(t, row[2]))
		if row[3] == "mismatch" {
			if want := (&Error{CodeTypeMismatch, row[4]}); !reflect.DeepEqual(err, want) {
				t.Errorf("%s: %v, not %v", row[1], err, want)
			}
			continue
		}
		_, written, failed := system.encode(message)
		if err != nil || failed != nil {
			t.Errorf("%s: %v, %v", row[1], err, failed)
		} else if got := hex.EncodeToString(written.data); got != row[4] {
			t.Errorf("%s: %s, not %s", row[1], got, row[4])
		}
	}
}

func TestReaderAndEngineAgreeOnChangedVectors(t *testing.T) {
	system := local(t)
	for _, row := range vectorRows(t, "contracts.tsv") {
		entry, payload := system.typeOf(mustNumber(t, system, row[0])), mustHex(t, row[2])
		for at, original := range payload {
			for _, changed := range []byte{original ^ 0x20, original + 1, 0xc0, 0x80} {
				payload[at] = changed
				own := system.decodeMessagePack(payload, reflect.New(entry.content), entry)
				_, err := system.decodeUntyped(mustNumber(t, system, row[0]), payload)
				if own == nil && err != nil && (strings.Contains(err.Error(), "UTF-8") || strings.Contains(err.Error(), "twice")) {
					continue // The reader does not look into the fields that it skips.
				}
				if engine := takeError(raw.Schema_check(entry.schema, payload)); (own == nil) != (engine == nil) {
					t.Fatalf("%s %x: the reader returns %v, the engine %v", row[0], payload, own, engine)
				}
			}
			payload[at] = original
		}
	}
}

func TestSchemasAreThoseOfTheVectors(t *testing.T) {
	system := local(t)
	for _, row := range vectorRows(t, "schemas.tsv") {
		if schemaOf(t, system, row[0]) == nil {
			t.Errorf("%s is not declared", row[0])
		}
		if err := takeError(raw.System_declare(system.handle, row[1])); err != nil {
			t.Error(err)
		}
	}
}

// schemaOf returns nil if the engine does not know a type.
func schemaOf(t *testing.T, system *System, name string) map[string]any {
	t.Helper()
	var made uintptr
	if err := takeError(raw.System_schemas(system.handle, &made)); err != nil {
		t.Fatal(err)
	}
	var file struct{ Types []map[string]any }
	takeBytes(made, func(data []byte) {
		if err := json.Unmarshal(data, &file); err != nil {
			t.Fatal(err)
		}
	})
	for _, schema := range file.Types {
		if schema["name"] == name {
			return schema
		}
	}
	return nil
}

func TestLaterTypesAreDeclaredWithRunningSystems(t *testing.T) {
	type answer struct{}
	type question struct{}
	system := local(t)
	Register[question]("later.Question", TypeOptions{Was: []string{"later.Query"}}, TypeOptions{ReceiveOnly: true})
	Register[answer]("later.Answer+json")
	schema := schemaOf(t, system, "later.Question")
	if schema["receive-only"] != true || schema["language"] != "go" ||
		!reflect.DeepEqual(schema["was"], []any{"later.Query"}) {
		t.Error(schema)
	}
	if text, err := system.Schemas(); err != nil || !strings.Contains(text, `"later.Answer+json"`) {
		t.Error(text, err)
	}
	target, received := probe(t, system)
	tell(t, within(t), target, Message{Type: "later.Query"})
	wantNext(t, received, question{})
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := system.Schemas(); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
}

func TestSchemasNameTheTypesOfGo(t *testing.T) {
	type nested map[string]nested
	for _, row := range []struct {
		goType reflect.Type
		schema string
	}{
		{reflect.TypeFor[[]*Ref](), `{"list":"ref"}`},
		{reflect.TypeFor[map[uint][2]int](), `{"map":["u64",{"list":"i64"}]}`},
		{reflect.TypeFor[**vectorID](), `{"optional":"text"}`},
		{reflect.TypeFor[[4]byte](), `"bytes"`},
		{reflect.TypeFor[Array[BFloat16]](), `{"array":"bf16"}`},
		{reflect.TypeFor[level](), `{"enum":[-1,5],"fallback":-1}`},
		{reflect.TypeFor[nested](), `{"map":["text","any"]}`},
	} {
		form, err := value.Of(row.goType)
		if err != nil {
			t.Fatal(err)
		}
		if text, _ := json.Marshal(form.Schema().Type); string(text) != row.schema {
			t.Errorf("%s: %s, not %s", row.goType, text, row.schema)
		}
	}
}
