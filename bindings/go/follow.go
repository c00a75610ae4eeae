package motet

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"motet.dev/motet/internal/value"
)

// noTimeLimit is a timeout that never passes, and does not overflow.
const noTimeLimit = 100 * 365 * 24 * time.Hour

// FollowedRow is what a follower of a RowList gets.
type FollowedRow[V any] struct {
	ID    int64
	Value V

	// Cursor is a short text of ASCII, with which a later stream resumes after this row.
	Cursor string
}

// FollowRows returns the committed rows of a RowList after a cursor or number, and then each new one. V is the type of their values:
//
//	lines, err := motet.FollowRows[Line](ctx, chat, "lines", 0)
//
// With 0 or "" it begins at the first row that exists, and with -20 at the last 20 numbers. The stream has no gap and no repetition, even
// if the entity moves or its host crashes. It lasts until ctx ends or Items.Close is called.
//
// Items.Err is ErrUntrusted unless the class has the name in ClassOptions.Followed. It is ErrNotFound if the next rows are gone,
// if the list has not reached this number, or if the row of the cursor was erased or lost in a restore.
func FollowRows[V, T any, After int | int64 | string](ctx context.Context, target EntityRef[T], name string, after After) (*Items[FollowedRow[V]], error) {
	return follow(ctx, target, followMessage{What: name, Cursor: fmt.Sprint(after), Reader: readerOf[Row[int64, V]]()}, decodeAs[FollowedRow[V]])
}

// FollowState returns the committed state of an entity, and then later ones. A slow reader skips to the latest. S is the struct of
// the entity, or any other with some of its fields. A field that is not stored has the default of its tag, or is zero.
//
// The class must have "state" in ClassOptions.Followed. All else is as for FollowRows.
func FollowState[S, T any](ctx context.Context, target EntityRef[T]) (*Items[S], error) {
	fields, initial, err := initialOf(reflect.TypeFor[S]())
	if err != nil {
		return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf("%s cannot be a state: %v", reflect.TypeFor[S](), err)}
	}
	return follow(ctx, target, followMessage{What: "state", Reader: schemaOfReader(fields.Form)}, func(s *System, data []byte) (state S, err error) {
		err = (*messageType)(nil).read(data, func(data []byte) error {
			return fields.Decode(data, initial, reflect.ValueOf(&state).Elem(), (*resolver)(s))
		})
		return state, err
	})
}

// initialOf returns the fields of a struct, and their encoded defaults.
func initialOf(goType reflect.Type) (fields value.State, initial []byte, err error) {
	if goType.Kind() != reflect.Struct {
		return fields, nil, fmt.Errorf("use a struct")
	}
	zero := reflect.New(goType).Elem()
	if fields, err = value.StateOf(goType); err == nil {
		err = fields.SetDefaults(zero)
	}
	if err == nil {
		initial, err = fields.Append(nil, zero)
	}
	return fields, initial, err
}

// readerOf returns the schema with which the engine sees a renamed field. A type that has none fails when an item is decoded.
func readerOf[Item any]() string {
	form, err := value.Of(reflect.TypeFor[Item]())
	if err != nil {
		return ""
	}
	return schemaOfReader(form)
}

func schemaOfReader(form *value.Form) string {
	reader := messageType{name: "followed", form: form}
	if reader.makeSchema() != nil {
		return ""
	}
	return reader.schema
}

func follow[Item, T any](ctx context.Context, target EntityRef[T], what followMessage, decode func(*System, []byte) (Item, error)) (*Items[Item], error) {
	if err := target.check(); err != nil {
		return nil, err
	}
	return streamOf(ctx, target.ref, what, StreamOptions{}, noTimeLimit, func(got answer) (Item, error) { return decode(target.ref.system, got.data) })
}
