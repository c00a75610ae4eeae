package value

import "reflect"

func (t *Form) decodeOptional(r *reader, h head, into reflect.Value, depth int) error {
	if h.kind == kindNil {
		into.SetZero()
		return nil
	}
	if t.class == classPointer {
		into.Set(reflect.New(t.item.goType))
		into = into.Elem()
	}
	return t.item.decode(r, h, into, depth)
}

// maxAhead is how many items have memory before they are there: a length of a few bytes may claim any number.
const maxAhead = 64

func decodeBytes(r *reader, h head, into reflect.Value, _ int) error {
	if h.kind != kindBytes {
		return refuse("bytes are expected, not %s", h)
	}
	bytes, err := r.take(h.number)
	into.SetBytes(append([]byte(nil), bytes...))
	return err
}

// A slice of numbers also reads an array of rank 1.
func decodeSlice(item *Form) decoder {
	return func(r *reader, h head, into reflect.Value, depth int) error {
		goType := into.Type()
		if h.kind == kindMap && item.isElement() && item.class != classBool {
			a, err := r.array(h, dtypeOf(item.goType), 1, depth)
			if err == nil {
				a.copyTo(into)
			}
			return err
		}
		if h.kind == kindList && h.number == 0 {
			into.SetZero()
			return nil
		}
		if h.kind != kindList {
			return wrong(goType, h)
		}
		if depth == MaxDepth {
			return errTooDeep
		}
		size := int(h.number)
		items := reflect.MakeSlice(goType, min(size, maxAhead), min(size, maxAhead))
		for i := range size {
			if i == items.Len() {
				more := reflect.MakeSlice(goType, min(size, 4*i), min(size, 4*i))
				reflect.Copy(more, items)
				items = more
			}
			if err := r.read(item, items.Index(i), depth+1); err != nil {
				return withinItem(i, err)
			}
		}
		into.Set(items)
		return nil
	}
}

// ofLength adapts the decoder of a slice if the type is an array of Go.
func ofLength(goType reflect.Type, slice decoder) decoder {
	if goType.Kind() == reflect.Slice {
		return slice
	}
	sliceType := reflect.SliceOf(goType.Elem())
	return func(r *reader, h head, into reflect.Value, depth int) error {
		items := reflect.New(sliceType).Elem()
		count := h.number
		if h.kind != kindList || count == uint64(goType.Len()) {
			if err := slice(r, h, items, depth); err != nil {
				return err
			}
			count = uint64(items.Len())
		}
		if count != uint64(goType.Len()) {
			return refuse("%d items are expected, not %d", goType.Len(), count)
		}
		reflect.Copy(into, items)
		return nil
	}
}

func decodeMap(keyForm, item *Form) decoder {
	return func(r *reader, h head, into reflect.Value, depth int) error {
		goType := into.Type()
		if h.kind != kindMap {
			return wrong(goType, h)
		}
		if h.number > 0 && r.isAtArray(r.at) {
			return errArray
		}
		if depth == MaxDepth {
			return errTooDeep
		}
		items := reflect.MakeMapWithSize(goType, min(int(h.number), maxAhead))
		texts, isOfTexts := textMap(items)
		key, value := newEntry(goType)
		for range h.number {
			if !isOfTexts { // A decoder can leave a part of its target as it is.
				key.SetZero()
				value.SetZero()
			}
			if err := r.read(keyForm, key, depth+1); err != nil {
				return within(" key", err)
			}
			if err := r.read(item, value, depth+1); err != nil {
				return withinMap(err)
			}
			if keyForm.class == classAny && !key.IsNil() {
				key.Set(reflect.ValueOf(asKey(key.Interface())))
			}
			if !key.Comparable() {
				return refuse("a map or a long list cannot be the key of a map without a type")
			}
			if isOfTexts {
				texts[key.String()] = value.String()
			} else {
				items.SetMapIndex(key, value)
			}
		}
		into.Set(items)
		return eachOnce(uint64(items.Len()), h)
	}
}

func eachOnce(kept uint64, h head) error {
	if kept != h.number {
		return refuse("a key of the map comes twice")
	}
	return nil
}
