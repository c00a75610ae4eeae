package value

import (
	"encoding"
	"fmt"
	"reflect"
	"strings"
)

// enum describes a type with a closed set of values.
type enum struct {
	members []reflect.Value
	// labels are the names or numbers of the members, and encoded is their MessagePack.
	labels  []any
	encoded [][]byte
	// byText and byNumber have the indexes of the members by their values in Go.
	byText   map[string]int
	byNumber map[head]int
	// byName has the indexes by name, also folded; nil if the members are sent as numbers.
	byName   map[string]int
	fallback int // -1: none
}

var enums = map[reflect.Type]*enum{}

// checkUnused fails if messages already depend on the encoding of a type. The caller holds building.
func checkUnused(goType reflect.Type) error {
	if _, used := forms.Load(goType); used {
		return fmt.Errorf("%s is already part of a message: declare it before the messages that contain it", goType)
	}
	return nil
}

// DeclareEnum declares a slice of values as the members of their type, which is based on a string or an integer.
func DeclareEnum(members reflect.Value) error {
	building.Lock()
	defer building.Unlock()
	goType := members.Type().Elem()
	switch {
	case goType.PkgPath() == "" || goType == durationType:
		return fmt.Errorf("%s is not a type of the program: define one, and use it for the constants", goType)
	case enums[goType] != nil:
		return fmt.Errorf("%s is an enum already: list all members in one call", goType)
	case members.Len() == 0:
		return fmt.Errorf("%s needs at least one member", goType)
	}
	if err := checkUnused(goType); err != nil {
		return err
	}
	made := &enum{byText: map[string]int{}, byNumber: map[head]int{}, fallback: -1}
	for i := range members.Len() {
		member := reflect.New(goType).Elem()
		member.Set(members.Index(i))
		if err := made.add(member); err != nil {
			return fmt.Errorf("%s: %w", goType, err)
		}
	}
	enums[goType] = made
	return nil
}

func (e *enum) add(member reflect.Value) error {
	label, err := labelOf(member)
	if err != nil {
		return err
	}
	index := len(e.members)
	if _, twice := e.indexOf(member); twice {
		return fmt.Errorf("%v is listed twice", label)
	}
	if member.Kind() == reflect.String {
		e.byText[member.String()] = index
	} else {
		e.byNumber[headOf(member)] = index
	}
	var encoded []byte
	switch label := label.(type) {
	case int64:
		encoded = appendInt(nil, label)
	case uint64:
		encoded = appendUint(nil, label)
	case string:
		folded := string(fold(nil, label))
		if other, taken := e.byName[folded]; taken {
			return fmt.Errorf("%q and %q are one name, since case, '_' and '-' do not count: rename one", e.labels[other], label)
		}
		if e.byName == nil {
			e.byName = map[string]int{}
		}
		e.byName[label], e.byName[folded] = index, index
		encoded, err = appendString(nil, label)
	}
	e.members, e.labels, e.encoded = append(e.members, member), append(e.labels, label), append(e.encoded, encoded)
	return err
}

// labelOf returns the name of a member, or its number if it has none.
func labelOf(member reflect.Value) (any, error) {
	methods := member.Addr().Interface()
	if named, ok := methods.(encoding.TextMarshaler); ok {
		name, err := named.MarshalText()
		return string(name), err
	}
	switch named, ok := methods.(fmt.Stringer); {
	case member.Kind() == reflect.String:
		return member.String(), nil
	case ok:
		return named.String(), nil
	case member.CanInt():
		return member.Int(), nil
	}
	return member.Uint(), nil
}

// SetEnumFallback declares the member that stands for all unknown ones.
func SetEnumFallback(member reflect.Value) error {
	building.Lock()
	defer building.Unlock()
	e := enums[member.Type()]
	if e == nil {
		return fmt.Errorf("%s is not an enum: use the result of motet.RegisterEnum", member.Type())
	}
	index, ok := e.indexOf(member)
	if !ok {
		return fmt.Errorf("%s: %w", member.Type(), e.unknown(member))
	}
	if err := checkUnused(member.Type()); err != nil {
		return err
	}
	e.fallback = index
	return nil
}

func headOf(integer reflect.Value) head {
	if integer.CanInt() {
		return signed(integer.Int())
	}
	return head{kind: kindPositive, number: integer.Uint()}
}

func (e *enum) indexOf(value reflect.Value) (index int, ok bool) {
	if value.Kind() == reflect.String {
		index, ok = e.byText[value.String()]
	} else {
		index, ok = e.byNumber[headOf(value)]
	}
	return index, ok
}

func oneOf[T any](labels []T, found any) error {
	texts := make([]string, len(labels))
	for i, label := range labels {
		texts[i] = fmt.Sprint(label)
	}
	return refuse("one of %s is expected, not %v", strings.Join(texts, ", "), found)
}

func (e *enum) unknown(value reflect.Value) error {
	if value.Kind() == reflect.String {
		return oneOf(e.labels, givenText)
	}
	return oneOf(e.labels, headOf(value))
}

func (e *enum) encode(to []byte, value reflect.Value, _ level) ([]byte, error) {
	index, ok := e.indexOf(value)
	if !ok {
		return nil, e.unknown(value)
	}
	return append(to, e.encoded[index]...), nil
}

func (e *enum) decode(r *reader, h head, into reflect.Value, _ int) (err error) {
	var name []byte
	index, known := 0, false
	switch {
	case e.byName == nil && (h.kind == kindPositive || h.kind == kindNegative):
		index, known = e.byNumber[h]
	case e.byName != nil && h.kind == kindText:
		if name, err = r.utf8(h); err != nil {
			return err
		}
		index, known = lookUp(e.byName, name)
	default:
		return oneOf(e.labels, h)
	}
	if !known {
		index = e.fallback
	}
	if index < 0 && h.kind == kindText {
		return oneOf(e.labels, givenText)
	} else if index < 0 {
		return oneOf(e.labels, h)
	}
	into.Set(e.members[index])
	return nil
}
