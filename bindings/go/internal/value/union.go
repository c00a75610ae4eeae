package value

import (
	"cmp"
	"fmt"
	"reflect"
)

// tagKey is the key of the tag in the map of a member of a union, or of an array.
const tagKey = "$type"

// union describes an interface with a closed set of structs.
type union struct {
	members  []*unionMember
	byType   map[reflect.Type]*unionMember
	fallback *unionMember
	// byTag is set when the union becomes part of a message.
	byTag map[string]*unionMember
}

// unionMember is one of the structs of a union.
type unionMember struct {
	// goType is a struct, or a pointer to one.
	goType reflect.Type
	// ownTag is set by the program, or "".
	ownTag string
	// These are set with byTag. entry is the encoded key and tag.
	record *Form
	tag    string
	entry  []byte
}

var (
	unions = map[reflect.Type]*union{}
	// names has the names of registered structs, without their codecs.
	names = map[reflect.Type]string{}
)

func withoutPointer(goType reflect.Type) reflect.Type {
	if goType.Kind() == reflect.Pointer {
		return goType.Elem()
	}
	return goType
}

// DeclareUnion declares the types of a slice of values as the members of the interface that is its item type.
func DeclareUnion(members reflect.Value) error {
	building.Lock()
	defer building.Unlock()
	goType := members.Type().Elem()
	switch {
	case goType.Kind() != reflect.Interface || goType.PkgPath() == "" || goType == host.AnyArray:
		return fmt.Errorf("%s is not an interface of the program: name one, as in RegisterUnion[Shape](Circle{}, Square{})", goType)
	case unions[goType] != nil:
		return fmt.Errorf("%s is a union already: list all members in one call", goType)
	case members.Len() == 0:
		return fmt.Errorf("%s needs at least one member", goType)
	}
	if err := checkUnused(goType); err != nil {
		return err
	}
	made := &union{byType: map[reflect.Type]*unionMember{}}
	for i := range members.Len() {
		inner := reflect.TypeOf(members.Index(i).Interface())
		if inner == nil || classOf(withoutPointer(inner)) != classRecord {
			return fmt.Errorf("%s: a member must be a struct that is sent by its fields, not %v: put it into one", goType, inner)
		}
		member := &unionMember{goType: inner}
		made.members, made.byType[inner] = append(made.members, member), member
	}
	unions[goType] = made
	return nil
}

// changeUnion changes a member of a union that is not yet part of a message.
func changeUnion(goType, member reflect.Type, change func(*union, *unionMember)) error {
	building.Lock()
	defer building.Unlock()
	u := unions[goType]
	if u == nil || u.byType[member] == nil {
		return fmt.Errorf("%v is not a member of %s: list it in motet.RegisterUnion", member, goType)
	}
	if err := checkUnused(goType); err != nil {
		return err
	}
	change(u, u.byType[member])
	return nil
}

// SetUnionFallback declares the member that stands for all unknown ones.
func SetUnionFallback(goType, member reflect.Type) error {
	return changeUnion(goType, member, func(u *union, v *unionMember) { u.fallback = v })
}

// SetTag replaces the tag of a member.
func SetTag(goType, member reflect.Type, tag string) error {
	return changeUnion(goType, member, func(_ *union, v *unionMember) { v.ownTag = tag })
}

// SetName declares the registered name of a type, which is its tag in unions.
func SetName(goType reflect.Type, name string) error {
	building.Lock()
	defer building.Unlock()
	for outer, u := range unions {
		for _, member := range u.members {
			if withoutPointer(member.goType) == goType && member.ownTag == "" && member.tag != name && checkUnused(outer) != nil {
				return fmt.Errorf("it is already sent in %s with the tag %q: register it before the messages that contain %s, "+
					"or set its tag with the method Tag of the union", outer, member.tag, outer)
			}
		}
	}
	names[goType] = name
	return nil
}

func (b *builder) members(u *union) (err error) {
	u.byTag = map[string]*unionMember{}
	for _, member := range u.members {
		inner := withoutPointer(member.goType)
		member.tag = cmp.Or(member.ownTag, names[inner], inner.Name())
		if other := u.byTag[member.tag]; other != nil {
			return refuse("%s and %s both have the tag %q: set another one with the method Tag of the union", other.goType, member.goType, member.tag)
		}
		u.byTag[member.tag], member.entry = member, appendText(appendText(nil, tagKey), member.tag)
		if member.record, err = b.of(inner); err != nil {
			return within(".("+inner.Name()+")", err)
		}
		b.checks = append(b.checks, func() error { return u.check(member) })
	}
	return nil
}

func (u *union) check(member *unionMember) error {
	if _, taken := member.record.record.byName[tagKey]; taken {
		return refuse("%s has a field %s, which is the key of its tag: rename the field", member.goType, tagKey)
	}
	for _, f := range member.record.record.fields {
		if member == u.fallback && f.isRequired() {
			return refuse("the fallback %s requires the field %s: give that a default, or make it a pointer", member.goType, f.name)
		}
	}
	return nil
}

func (u *union) encode(to []byte, value reflect.Value, at level) ([]byte, error) {
	if value.IsNil() {
		return nil, notNil(value.Type())
	}
	value = value.Elem()
	member := u.byType[value.Type()]
	if member == nil {
		var all []reflect.Type
		for _, each := range u.members {
			all = append(all, each.goType)
		}
		return nil, oneOf(all, value.Type())
	}
	if value = reflect.Indirect(value); !value.IsValid() {
		return nil, refuse("the %s is nil", member.goType)
	}
	return member.record.encodeRecord(to, value, at, member.entry)
}

func (u *union) decode(r *reader, h head, into reflect.Value, depth int) error {
	if h.kind != kindMap {
		return wrong(into.Type(), h)
	}
	if depth == MaxDepth {
		return errTooDeep
	}
	begin := r.at
	member, err := u.findMember(r, h, depth+1)
	if err != nil {
		return within("."+tagKey, err)
	}
	r.at = begin
	made := reflect.New(member.record.goType)
	if err := member.record.decodeRecord(r, h, made.Elem(), depth); err != nil {
		return err
	}
	if member.goType.Kind() != reflect.Pointer {
		made = made.Elem()
	}
	into.Set(made)
	return nil
}

// findMember reads a map up to its tag, which is mostly its first entry.
func (u *union) findMember(r *reader, h head, depth int) (*unionMember, error) {
	for range h.number {
		name, _, err := r.key(depth)
		if err == nil && string(name) == tagKey {
			return u.readTag(r)
		}
		if err == nil {
			err = r.skipNext(depth)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, refuse("the field is missing")
}

func (u *union) readTag(r *reader) (*unionMember, error) {
	h, err := r.next()
	var tag []byte
	if err == nil && h.kind == kindText {
		tag, err = r.utf8(h)
	}
	if err != nil {
		return nil, err
	}
	if h.kind == kindText {
		if member := u.byTag[string(tag)]; member != nil {
			return member, nil
		} else if u.fallback != nil {
			return u.fallback, nil
		}
	}
	var all []string
	for _, each := range u.members {
		all = append(all, each.tag)
	}
	return nil, oneOf(all, h)
}
