package value

import (
	"reflect"
	"time"
	"unicode/utf8"
	"unsafe"
)

// sharedDepth limits the nesting of a shared value. It is far below MaxDepth, because fixed types are not walked.
const sharedDepth = MaxDepth / 2

// Owner decides which refs a sender and a receiver can share.
type Owner interface {
	Shares(ref any) bool
}

// rule says how the values of a type are checked.
type rule uint8

const (
	ruleNever rule = iota // decoding can give another value, or encoding can fail
	ruleFixed             // numbers and booleans only: all values pass
	ruleText
	ruleTime
	ruleRef
	ruleEnum // of integers; one of strings is text
	ruleAny
	ruleNullable
	rulePointer
	ruleSlice
	ruleArray
	ruleMap
	ruleStruct
)

// Shape finds the values of a type that need no encoding between two actors of one process.
type Shape struct {
	rule      rule
	size      int
	key, item *Shape
	members   []member // of a struct, without the fixed ones
	enum      *enum
	// The other fields are set when all shapes of a type are finished.
	immutable bool
	texts     []uintptr // the offsets of the strings in an immutable type
	plain     bool      // it has strings, and nothing else to check
}

type member struct {
	*field
	shape *Shape
}

// Shape returns the shape of a type; nil if all its values must be encoded. It is slow, so keep the result.
func (t *Form) Shape() *Shape {
	known := shapes{}
	s := known.of(t)
	if s.rule == ruleNever || s.rule == rulePointer && s.item.rule == ruleNever {
		return nil
	}
	for _, each := range known {
		each.immutable, each.plain = each.findTexts(0, &each.texts), each.isPlain()
	}
	return s
}

func (s *Shape) isPlain() bool {
	for _, each := range s.members {
		if !each.shape.isPlain() {
			return false
		}
	}
	return s.rule == ruleStruct || s.rule == ruleText && s.enum == nil
}

// FixedSize returns the bytes of each value of the type. It returns false if they differ, or if values must be checked.
func (s *Shape) FixedSize() (int, bool) { return s.size, s.rule == ruleFixed }

// Measure returns the bytes of a value. It returns false if it has limit or more, or its copy differs from what a receiver
// would decode.
func (s *Shape) Measure(value any, limit int, owner Owner) (int, bool) {
	left := limit - s.size
	if s.plain { // the usual case, without reflection
		left = s.spendTexts(wordsOf(&value).data, left)
	} else {
		left = s.spend(reflect.ValueOf(value), left, 0, owner)
	}
	return limit - left, left > 0
}

// shapes are those of one call of Form.Shape. A type that contains itself finds its unfinished shape here.
type shapes map[*Form]*Shape

func (known shapes) of(t *Form) *Shape {
	s := known[t]
	if s == nil {
		s = &Shape{size: int(t.goType.Size()), enum: t.enum}
		known[t] = s
		s.rule = known.fill(s, t)
	}
	return s
}

func (known shapes) fill(s *Shape, t *Form) rule {
	if t.item != nil {
		s.item = known.of(t.item)
	}
	switch t.class {
	case classBool, classInt, classUint, classFloat:
		return ruleFixed
	case classText, classEnum:
		if t.goType.Kind() == reflect.String {
			return ruleText
		}
		return ruleEnum
	case classRef:
		return ruleRef
	case classTime:
		return ruleTime
	case classAny:
		return ruleAny
	case classPointer:
		return rulePointer
	case classNullable:
		return ruleNullable
	case classBytes, classList:
		if t.class == classBytes {
			s.item = &Shape{rule: ruleFixed, size: 1, immutable: true}
		}
		if t.goType.Kind() == reflect.Slice {
			return ruleSlice
		} else if s.item.rule == ruleFixed {
			return ruleFixed
		}
		return ruleArray
	case classMap:
		if key := t.key.class; key == classInt || key == classUint || key == classText || key == classEnum {
			s.key = known.of(t.key)
			return ruleMap
		}
	case classRecord:
		return known.fillStruct(s, t.record)
	}
	return ruleNever
}

func (known shapes) fillStruct(s *Shape, record *record) rule {
	if record.partial {
		return ruleNever
	}
	for i := range record.fields {
		if shape := known.of(record.fields[i].Form); shape.rule != ruleFixed {
			s.members = append(s.members, member{&record.fields[i], shape})
		}
	}
	if len(s.members) == 0 {
		return ruleFixed
	}
	return ruleStruct
}

// spend subtracts the bytes to which a value points from left. It returns 0 or less if the value cannot be shared.
func (s *Shape) spend(value reflect.Value, left, depth int, owner Owner) int {
	if left <= 0 || depth > sharedDepth {
		return 0
	}
	if s.enum != nil {
		if _, isMember := s.enum.indexOf(value); !isMember {
			return 0
		}
	}
	switch s.rule {
	case ruleFixed, ruleEnum:
		return left
	case ruleNullable:
		if value.IsZero() {
			return left
		}
		return s.item.spend(value, left, depth, owner)
	case ruleText:
		return spendText(value.String(), left)
	case ruleTime: // It arrives in UTC, and without the monotonic clock.
		moment := value.Interface().(time.Time)
		return leftIf(moment == time.Unix(moment.Unix(), int64(moment.Nanosecond())).UTC(), left)
	case ruleRef:
		return leftIf(!value.IsNil() && owner.Shares(value.Interface()), left)
	case ruleAny:
		switch inner := value.Interface().(type) {
		case nil, bool, int64, float64:
			return left
		case string:
			return spendText(inner, left)
		}
	case rulePointer:
		if value.IsNil() {
			return left
		}
		mayBeNil := s.item.rule == ruleAny || s.item.rule == rulePointer
		return s.item.spend(value.Elem(), leftIf(!mayBeNil || !value.Elem().IsZero(), left-s.item.size), depth+1, owner)
	case ruleSlice:
		return s.spendItems(value, left-min(value.Len(), left)*max(s.item.size, 1), depth, owner)
	case ruleArray:
		return s.spendItems(value, left, depth, owner)
	case ruleMap:
		if value.Len() == 0 {
			return left
		}
		return s.spendEntries(value, left-value.Len()*(s.key.size+s.item.size), depth, owner)
	case ruleStruct:
		for _, each := range s.members {
			left = each.shape.spend(value.FieldByIndex(each.index), left, depth+1, owner)
		}
		return left
	}
	return 0
}

func (s *Shape) spendItems(list reflect.Value, left, depth int, owner Owner) int {
	plain := s.item.plain && s.rule == ruleSlice
	for i := 0; s.item.rule != ruleFixed && left > 0 && i < list.Len(); i++ {
		if plain {
			left = s.item.spendTexts(unsafe.Add(list.UnsafePointer(), i*s.item.size), left)
		} else {
			left = s.item.spend(list.Index(i), left, depth+1, owner)
		}
	}
	return left
}

func (s *Shape) spendEntries(entries reflect.Value, left, depth int, owner Owner) int {
	if texts, ok := textMap(entries); ok && left > 0 && depth < sharedDepth {
		for key, item := range texts {
			left = spendText(item, spendText(key, left))
		}
		return left
	}
	key, item := newEntry(entries.Type())
	for items := entries.MapRange(); left > 0 && items.Next(); {
		key.SetIterKey(items)
		item.SetIterValue(items)
		left = s.item.spend(item, s.key.spend(key, left, depth+1, owner), depth+1, owner)
	}
	return left
}

// spendTexts is spend for the plain value at an address.
func (s *Shape) spendTexts(address unsafe.Pointer, left int) int {
	for _, offset := range s.texts {
		left = spendText(*textAt(address, offset), left)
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
