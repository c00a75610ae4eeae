package value

import (
	"bytes"
	"math"
	"math/bits"
	"reflect"
	"unsafe"
)

// An array is a struct of the fields Shape and Data. Its elements are copied as they are, because all supported processors are
// little-endian.

const (
	arrayTag = "motet.Array"

	// Elements of this many bytes are aligned in the payload, so that a receiver can use them in place.
	largeArray     = 64 << 10
	arrayAlignment = 64

	maxRank = 32
	anyRank = -1
)

// dtype is a type of the elements of arrays.
type dtype struct {
	name string
	kind reflect.Kind
	size int
	// array is the Go type of its arrays.
	array reflect.Type
}

// u16 comes before the floats of 16 bits, which have its kind.
var dtypes = [...]dtype{
	{name: "bool", kind: reflect.Bool, size: 1},
	{name: "i8", kind: reflect.Int8, size: 1},
	{name: "i16", kind: reflect.Int16, size: 2},
	{name: "i32", kind: reflect.Int32, size: 4},
	{name: "i64", kind: reflect.Int64, size: 8},
	{name: "u8", kind: reflect.Uint8, size: 1},
	{name: "u16", kind: reflect.Uint16, size: 2},
	{name: "u32", kind: reflect.Uint32, size: 4},
	{name: "u64", kind: reflect.Uint64, size: 8},
	{name: "f16", kind: reflect.Uint16, size: 2},
	{name: "bf16", kind: reflect.Uint16, size: 2},
	{name: "f32", kind: reflect.Float32, size: 4},
	{name: "f64", kind: reflect.Float64, size: 8},
}

// dtypeOf returns the type of elements for a number or a boolean; nil for any other type.
func dtypeOf(goType reflect.Type) (found *dtype) {
	kind := goType.Kind()
	if kind == reflect.Int || kind == reflect.Uint {
		kind += reflect.Int64 - reflect.Int
	}
	for i := range dtypes {
		if d := &dtypes[i]; d.kind == kind && (found == nil || d.array != nil && d.array.Field(1).Type.Elem() == goType) {
			found = d
		}
	}
	return found
}

// isHalf returns whether a type is a float of 16 bits.
func isHalf(goType reflect.Type) bool {
	return goType.Kind() == reflect.Uint16 && dtypeOf(goType).name != "u16"
}

// memoryOf returns the bytes of a slice of elements.
func (d *dtype) memoryOf(slice reflect.Value) []byte {
	return unsafe.Slice((*byte)(slice.UnsafePointer()), slice.Len()*d.size)
}

// array is an array of any type. Its data belongs to a payload, or to the sender.
type array struct {
	dtype *dtype
	shape []int
	data  []byte
}

// check compares an array with the demands of a field, and its shape with its data.
func (a array) check(dtype *dtype, rank int) error {
	switch {
	case len(a.shape) > maxRank:
		return refuse("an array of rank %d or less is expected, not one of rank %d", maxRank, len(a.shape))
	case dtype != nil && dtype != a.dtype:
		return refuse("an array of %s is expected, not one of %s", dtype.name, a.dtype.name)
	case rank != anyRank && rank != len(a.shape):
		return refuse("an array of rank %d is expected, not one of rank %d", rank, len(a.shape))
	}
	size, valid := uint64(a.dtype.size), true
	for _, length := range a.shape {
		high, low := bits.Mul64(size, uint64(length))
		if size, valid = low, valid && length >= 0; high != 0 {
			size = math.MaxUint64
		}
	}
	if !valid || size != uint64(len(a.data)) {
		return refuse("the shape %v does not fit %d bytes of %s", a.shape, len(a.data), a.dtype.name)
	}
	for i := 0; a.dtype.kind == reflect.Bool && i < len(a.data); i++ {
		if a.data[i] > 1 {
			return refuse("booleans of 0 or 1 are expected, not other numbers")
		}
	}
	return nil
}

func (t *Form) encodeArray(to []byte, value reflect.Value, at level) ([]byte, error) {
	a := array{dtype: t.dtype}
	if t.dtype == nil {
		if value.IsNil() {
			return nil, notNil(t.goType)
		}
		if value = value.Elem(); !isMarked(value.Type(), "array") {
			return nil, refuse("a motet.Array is expected, not a %s", value.Type())
		}
		a.dtype = dtypeOf(value.Field(1).Type().Elem())
	}
	a.shape, a.data = value.Field(0).Interface().([]int), a.dtype.memoryOf(value.Field(1))
	if err := a.check(nil, t.rank); err != nil {
		return nil, err
	}
	if at.depth+1 >= MaxDepth {
		return nil, errTooDeep
	}
	entries, isLarge := 4, len(a.data) >= largeArray
	if isLarge {
		entries++
	}
	to = append(appendLength(to, map16, entries), arrayEntry...)
	for _, text := range [...]string{"dtype", a.dtype.name, "shape"} {
		to = appendText(to, text)
	}
	to = appendLength(to, array16, len(a.shape))
	for _, length := range a.shape {
		to = appendInt(to, int64(length))
	}
	if isLarge {
		const heads = 2 + 5 + 5 // of the pad, the key "data" and its bytes
		to = appendText(to, "pad")
		pad := -(len(to) + heads) & (arrayAlignment - 1)
		to = append(appendLength(to, bin8, pad), make([]byte, pad)...)
	}
	return append(appendLength(appendText(to, "data"), bin8, len(a.data)), a.data...), nil
}

var (
	arrayEntry = appendText(appendText(nil, tagKey), arrayTag)
	errArray   = refuse("a map is expected, not an array")
)

// isAtArray returns whether the entry of a map at this offset is the tag of an array.
func (r *reader) isAtArray(offset int) bool { return bytes.HasPrefix(r.data[offset:], arrayEntry) }

// arrayFields are the entries of the map of an array.
var arrayFields = map[string]kind{tagKey: kindText, "dtype": kindText, "shape": kindList, "data": kindBytes}

// array reads an array that has this type of elements and this rank.
func (r *reader) array(h head, dtype *dtype, rank, depth int) (a array, err error) {
	if h.kind != kindMap {
		return a, refuse("an array is expected, not %s", h)
	}
	if depth+1 >= MaxDepth {
		return a, errTooDeep
	}
	seen := make(map[string]bool, 4)
	for range h.number {
		name, _, err := r.key(depth + 1)
		if err == nil {
			h, err = r.next()
		}
		if err != nil {
			return a, err
		}
		switch wanted, known := arrayFields[string(name)]; {
		case !known:
			err = r.skip(h, depth+1)
		case h.kind != wanted:
			err = refuse("%s is expected, not %s", head{kind: wanted}, h)
		case seen[string(name)]:
			err = refuse("the field is there twice")
		default:
			seen[string(name)], err = true, a.readField(r, h, string(name))
		}
		if err != nil {
			return a, within("."+string(name), err)
		}
	}
	if len(seen) < len(arrayFields) {
		return a, refuse("an array is expected, not a map without %s, dtype, shape or data", tagKey)
	}
	return a, a.check(dtype, rank)
}

func (a *array) readField(r *reader, h head, name string) error {
	if h.kind == kindList {
		for left := h.number; left > 0 && len(a.shape) <= maxRank; left-- {
			length, err := r.next()
			if err == nil && length.kind != kindPositive {
				err = refuse("a length is expected, not %s", length)
			} else if err == nil && length.number > math.MaxInt {
				err = refuse("a length of at most %d is expected, not %d", math.MaxInt, length.number)
			}
			if err != nil {
				return err
			}
			a.shape = append(a.shape, int(length.number))
		}
		if len(a.shape) > maxRank {
			return refuse("an array of rank %d or less is expected, not one of rank %d", maxRank, h.number)
		}
		return nil
	}
	content, err := r.take(h.number)
	switch {
	case err != nil:
		return err
	case name == "data":
		a.data = content
	case name == tagKey && string(content) != arrayTag:
		return refuse("%q is expected, not %s", arrayTag, givenText)
	case name == "dtype":
		var all [len(dtypes)]string
		for i := range dtypes {
			if all[i] = dtypes[i].name; all[i] == string(content) {
				a.dtype = &dtypes[i]
				return nil
			}
		}
		return oneOf(all[:], givenText)
	}
	return nil
}

// copyTo sets a slice to the elements. It is nil if there are none.
func (a array) copyTo(slice reflect.Value) {
	made := reflect.Zero(slice.Type())
	if count := len(a.data) / a.dtype.size; count > 0 {
		made = reflect.MakeSlice(slice.Type(), count, count)
		copy(a.dtype.memoryOf(made), a.data)
	}
	slice.Set(made)
}

// toValue returns the array as a value of a Go type.
func (a array) toValue(goType reflect.Type) reflect.Value {
	made := reflect.New(goType).Elem()
	made.Field(0).Set(reflect.ValueOf(a.shape))
	a.copyTo(made.Field(1))
	return made
}

func (t *Form) decodeArray(r *reader, h head, into reflect.Value, depth int) error {
	a, err := r.array(h, t.dtype, t.rank, depth)
	if err != nil {
		return err
	}
	goType := t.goType
	if t.dtype == nil {
		goType = a.dtype.array
	}
	into.Set(a.toValue(goType))
	return nil
}
