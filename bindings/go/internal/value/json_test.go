package value

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestRawJSONIsSentAsItsValue(t *testing.T) {
	for text, want := range map[string]string{
		``:     ``,
		`null`: ``,
		`{ "z": [1, -2, 3.0, 1e21, 18446744073709551615], "a<": {"b": null, "c": true}, "\u00e4\n": "", "e": {} }`: `{"z":[1,-2,3.0,1e+21,18446744073709551615],"a<":{"b":null,"c":true},"ä\n":"","e":{}}`,
	} {
		var back json.RawMessage
		data, err := Append(nil, json.RawMessage(text))
		if err == nil {
			err = Decode(data, reflect.ValueOf(&back).Elem(), noRefs{})
		}
		if err != nil || string(back) != want {
			t.Errorf("%s arrives as %s (%v)", text, back, err)
		}
	}
	var plain any
	data, _ := Append(nil, json.RawMessage(`{"invoice": ["4711", 1]}`))
	form, _ := Of(jsonType)
	if err := Decode(data, reflect.ValueOf(&plain).Elem(), noRefs{}); err != nil || fmt.Sprint(plain) != "map[invoice:[4711 1]]" ||
		form.Schema().Type != "any" || form.Shape() != nil {
		t.Error(plain, err)
	}
}

func TestRawJSONRefusesWhatWouldChange(t *testing.T) {
	for text, reason := range map[string]string{
		`{"a": 1} x`: "is not JSON", `{"a": 1, "a": 2}`: "twice", `18446744073709551616`: "64 bits", `1e999`: "64 bits",
		strings.Repeat("[", 200) + strings.Repeat("]", 200): errTooDeep.Error(),
	} {
		if _, err := Append(nil, json.RawMessage(text)); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%.20s: %v", text, err)
		}
	}
	for _, other := range []any{[]byte("{}"), map[int]int{1: 2}} {
		data, _ := Append(nil, other)
		if Decode(data, reflect.ValueOf(new(json.RawMessage)).Elem(), noRefs{}) == nil {
			t.Errorf("%v is JSON", other)
		}
	}
}
