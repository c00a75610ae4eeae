package value

import (
	"math"
	"reflect"
	"testing"
)

func TestKeyIsATextOrAnInteger(t *testing.T) {
	type embedded struct{ Inner int8 }
	type keys struct {
		embedded
		CustomerID string `was:"client"`
		Large      uint64
		Empty      string
		Omitted    int `msgpack:",omitempty" default:"0"`
		Float      float64
		Pointer    *string
	}
	value := keys{embedded: embedded{-7}, CustomerID: "größer", Large: math.MaxUint64, Float: 1, Pointer: new(string)}
	host.FromJSON = func(string) ([]byte, error) { return []byte{0}, nil }
	defer func() { host.FromJSON = nil }()
	form, err := Of(reflect.TypeOf(value))
	if err != nil {
		t.Fatal(err)
	}
	for name, wanted := range map[string]string{
		"CustomerID": "größer", "customer_id": "größer", "inner": "-7", "large": "18446744073709551615",
		"client": "", "empty": "", "omitted": "", "float": "", "pointer": "", "missing": "",
	} {
		for _, each := range []any{value, &value} {
			if key := form.Key(each, []byte(name)); string(key) != wanted || wanted == "" && key != nil {
				t.Errorf("%s of a %T is %q, wanted %q", name, each, key, wanted)
			}
		}
	}
	if key := form.Key((*keys)(nil), []byte("large")); key != nil {
		t.Errorf("nil has the key %q", key)
	}
}
