package motet

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"motet.dev/motet/internal/raw"
)

func TestRegisterRefusesASecondMeaning(t *testing.T) {
	type first struct{}
	type second struct{}
	Register[first]("test.First")
	Register[first]("test.First")
	for name, register := range map[string]func(){
		"the name for another type": func() { Register[second]("test.First") },
		"the type by another name":  func() { Register[first]("test.Second") },
	} {
		func() {
			defer func() {
				if text, _ := recover().(string); !strings.Contains(text, "test.First") {
					t.Errorf("%s: %q", name, text)
				}
			}()
			register()
		}()
	}
}

type jsonJob struct {
	ID  int64          `msgpack:"id"`
	Who *Ref           `msgpack:"who"`
	Any map[string]any `msgpack:"any"`
}

type line string
type blob []byte

// reverse is a codec of the program: it reverses texts.
type reverse struct{}

type backwards struct{ text string }

func turned(data []byte) string {
	runes := []rune(string(data))
	slices.Reverse(runes)
	return string(runes)
}

func (reverse) Encode(value any) ([]byte, error) {
	switch value := value.(type) {
	case backwards:
		return []byte(turned([]byte(value.text))), nil
	case string:
		return []byte(turned([]byte(value))), nil
	}
	return nil, errors.New("only texts can be turned")
}

func (reverse) Decode(data []byte, target any) error {
	if len(data) > 0 && data[0] == 0xff {
		return errors.New("this cannot be turned")
	}
	switch target := target.(type) {
	case *backwards:
		target.text = turned(data)
	case *any:
		*target = turned(data)
	}
	return nil
}

func init() {
	Register[jsonJob]("test.Job+json")
	Register[line]("test.Line+utf8")
	Register[blob]("test.Blob+raw")
	Register[backwards]("test.Backwards+reverse")
	RegisterCodec("reverse", reverse{})
}

func TestCodecsByName(t *testing.T) {
	system := local(t)
	echo := mustSpawn(t, system, "echo", func(ctx *Context, message any) error { return ctx.Reply(message) })
	job, err := Ask[jsonJob](within(t), echo, jsonJob{ID: 7, Who: echo, Any: map[string]any{"a": []any{int64(1), 2.0, nil}}})
	if err != nil || job.ID != 7 || !job.Who.Equal(echo) || !reflect.DeepEqual(job.Any["a"], []any{int64(1), 2.0, nil}) {
		t.Errorf("%+v, %v", job, err)
	}
	for _, message := range []any{
		line("größer"), line(""), blob{0, 255}, backwards{"ab"},
		Message{"test.Any+json", map[string]any{"a": int64(1)}}, Message{"test.Any+json", nil},
		Message{"test.Any+utf8", "text"}, Message{"test.Any+raw", []byte{0xc1}}, Message{"test.Any+reverse", "abc"},
	} {
		if reply, err := Ask[any](within(t), echo, message); err != nil || !reflect.DeepEqual(reply, message) {
			t.Errorf("%#v, not %#v, %v", reply, message, err)
		}
	}
	for _, refused := range []struct {
		message Message
		text    string
	}{
		{Message{"test.Any+json", []byte{1}}, "binaries"},
		{Message{"test.Any+utf8", 5}, "UTF-8"},
		{Message{"test.Any+utf8", "\xff"}, "UTF-8"},
		{Message{"test.Any+raw", 5}, "[]byte"},
		{Message{"test.Any+reverse", 5}, "turned"},
		{Message{"test.Any+unheard-of", 5}, "not registered"},
		{Message{"test.Any+", 5}, "test.Any+"},
	} {
		err := echo.Tell(context.Background(), refused.message)
		if wantCode(t, err, ErrInvalid); !strings.Contains(err.Error(), refused.text) {
			t.Errorf("%v", err)
		}
	}
}

func TestPayloadsThatTheirCodecDoesNotReadAreTypeMismatches(t *testing.T) {
	system := local(t)
	letters := make(chan DeadLetter, 1)
	told := mustSpawn(t, system, "letters", func(_ *Context, message any) error {
		letters <- message.(DeadLetter)
		return nil
	})
	if err := system.Events().Subscribe(told, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	echo := mustSpawn(t, system, "echo", func(ctx *Context, message any) error { return ctx.Reply(message) })
	for _, name := range []string{"test.Job+json", "test.Line+utf8", "test.Any+json", "test.Backwards+reverse", "test.Any+unheard-of"} {
		number, err := system.typeNumber(name)
		if err != nil {
			t.Fatal(err)
		}
		if code := raw.Ref_tell_traced(echo.handle, 0, number, []byte("\xff["), nil); code != 0 {
			t.Fatal(code)
		}
		if letter := <-letters; letter.Type != name || letter.Cause != CodeTypeMismatch {
			t.Errorf("%+v", letter)
		}
	}
}

func TestCodecsThatCannotBe(t *testing.T) {
	for _, name := range []string{"", "Upper", "a+b"} {
		wantPanic(t, "is expected", func() { RegisterCodec(name, reverse{}) })
	}
	for _, name := range []string{"json", "msgpack", "reverse"} {
		wantPanic(t, "already", func() { RegisterCodec(name, reverse{}) })
	}
	type other struct{}
	wantPanic(t, "kind of string", func() { Register[other]("test.Other+utf8") })
	wantPanic(t, "kind of []byte", func() { Register[other]("test.Other+raw") })
}

type narrow struct {
	N     int32            `msgpack:"n"`
	U     uint8            `msgpack:"u"`
	F     float64          `msgpack:"f"`
	Inner []map[string]int `msgpack:"inner"`
	Bytes []byte           `msgpack:"bytes"`
}

type tree struct {
	Name  string  `msgpack:"name"`
	Nodes []*tree `msgpack:"nodes"`
	Up    *tree   `msgpack:"up"`
}

func init() {
	Register[narrow]("test.Narrow")
	Register[tree]("test.Tree")
}

func TestWhatHasNoEndCannotBeSent(t *testing.T) {
	system := local(t)
	target := mustSpawn(t, system, "", func(*Context, any) error { return nil })
	parent := &tree{Name: "parent"}
	parent.Nodes = []*tree{{Name: "child", Up: parent}}
	loop := map[string]any{}
	loop["self"] = []any{loop}
	for _, endless := range []any{parent, Message{"test.Loop", loop}} {
		err := target.Tell(context.Background(), endless)
		if wantCode(t, err, ErrInvalid); !strings.Contains(err.Error(), "nested deeper than 64") {
			t.Errorf("%v", err)
		}
	}
}

// A message that does not fit its Go type is unhandled, and no actor fails.
func TestMessagesThatTheirTypeCannotHold(t *testing.T) {
	system := local(t)
	count := 0
	actor := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		count++
		return ctx.Reply(number{int64(count)})
	})
	letters, received := probe(t, system)
	if err := system.Events().Subscribe(letters, "dead-letters"); err != nil {
		t.Fatal(err)
	}
	for _, wrong := range []Message{
		{"test.Tree", map[string]any{"name": "a"}},
		{"test.Narrow", map[string]any{"n": 0, "u": 256, "f": 0, "inner": []any{}, "bytes": []byte{}}},
	} {
		tell(t, within(t), actor, wrong)
		if letter := expect[DeadLetter](t, received); letter.Type != wrong.Type || letter.Cause != CodeTypeMismatch {
			t.Errorf("%+v", letter)
		}
	}
	if answer, err := Ask[number](within(t), actor, text{}); err != nil || answer.Value != 1 {
		t.Errorf("%v %v: it was restarted, or handled them", answer, err)
	}
}
