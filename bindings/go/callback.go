package motet

import (
	"fmt"
	"reflect"

	"motet.dev/motet/internal/raw"
)

// Failure is the outcome that the callback Failed gets: the refusal of the method, or the error that has ended its attempts.
type Failure struct {
	Code  Code   `msgpack:"code"`
	Error string `msgpack:"error"`
}

// Err returns the failure as an *Error, in which errors.Is and errors.AsType find a Refusal.
func (f Failure) Err() error { return &Error{Code: f.Code, Message: f.Error} }

// callback returns the message of Done or Failed; nil if there is none. outcome is the type that it would get, or nil.
//
// Other languages notice a misnamed parameter because its argument is missing, but a struct of Go always has all of its fields. So
// this looks for a field that was left empty. An empty Failure is always a mistake. Any other may be a parameter that just
// happens to be zero, which must not fail a step, so that is only a warning.
func (c *EntityContext) callback(option string, callback Callable, outcome reflect.Type) (any, error) {
	if callback == nil {
		return nil, nil
	}
	message, err := c.Actor().ownCall(option, callback)
	m := callback.untyped().method
	if err != nil || m.sent != nil || outcome == nil {
		return message, err
	}
	parameters := reflect.ValueOf(message).Field(0)
	for i := range parameters.NumField() {
		field := parameters.Type().Field(i)
		if !field.IsExported() || !parameters.Field(i).IsZero() {
			continue
		}
		advice := func() string {
			return fmt.Sprintf("the field %s of %s stays empty: to get the outcome in %s, name it Outcome", field.Name, m.title, option)
		}
		if withoutPointer(field.Type) == reflect.TypeFor[Failure]() {
			return nil, &Error{Code: CodeInvalid, Message: advice()}
		}
		if field.Type == outcome && !m.hasWarned.Swap(true) {
			c.System().log(raw.LOG_WARNING, "actor", advice)
		}
	}
	return message, nil
}

// withoutOutcome returns the type for method.sent. Not every zero value can be encoded, which is why the field is left out. Reflection
// cannot copy an embedded struct, so such parameters stay whole, and the engine replaces their Outcome.
func withoutOutcome(parameters reflect.Type) reflect.Type {
	if _, found := parameters.FieldByName("Outcome"); !found {
		return nil
	}
	var others []reflect.StructField
	for field := range parameters.Fields() {
		if field.Anonymous {
			return parameters
		} else if field.IsExported() && field.Name != "Outcome" {
			others = append(others, reflect.StructField{Name: field.Name, Type: field.Type, Tag: field.Tag})
		}
	}
	return reflect.StructOf(others)
}
