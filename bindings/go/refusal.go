package motet

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Refusal is the error by which a method or a handler says no. It undoes the step and reaches the caller, but it restarts
// nothing and is not retried. Give it a text by wrapping it:
//
//	var ErrNoFunds = motet.NewRefusal("NoFunds")
//
//	return 0, fmt.Errorf("%w: only %d left", ErrNoFunds, a.Balance)
//
// The caller gets an *Error with CodeRefusal. errors.Is(err, ErrNoFunds) compares the names, and errors.AsType[*Refusal] gives
// the name and the text, also of a refusal that the caller has not declared.
type Refusal struct {
	// Name is the same in every language.
	Name string
	// Text is "" if there is none.
	Text string
}

// NewRefusal returns the refusal with a name. It panics if the name is empty or has a colon.
func NewRefusal(name string) *Refusal {
	if name == "" || strings.Contains(name, ":") {
		panic(fmt.Sprintf("motet.NewRefusal: %q is not a name: use one such as NoFunds, and add a text with fmt.Errorf", name))
	}
	return &Refusal{Name: name}
}

// Error returns the name and the text: "NoFunds: only 70 left".
func (r *Refusal) Error() string {
	if r.Text == "" {
		return r.Name
	}
	return r.Name + ": " + r.Text
}

// Is makes refusals with the same name equal for errors.Is. Each is also ErrRefusal.
func (r *Refusal) Is(target error) bool {
	if other, ok := target.(*Refusal); ok {
		return other.Name == r.Name
	}
	return target == error(ErrRefusal)
}

func (r *Refusal) asError() *Error { return &Error{Code: CodeRefusal, Message: r.Error()} }

// As lets errors.AsType find the Refusal of an error with CodeRefusal.
func (e *Error) As(target any) bool {
	refusal, ok := target.(**Refusal)
	if ok = ok && e.Code == CodeRefusal; ok {
		*refusal = e.refusal()
	}
	return ok
}

// refusal returns nil for any other code.
func (e *Error) refusal() *Refusal {
	if e.Code != CodeRefusal {
		return nil
	}
	name, text, _ := strings.Cut(e.Message, ": ")
	return &Refusal{name, text}
}

// refusalIn returns the refusal that an error wraps, or nil. The words of the wrappers are the text of a refusal that has none.
func refusalIn(err error) *Refusal {
	found, ok := errors.AsType[*Refusal](err)
	if !ok {
		return nil
	}
	if received, ok := errors.AsType[*Error](err); found.Text != "" || ok && received.Code == CodeRefusal {
		return found
	}
	words := strings.Split(strings.ToValidUTF8(err.Error(), "?"), ": ")
	words = slices.DeleteFunc(words, func(part string) bool { return part == found.Name })
	return &Refusal{found.Name, strings.Join(words, ": ")}
}
