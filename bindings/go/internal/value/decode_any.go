package value

import (
	"math"
	"reflect"
)

// readAny reads a value whose Go type is not known: bool, int64 (uint64 beyond), float64, string, []byte, []any,
// map[string]any (map[any]any if a key is not text), time.Time, an array, or a ref.
func (r *reader) readAny(h head, depth int) (any, error) {
	switch h.kind {
	case kindBool:
		return h.number != 0, nil
	case kindPositive:
		if h.number > math.MaxInt64 {
			return h.number, nil
		}
		return int64(h.number), nil
	case kindNegative:
		return int64(h.number), nil
	case kindFloat:
		return math.Float64frombits(h.number), nil
	case kindText:
		text, err := r.utf8(h)
		return string(text), err
	case kindBytes:
		bytes, err := r.take(h.number)
		return append([]byte{}, bytes...), err
	case kindExtension:
		switch h.extension {
		case extensionRef:
			return r.ref(h)
		case extensionTimestamp:
			return r.moment(h)
		}
		return nil, refuse("%s is not known", h)
	case kindList, kindMap:
		if depth == MaxDepth {
			return nil, errTooDeep
		}
		if h.kind == kindMap {
			return r.readAnyMap(h, depth+1)
		}
		list := make([]any, 0, min(int(h.number), maxAhead))
		for i := 0; uint64(i) < h.number; i++ {
			item, err := r.readNext(depth + 1)
			if err != nil {
				return nil, withinItem(i, err)
			}
			list = append(list, item)
		}
		return list, nil
	}
	return nil, nil
}

func (r *reader) readNext(depth int) (any, error) {
	h, err := r.next()
	if err != nil {
		return nil, err
	}
	return r.readAny(h, depth)
}

// asKey turns a list or bytes into an array, because a slice cannot be the key of a map.
func asKey(key any) any {
	const mostItems = 256 // Each length makes a type, which is never freed.
	slice := reflect.ValueOf(key)
	if slice.Kind() != reflect.Slice || slice.Len() > mostItems {
		return key
	}
	list, _ := key.([]any)
	for i := range list {
		list[i] = asKey(list[i])
	}
	return slice.Convert(reflect.ArrayOf(slice.Len(), slice.Type().Elem())).Interface()
}

func (r *reader) readAnyMap(h head, depth int) (any, error) {
	named := make(map[string]any, min(int(h.number), maxAhead))
	var mixed map[any]any
	begin := r.at
	for range h.number {
		key, err := r.readNext(depth)
		if err != nil {
			return nil, within(" key", err)
		}
		if key = asKey(key); key != nil && !reflect.ValueOf(key).Comparable() {
			return nil, refuse("a %T cannot be the key of a map", key)
		}
		value, err := r.readNext(depth)
		if err != nil {
			return nil, withinMap(err)
		}
		if key == tagKey && value == arrayTag {
			r.at = begin
			a, err := r.array(h, nil, anyRank, depth-1)
			if err != nil {
				return nil, err
			}
			return a.toValue(a.dtype.array).Interface(), nil
		}
		if name, ok := key.(string); ok && mixed == nil {
			named[name] = value
			continue
		}
		if mixed == nil {
			mixed = make(map[any]any, min(int(h.number), maxAhead))
			for name, value := range named {
				mixed[name] = value
			}
		}
		mixed[key] = value
	}
	if mixed != nil {
		return mixed, eachOnce(uint64(len(mixed)), h)
	}
	return named, eachOnce(uint64(len(named)), h)
}
