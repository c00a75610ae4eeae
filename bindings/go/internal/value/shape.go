package value

import (
	"reflect"
	"time"
	"unicode/utf8"
)

// sharedDepth limits the nesting of a shared value. It is far below MaxDepth, because fixed types are not walked.
const sharedDepth = MaxDepth / 2

// Owner decides which refs a sender and a receiver can share.
type Owner interface {
	Shares(ref any) bool
}

// form says how the values of a type are checked.
type form uint8

const (
	formNever form = iota // decoding can give another value, or encoding can fail
	formFixed             // numbers and booleans only: all values pass
	formText
	formTime
	formRef
	formAny
	formPointer
	formSlice
	formArray
	formMap
	formStruct
)

// Shape finds the values of a type that need no encoding between two actors of one process.
type Shape struct {
	form      form
	size      int
	key, item *Shape
	members   []member // of a struct, without the fixed ones
	// The other fields are set only in the result of ShapeOf.
	immutable bool
	texts     []uintptr // the offsets of the strings in an immutable type
}

type member struct {
	index     int
	offset    uintptr
	shape     *Shape
	omitEmpty bool
}

// ShapeOf returns the shape of a type. It is slow, so keep the result.
func ShapeOf(goType reflect.Type) *Shape {
	s := shapes{}.of(goType)
	s.immutable = s.findTexts(0, &s.texts)
	return s
}

// FixedSize returns the bytes of each value of the type. It returns false if they differ, or if values must be checked.
func (s *Shape) FixedSize() (int, bool) { return s.size, s.form == formFixed }

// Measure returns the bytes of a value. It returns false if it has limit or more, or differs from what a receiver would decode.
func (s *Shape) Measure(value any, limit int, owner Owner) (int, bool) {
	left := s.spend(reflect.ValueOf(value), limit-s.size, 0, owner)
	return limit - left, left > 0
}

// shapes are those of one call of ShapeOf. A type that contains itself finds its unfinished shape here.
type shapes map[reflect.Type]*Shape

func (known shapes) of(goType reflect.Type) *Shape {
	s := known[goType]
	if s == nil {
		s = &Shape{size: int(goType.Size())}
		known[goType] = s
		s.form = known.fill(s, goType)
	}
	return s
}

func (known shapes) fill(s *Shape, goType reflect.Type) form {
	switch kind := goType.Kind(); {
	case goType == refType:
		return formRef
	case goType == timeType:
		return formTime
	case isOne(goType):
		return formNever
	case isInteger(kind) || kind == reflect.Bool || kind == reflect.Float32 || kind == reflect.Float64:
		return formFixed
	case kind == reflect.String:
		return formText
	case kind == reflect.Interface && goType.NumMethod() == 0:
		return formAny
	case kind == reflect.Pointer:
		s.item = known.of(goType.Elem())
		return formPointer
	case kind == reflect.Slice:
		s.item = known.of(goType.Elem())
		return formSlice
	case kind == reflect.Array:
		if s.item = known.of(goType.Elem()); s.item.form == formFixed {
			return formFixed
		}
		return formArray
	case kind == reflect.Map && (isInteger(goType.Key().Kind()) || goType.Key().Kind() == reflect.String):
		s.key, s.item = known.of(goType.Key()), known.of(goType.Elem())
		return formMap
	case kind == reflect.Struct:
		return known.fillStruct(s, goType)
	}
	return formNever
}

func isInteger(kind reflect.Kind) bool { return kind >= reflect.Int && kind <= reflect.Uint64 }

func (known shapes) fillStruct(s *Shape, goType reflect.Type) form {
	fields, err := fieldsOf(goType)
	if err != nil {
		return formNever
	}
	sent := map[int]field{}
	for _, each := range fields {
		sent[each.index[0]] = each
	}
	for i := 0; i < goType.NumField(); i++ {
		inner := goType.Field(i).Type
		each, ok := sent[i]
		if !ok || len(each.index) > 1 && inner.Kind() == reflect.Pointer {
			return formNever // the receiver would not get this field, or could get nil for it
		}
		if shape := known.of(inner); shape.form != formFixed {
			s.members = append(s.members, member{i, goType.Field(i).Offset, shape, each.omitEmpty})
		}
	}
	if len(s.members) == 0 {
		return formFixed
	}
	return formStruct
}

// spend subtracts the bytes to which a value points from left. It returns 0 or less if the value cannot be shared.
func (s *Shape) spend(value reflect.Value, left, depth int, owner Owner) int {
	if left <= 0 || depth > sharedDepth {
		return 0
	}
	switch s.form {
	case formFixed:
		return left
	case formText:
		return spendText(value.String(), left)
	case formTime: // It arrives in UTC, and without the monotonic clock.
		moment := value.Interface().(time.Time)
		return leftIf(moment == time.Unix(moment.Unix(), int64(moment.Nanosecond())).UTC(), left)
	case formRef:
		return leftIf(value.IsNil() || owner.Shares(value.Interface()), left)
	case formAny:
		switch inner := value.Interface().(type) {
		case nil, bool, int64, float64:
			return left
		case string:
			return spendText(inner, left)
		}
	case formPointer:
		if value.IsNil() {
			return left
		}
		mayBeNil := s.item.form == formTime || s.item.form == formRef || s.item.form == formAny || s.item.form == formPointer
		return s.item.spend(value.Elem(), leftIf(!mayBeNil || !value.Elem().IsZero(), left-s.item.size), depth+1, owner)
	case formSlice:
		if value.Len() == 0 { // It arrives as nil.
			return leftIf(value.IsNil(), left)
		}
		return s.spendItems(value, left-min(value.Len(), left)*max(s.item.size, 1), depth, owner)
	case formArray:
		return s.spendItems(value, left, depth, owner)
	case formMap: // It does not arrive as nil.
		left = leftIf(!value.IsNil(), left-value.Len()*(s.key.size+s.item.size))
		for items := value.MapRange(); left > 0 && items.Next(); {
			left = s.item.spend(items.Value(), s.key.spend(items.Key(), left, depth+1, owner), depth+1, owner)
		}
		return left
	case formStruct:
		for _, each := range s.members {
			inner := value.Field(each.index)
			if each.omitEmpty && each.shape.form == formMap && inner.Len() == 0 {
				left = leftIf(inner.IsNil(), left)
			} else {
				left = each.shape.spend(inner, left, depth+1, owner)
			}
		}
		return left
	}
	return 0
}

func (s *Shape) spendItems(list reflect.Value, left, depth int, owner Owner) int {
	for i := 0; s.item.form != formFixed && left > 0 && i < list.Len(); i++ {
		left = s.item.spend(list.Index(i), left, depth+1, owner)
	}
	return left
}

func spendText(text string, left int) int {
	return leftIf(len(text) < left && utf8.ValidString(text), left-len(text))
}

func leftIf(condition bool, left int) int {
	if condition {
		return left
	}
	return 0
}

func max(a, b int) int {
	if a > b {
		return a
	}
	return b
}
