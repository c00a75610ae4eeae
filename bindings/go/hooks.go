package motet

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// hooks are the names of the methods of the lifecycle.
var hooks = [...]string{"PreStart", "PostStop", "PreRestart", "PostRestart"}

// checkedActors has the types of plain actors whose hooks are right.
var checkedActors sync.Map

// checkActor is checkHooks for an instance of a plain actor.
func checkActor(actor Actor) error {
	if _, isFunction := actor.(ActorFunc); isFunction || actor == nil {
		return nil
	}
	goType := reflect.TypeOf(actor)
	if _, isChecked := checkedActors.Load(goType); isChecked {
		return nil
	}
	err := checkHooks(goType, reflect.TypeFor[*Context]())
	if err == nil {
		checkedActors.Store(goType, true)
	}
	return err
}

// checkHooks returns an error if a type has a method with the name of a hook that would never be called. The compiler
// cannot report this, because the hooks are optional. context is the type of their first parameter.
func checkHooks(goType, context reflect.Type) error {
	for _, hook := range hooks {
		in := []reflect.Type{context}
		if strings.HasSuffix(hook, "Restart") {
			in = append(in, reflect.TypeFor[*Error]())
		}
		wanted := reflect.FuncOf(in, []reflect.Type{reflect.TypeFor[error]()}, false)
		if own, has := goType.MethodByName(hook); has && withoutReceiver(own.Type) == wanted {
			continue
		}
		for method := range goType.Methods() {
			if strings.EqualFold(method.Name, hook) {
				return &Error{Code: CodeInvalid, Message: fmt.Sprintf(
					"%s of %v would never be called: give it the name %s and the signature %v", method.Name, goType, hook, wanted)}
			}
		}
		if _, has := reflect.PointerTo(goType).MethodByName(hook); has {
			return &Error{Code: CodeInvalid, Message: fmt.Sprintf(
				"%s of %v would never be called, because its receiver is a pointer: return a *%[2]v from New", hook, goType)}
		}
	}
	return nil
}

// withoutReceiver returns the signature of a method, for the type of its method expression.
func withoutReceiver(function reflect.Type) reflect.Type {
	return reflect.FuncOf(slices.Collect(function.Ins())[1:], slices.Collect(function.Outs()), function.IsVariadic())
}

func isHook(name string) bool { return slices.Contains(hooks[:], name) }
