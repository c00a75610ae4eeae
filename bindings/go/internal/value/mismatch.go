// Package value makes MessagePack of Go values and reads it. A value arrives as what it was, or is refused with its place:
// nothing is rounded, cut off or left out. It knows neither systems nor message types.
package value

import (
	"fmt"
	"strings"
	"unicode"
)

// MaxDepth is how many lists, maps and structs may enclose each other, in every language.
const MaxDepth = 64

// These stand for a value in an error.
const (
	givenText    = "the given text"
	givenInteger = "the given integer"
)

// mismatch is why a value cannot travel, or cannot be read, and where it stands.
type mismatch struct{ place, why string }

// Error has no control characters, which keys of a message may have.
func (m *mismatch) Error() string {
	text := m.why
	if m.place != "" {
		text = strings.TrimPrefix(m.place, ".") + ": " + m.why
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

func refuse(format string, values ...any) error {
	return &mismatch{why: fmt.Sprintf(format, values...)}
}

var errTooDeep = refuse("nested deeper than %d", MaxDepth)

// within puts an outer place before that of an error.
func within(place string, err error) error {
	inner, ok := err.(*mismatch)
	if !ok {
		inner = &mismatch{why: err.Error()}
	}
	return &mismatch{place: place + inner.place, why: inner.why}
}

// InMessage puts the name of a message type before the place of an error.
func InMessage(name string, err error) error { return within(name, err) }

// withinMap leaves out the key, which is data of a user.
func withinMap(err error) error { return within("[...]", err) }

func withinItem(index int, err error) error { return within(fmt.Sprintf("[%d]", index), err) }
