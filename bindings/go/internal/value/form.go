package value

import (
	"encoding"
	"math/big"
	"reflect"
	"sync"
	"time"

	"github.com/vmihailenco/msgpack/v5"
)

// class says how the values of a Go type are encoded.
type class uint8

const (
	classNone class = iota
	classBool
	classInt
	classUint
	classFloat
	classText
	classBytes
	classAny
	classPointer
	classNullable // of a field whose zero value stands for nil
	classList
	classMap
	classRecord
	classTime
	classBig
	classJSON
	classRef
	classSelf // the type has methods that encode it
	classEnum
	classUnion
	classArray
)

// Form describes a Go type that messages can contain, and converts its values. Only its drift is set after Of has returned it.
type Form struct {
	goType reflect.Type
	class  class
	encode encoder
	decode decoder
	// key is that of a map. item is the form inside a pointer, a list, a map or a nullable field.
	key, item *Form
	record    *record
	enum      *enum
	union     *union
	// dtype and rank are what an array must have; nil and anyRank if it is free.
	dtype *dtype
	rank  int
	// drift is 0 until a state contains the form.
	drift drift
}

var (
	forms sync.Map // reflect.Type -> *Form
	// building guards additions to forms, and all declarations.
	building sync.Mutex
)

// Of returns the form of a Go type. The error names the part that no message can contain, and the cure.
func Of(goType reflect.Type) (*Form, error) {
	if known, ok := forms.Load(goType); ok {
		return known.(*Form), nil
	}
	return build(func(b *builder) (*Form, error) { return b.of(goType) })
}

// build makes a form, and keeps those of its parts.
func build(makeForm func(*builder) (*Form, error)) (*Form, error) {
	building.Lock()
	defer building.Unlock()
	b := &builder{made: map[reflect.Type]*Form{}}
	t, err := makeForm(b)
	for i := 0; err == nil && i < len(b.checks); i++ {
		err = b.checks[i]()
	}
	if err != nil {
		return nil, err
	}
	for goType, made := range b.made {
		forms.Store(goType, made)
	}
	return t, nil
}

// builder makes the forms of one call of Of. A type that contains itself finds its unfinished form in made.
type builder struct {
	made map[reflect.Type]*Form
	// checks run when all forms are finished.
	checks []func() error
}

func (b *builder) of(goType reflect.Type) (*Form, error) {
	if known, ok := forms.Load(goType); ok {
		return known.(*Form), nil
	}
	if t := b.made[goType]; t != nil {
		return t, nil
	}
	t := &Form{goType: goType, class: classOf(goType), rank: anyRank}
	b.made[goType] = t
	if err := b.fill(t); err != nil {
		return nil, err
	}
	t.encode, t.decode = t.encoder(), t.decoder()
	return t, nil
}

func (b *builder) fill(t *Form) (err error) {
	switch t.class {
	case classNone:
		return unfit(t.goType)
	case classSelf:
		return checkMethods(t.goType)
	case classMap:
		if t.key, err = b.of(t.goType.Key()); err != nil {
			return within(" key", err)
		}
		t.item, err = b.of(t.goType.Elem())
	case classPointer, classList:
		t.item, err = b.of(t.goType.Elem())
	case classRecord:
		t.record, err = b.record(t.goType)
	case classEnum:
		t.enum = enums[t.goType]
	case classUnion:
		t.union = unions[t.goType]
		return b.members(t.union)
	case classArray:
		if t.goType != host.AnyArray {
			t.dtype = dtypeOf(t.goType.Field(1).Type.Elem())
		}
	}
	return err
}

// variant returns the form of a field whose tags change the encoding.
func variant(t Form) *Form {
	t.encode, t.decode = t.encoder(), t.decoder()
	return &t
}

var (
	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
	bigType      = reflect.TypeFor[big.Int]()
)

func classOf(goType reflect.Type) class {
	switch kind := goType.Kind(); {
	case goType == host.Ref:
		return classRef
	case goType == timeType:
		return classTime
	case goType == bigType:
		return classBig
	case goType == jsonType:
		return classJSON
	case enums[goType] != nil:
		return classEnum
	case unions[goType] != nil:
		return classUnion
	case goType == host.AnyArray || isMarked(goType, "array"):
		return classArray
	case methodsOf(goType) != nil:
		return classSelf
	case isHalf(goType):
		return classNone
	case kind == reflect.Bool:
		return classBool
	case kind >= reflect.Int && kind <= reflect.Int64:
		return classInt
	case kind >= reflect.Uint && kind <= reflect.Uint64:
		return classUint
	case kind == reflect.Float32 || kind == reflect.Float64:
		return classFloat
	case kind == reflect.String:
		return classText
	case kind == reflect.Interface && goType.NumMethod() == 0:
		return classAny
	case kind == reflect.Pointer:
		return classPointer
	case kind == reflect.Slice || kind == reflect.Array:
		if goType.Elem().Kind() == reflect.Uint8 && classOf(goType.Elem()) == classUint {
			return classBytes
		}
		return classList
	case kind == reflect.Map:
		return classMap
	case kind == reflect.Struct:
		return classRecord
	}
	return classNone
}

// isMarked recognizes the generic structs of the package motet by the tag of their first field.
func isMarked(goType reflect.Type, mark string) bool {
	return goType.Kind() == reflect.Struct && goType.NumField() > 0 && goType.Field(0).Tag.Get("motet") == mark
}

const leaveOut = "leave the field out with the tag `msgpack:\"-\"`"

func unfit(goType reflect.Type) error {
	cure := leaveOut
	switch kind := goType.Kind(); {
	case kind == reflect.Interface:
		cure = "declare its members with motet.RegisterUnion first"
	case isHalf(goType):
		cure = "use it in a motet.Array, or use float32"
	case kind == reflect.Complex64 || kind == reflect.Complex128:
		cure = "use two floats"
	case kind == reflect.Uintptr:
		cure = "use uint64"
	}
	return refuse("a %s cannot be part of a message: %s", goType, cure)
}

// methods are a way in which a type encodes itself.
type methods struct {
	write, read reflect.Type
	// schema is the type of the result.
	schema string
}

// allMethods are in the order of preference.
var allMethods = []methods{
	{reflect.TypeFor[msgpack.CustomEncoder](), reflect.TypeFor[msgpack.CustomDecoder](), "any"},
	{reflect.TypeFor[msgpack.Marshaler](), reflect.TypeFor[msgpack.Unmarshaler](), "any"},
	{reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[encoding.TextUnmarshaler](), "text"},
	{reflect.TypeFor[encoding.BinaryMarshaler](), reflect.TypeFor[encoding.BinaryUnmarshaler](), "bytes"},
}

// methodsOf returns nil if a type does not encode itself.
func methodsOf(goType reflect.Type) *methods {
	for i := range allMethods {
		if reflect.PointerTo(goType).Implements(allMethods[i].write) {
			return &allMethods[i]
		}
	}
	return nil
}

func checkMethods(goType reflect.Type) error {
	own, readable := methodsOf(goType), false
	for _, each := range allMethods {
		readable = readable || each.schema == own.schema && reflect.PointerTo(goType).Implements(each.read)
	}
	if !readable {
		return refuse("a %s can be sent, but not received: implement %s, too", goType, own.read)
	}
	for i := 0; goType.Kind() == reflect.Struct && goType.NumField() > 1 && i < goType.NumField(); i++ {
		if inner := goType.Field(i); inner.Anonymous && (inner.Type.Implements(own.write) || methodsOf(inner.Type) == own) {
			return refuse("%s embeds %s, whose methods would send nothing else: give that field a name", goType, inner.Type)
		}
	}
	return nil
}

// IsRecord returns whether values are sent as their fields.
func (t *Form) IsRecord() bool { return t.class == classRecord }

// isOptional returns whether a field of this type may be missing.
func (t *Form) isOptional() bool { return t.class == classPointer || t.class == classNullable }
