package value

import (
	"reflect"
	"strings"
)

// CheckStored returns an error if the store would lose a member of this type, or of a struct inside it.
func (t *Form) CheckStored() error {
	for _, each := range t.allForms() {
		if each.record == nil || each.record.hidden == nil {
			continue
		}
		member := each.record.hidden[0]
		reason, cure := "it is not exported", "export it"
		if member.IsExported() {
			reason, cure = "of its tag `json:\"-\"`", "add the tag `msgpack:\""+member.Name+"\"`"
		}
		return refuse("the field %s of %s would never be stored, because %s: %s to store it, or add the tag `msgpack:\"-\"` if it "+
			"may be lost, as a cache may", member.Name, each.goType, reason, cure)
	}
	return nil
}

// allForms returns this form and all forms inside it, each once.
func (t *Form) allForms() []*Form {
	all, seen := []*Form{t}, map[*Form]bool{t: true, nil: true}
	for i := 0; i < len(all); i++ {
		inner := []*Form{all[i].key, all[i].item}
		if all[i].record != nil {
			for _, f := range all[i].record.fields {
				inner = append(inner, f.Form)
			}
		}
		if all[i].union != nil {
			for _, member := range all[i].union.members {
				inner = append(inner, member.record)
			}
		}
		for _, each := range inner {
			if !seen[each] {
				all, seen[each] = append(all, each), true
			}
		}
	}
	return all
}

// holdsData returns whether a type has nothing but data, so that a member of it can be meant as state. A connection or a client
// always has a function, a channel, an interface or a lock somewhere. open are the types that are being looked at.
func holdsData(goType reflect.Type, open map[reflect.Type]bool) bool {
	if open[goType] {
		return true
	}
	open[goType] = true
	if from := goType.PkgPath(); from == "sync" || from == "sync/atomic" || strings.HasPrefix(from, "internal/") || goType.Size() == 0 {
		return false
	}
	isPart := func(part reflect.Type) bool { return part.Size() == 0 || holdsData(part, open) }
	switch classOf(goType) {
	case classNone:
		return false
	case classPointer, classList:
		return holdsData(goType.Elem(), open)
	case classMap:
		return isPart(goType.Key()) && isPart(goType.Elem())
	case classRecord:
		for member := range goType.Fields() {
			if !isPart(member.Type) {
				return false
			}
		}
	}
	return true
}
