package motet

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
)

// hooks are the interfaces of the lifecycle. Each has one method.
var hooks = []reflect.Type{
	reflect.TypeOf((*PreStarter)(nil)).Elem(),
	reflect.TypeOf((*PostStopper)(nil)).Elem(),
	reflect.TypeOf((*PreRestarter)(nil)).Elem(),
	reflect.TypeOf((*PostRestarter)(nil)).Elem(),
}

// checkedActors has the types of actors whose hooks are right.
var checkedActors sync.Map

// checkHooks returns an error if an actor has a method with the name of a hook that would never be called. The compiler
// cannot report this, because the hooks are optional interfaces.
func checkHooks(actor any) error {
	if _, isFunction := actor.(ActorFunc); isFunction || actor == nil {
		return nil
	}
	goType := reflect.TypeOf(actor)
	if _, isChecked := checkedActors.Load(goType); isChecked {
		return nil
	}
	for _, hook := range hooks {
		if goType.Implements(hook) {
			continue
		}
		wanted := hook.Method(0)
		for i := 0; i < goType.NumMethod(); i++ {
			if name := goType.Method(i).Name; strings.EqualFold(name, wanted.Name) {
				return &Error{Code: CodeInvalid, Message: fmt.Sprintf(
					"%s of %v would never be called: give it the name %s and the signature %v", name, goType, wanted.Name, wanted.Type)}
			}
		}
		if _, has := reflect.PointerTo(goType).MethodByName(wanted.Name); has {
			return &Error{Code: CodeInvalid, Message: fmt.Sprintf(
				"%s of %v would never be called, because its receiver is a pointer: return a *%[2]v from New", wanted.Name, goType)}
		}
	}
	checkedActors.Store(goType, true)
	return nil
}

func isHook(name string) bool {
	for _, hook := range hooks {
		if hook.Method(0).Name == name {
			return true
		}
	}
	return false
}
