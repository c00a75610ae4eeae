package value

import (
	"reflect"
	"strconv"
	"unsafe"
)

// Key returns a field of a struct, or of a pointer to one, as the engine reads it from the payload: the bytes of a text, or the
// digits of an integer. It returns nil for any other field, and for an empty text. Do not change the result.
func (t *Form) Key(value any, name []byte) []byte {
	if t.class != classRecord {
		return nil
	}
	found, known := lookUp(t.record.byName, name)
	record := reflect.Indirect(reflect.ValueOf(value))
	if !known || found.former || !record.IsValid() {
		return nil
	}
	f := &t.record.fields[found.index]
	switch key := f.find(record, false); {
	case !key.IsValid() || f.omitted != nil && key.IsZero():
	case f.class == classInt:
		return strconv.AppendInt(nil, key.Int(), 10)
	case f.class == classUint:
		return strconv.AppendUint(nil, key.Uint(), 10)
	case f.class == classText && key.Len() > 0:
		text := key.String()
		return unsafe.Slice(*(**byte)(unsafe.Pointer(&text)), len(text))
	}
	return nil
}
