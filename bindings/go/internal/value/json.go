package value

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"strconv"
	"strings"
)

// A json.RawMessage is sent as the value that it describes, and not as bytes. So a table has it as JSON, and other languages get
// a plain value. Keys keep their order, but spaces and the spelling of numbers are lost.

var jsonType = reflect.TypeFor[json.RawMessage]()

func encodeJSON(to []byte, value reflect.Value, at level) ([]byte, error) {
	if value.Len() == 0 {
		return append(to, 0xc0), nil
	}
	if !json.Valid(value.Bytes()) {
		return nil, refuse("the given text is not JSON; a []byte holds any bytes")
	}
	tokens := json.NewDecoder(bytes.NewReader(value.Bytes()))
	tokens.UseNumber()
	return appendToken(to, tokens, at)
}

// appendToken appends the next value of JSON that is valid.
func appendToken(to []byte, tokens *json.Decoder, at level) ([]byte, error) {
	token, err := tokens.Token()
	if err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case json.Number:
		return appendNumber(to, string(token))
	case json.Delim:
		return appendItems(to, tokens, token == '{', at)
	}
	return appendAny(to, token, at)
}

func appendNumber(to []byte, text string) ([]byte, error) {
	if number, err := strconv.ParseInt(text, 10, 64); err == nil {
		return appendInt(to, number), nil
	}
	if number, err := strconv.ParseUint(text, 10, 64); err == nil {
		return appendUint(to, number), nil
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, ".eE") {
		return appendFloat(to, number), nil
	}
	return nil, refuse("numbers have 64 bits; the given one has more, so write it as text")
}

func appendItems(to []byte, tokens *json.Decoder, isObject bool, at level) (_ []byte, err error) {
	if at.depth == MaxDepth {
		return nil, errTooDeep
	}
	var items []byte
	count, keys := 0, map[json.Token]bool{}
	for ; tokens.More(); count++ {
		if isObject {
			key, _ := tokens.Token()
			if keys[key] {
				return nil, refuse("the JSON has a key twice")
			}
			keys[key], items = true, appendText(items, key.(string))
		}
		if items, err = appendToken(items, tokens, at.inner()); err != nil {
			return nil, err
		}
	}
	first := byte(array16)
	if isObject {
		first = map16
	}
	_, err = tokens.Token() // the closing bracket
	return append(appendLength(to, first, count), items...), err
}

func decodeJSON(r *reader, h head, into reflect.Value, depth int) (err error) {
	var text []byte
	if h.kind != kindNil {
		text, err = r.appendJSON(nil, h, depth)
	}
	into.SetBytes(text)
	return err
}

func (r *reader) appendJSON(to []byte, h head, depth int) ([]byte, error) {
	switch h.kind {
	case kindNil, kindBool, kindPositive, kindNegative, kindText:
		value, err := r.readAny(h, depth)
		text := bytes.NewBuffer(to)
		encoder := json.NewEncoder(text)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(value) // which accepts all of these, and adds a newline
		return text.Bytes()[:text.Len()-1], err
	case kindFloat:
		if text, err := json.Marshal(math.Float64frombits(h.number)); err == nil {
			if !bytes.ContainsAny(text, ".e") { // It would come back as an integer.
				text = append(text, ".0"...)
			}
			return append(to, text...), nil
		}
	case kindList:
		return r.appendJSONItems(to, "[]", h.number, depth)
	case kindMap:
		return r.appendJSONItems(to, "{}", 2*h.number, depth)
	}
	return nil, refuse("a json.RawMessage cannot hold %s", h)
}

// appendJSONItems counts each key of a map as an item.
func (r *reader) appendJSONItems(to []byte, brackets string, count uint64, depth int) ([]byte, error) {
	if depth == MaxDepth {
		return nil, errTooDeep
	}
	to = append(to, brackets[0])
	for i := range count {
		h, err := r.next()
		if err != nil {
			return nil, err
		}
		switch isMap := brackets == "{}"; {
		case isMap && i%2 == 1:
			to = append(to, ':')
		case isMap && h.kind != kindText:
			return nil, refuse("a key of JSON is text, not %s", h)
		case i > 0:
			to = append(to, ',')
		}
		if to, err = r.appendJSON(to, h, depth+1); err != nil {
			return nil, err
		}
	}
	return append(to, brackets[1]), nil
}
