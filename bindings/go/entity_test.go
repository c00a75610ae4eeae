package motet

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

type (
	// shelf is what a caller knows of a cupboard.
	shelf interface {
		Put(*Context, cup) ([]string, error)
		List_All(*Context, None, func(string) error) error
	}
	cupboard struct {
		sync.Mutex
		Cups []string
	}
	cup struct {
		Color glaze `default:"plain" was:"colour"`
	}
	glaze string
)

var (
	shelves = NewEntity[shelf]("shelves")
	errFull = NewRefusal("Full")
)

// This runs after NewEntity.
func init() { RegisterEnum[glaze]("plain", "blue", "broken") }

func (c *cupboard) Put(_ *Context, added cup) ([]string, error) {
	if c.Cups = append(c.Cups, string(added.Color)); added.Color == "broken" {
		return nil, errors.New("shards")
	} else if len(c.Cups) > 2 {
		return nil, errFull
	}
	return c.Cups, nil
}

func (c *cupboard) List_All(_ *Context, _ None, send func(string) error) (err error) {
	for i := 0; i < len(c.Cups) && err == nil; i++ {
		err = send(c.Cups[i])
	}
	return err
}

func TestPlainActorHasDirectMethodsThatLeaveNoTraceOfAnError(t *testing.T) {
	system := local(t)
	props := shelves.Props(func() shelf { return &cupboard{} }).Supervised(SupervisionOptions{Directive: DirectiveResume})
	ref, err := system.Spawn(props, "")
	if err != nil {
		t.Fatal(err)
	}
	put := func(color glaze) Invocation[[]string] { return Call(shelves.At(ref), shelf.Put, cup{color}) }
	if direct, _, _ := system.asDirect(put("blue").call.message); direct == nil {
		t.Error("a call is not direct")
	}
	cups, err := put("blue").Ask(within(t))
	if err != nil {
		t.Fatal(err)
	}
	cups[0] = "changed by the caller"
	_, err = put("broken").Ask(within(t))
	wantError(t, err, ErrFailed, "shards")
	tell(t, within(t), ref, Message{Type: "shelves.put"})
	for range [2]int{} {
		if _, err = put("blue").Ask(within(t)); !errors.Is(err, errFull) || !errors.Is(err, ErrRefusal) {
			t.Fatal(err)
		}
	}
	items, err := CallStream(within(t), shelves.At(ref), shelf.List_All, None{}, StreamOptions{Window: 1})
	if err != nil {
		t.Fatal(err)
	}
	for cups = nil; items.Next(); {
		cups = append(cups, items.Value())
	}
	if fmt.Sprint(cups) != "[blue plain]" || items.Err() != nil {
		t.Error(cups, items.Err())
	}
	_, err = put("green").Ask(within(t))
	wantError(t, err, ErrInvalid, "shelves.put")
	_, err = Ask[any](within(t), ref, Message{Type: "shelves.listall"})
	wantError(t, err, ErrInvalidState, "stream")
}

func TestSchemasDescribeMethodsAndOnlyHostedStates(t *testing.T) {
	system := start(t, map[string]string{"store.url": "sqlite:" + t.TempDir() + "/store.db"})
	if schemaOf(t, system, "shelves") != nil {
		t.Error("a caller declares the state")
	}
	if err := shelves.Host(system, func() shelf { return &cupboard{} }); err != nil {
		t.Fatal(err)
	}
	for name, parts := range map[string][]string{
		"shelves":               {"computed-default:true name:Cups"},
		"shelves.put":           {"method:shelf.Put", "reply:shelves.put.reply", "Put:[map[default:plain name:Color type:map[enum:", "was:[colour]"},
		"shelves.listall":       {"stream:true", "List_All:[]"},
		"shelves.listall.reply": {"[map[name:value type:text]]"},
	} {
		for _, part := range parts {
			if schema := fmt.Sprint(schemaOf(t, system, name)); !strings.Contains(schema, part) {
				t.Errorf("%s lacks %s", schema, part)
			}
		}
	}
}

type renamed struct{}

//go:noinline
func (renamed) Other(*Context, None) (None, error) { return None{}, nil }
func (*renamed) New(*Context, None) (int, error)   { return 1, nil }
func (r *renamed) Old(c *Context, n None) (int, error) {
	return r.New(c, n)
}

func TestCallFindsItsMethodOrExplains(t *testing.T) {
	system, class := local(t), NewEntity[*renamed]("renamed")
	ref := class.Get(system, "a")
	if old, other := Call(ref, (*renamed).Old, None{}), Call(ref, (*renamed).Other, None{}); nameOf(old.call.message) != "renamed.old" ||
		nameOf(other.call.message) != "renamed.other" {
		t.Error(old, other)
	}
	closure := func(r *renamed, c *Context, n None) (int, error) { return r.New(c, n) }
	wantError(t, Call(ref, closure, None{}).Tell(within(t)), ErrInvalid, "pass a method expression")
	wantError(t, Call(class.Get(system, ""), (*renamed).New, None{}).Post(within(t), ""), ErrBadName, "")
	wantError(t, Call(EntityRef[*renamed]{}, (*renamed).New, None{}).Tell(within(t)), ErrInvalid, "empty")
	wrong := mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Reply(number{1}) })
	_, err := Call(class.At(wrong), (*renamed).New, None{}).Ask(within(t))
	wantError(t, err, ErrTypeMismatch, "wanted was renamed.new.reply")
}

type (
	withChannel struct{ Events chan int }
	wrongHook   struct{}
)

func (*wrongHook) PreStart(*Context) {}

func TestMistakesInAnEntityAreExplained(t *testing.T) {
	system := local(t)
	wantPanic(t, "a pointer to a struct", func() { NewEntity[cupboard]("wrong") })
	wantPanic(t, "Add needs the form", func() {
		NewEntity[interface {
			Add(*Context, int) (int, error)
		}]("wrong")
	})
	wantPanic(t, "is not sent as its fields", func() {
		NewEntity[interface {
			At(*Context, time.Time) (int, error)
		}]("wrong")
	})
	wantPanic(t, "chan int", func() {
		NewEntity[interface {
			Get(*Context, None) (chan int, error)
		}]("wrong")
	})
	wantError(t, NewEntity[*withChannel]("wrong").Host(system, nil), ErrInvalid, "Events")
	wantError(t, NewEntity[*wrongHook]("wrong").Host(system, nil), ErrInvalid, "would never be called")
	wantError(t, shelves.Host(system, nil), ErrInvalid, "needs a function")
}

func TestRefusalKeepsItsNameAndText(t *testing.T) {
	received := &Error{Code: CodeRefusal, Message: "Full: a: b"}
	for err, wanted := range map[error]string{
		errFull:                                     "Full",
		fmt.Errorf("%w: a: b", errFull):             "Full: a: b",
		fmt.Errorf("no room: %w", errFull):          "Full: no room",
		&Refusal{"Full", "a"}:                       "Full: a",
		fmt.Errorf("asking: %w", received):          "Full: a: b",
		fmt.Errorf("asking: %w", errFull.asError()): "Full",
	} {
		if code, text := failureOf(err); code != CodeRefusal || text != wanted || !errors.Is(err, errFull) || errors.Is(err, NewRefusal("Other")) {
			t.Errorf("%v: %s %q", err, code, text)
		}
	}
}

const callingProgram = `package program

import (
	"context"

	"motet.dev/motet"
)

type Sum struct{ Amount int }
type Till interface{ Open(*motet.Context, Sum) (int, error) }
type Account interface {
	Deposit(*motet.Context, Sum) (int, error)
	History(*motet.Context, Sum, func(string) error) error
}

func use(ctx context.Context, ada motet.EntityRef[Account]) {
//line program.go:1000
	var _ motet.Invocation[int] = motet.Call(ada, Account.Deposit, Sum{1})
`

func TestCompilerFindsWrongCalls(t *testing.T) {
	wrong := []string{
		"motet.Call(ada, Account.Deposit, 1)",
		"motet.Call(ada, Account.Withdraw, Sum{1})",
		"motet.Call(ada, Till.Open, Sum{1})",
		"motet.Call(ada, Account.History, Sum{1})",
		"motet.CallStream(ctx, ada, Account.Deposit, Sum{1}, motet.StreamOptions{})",
		"var _ motet.Invocation[string] = motet.Call(ada, Account.Deposit, Sum{1})",
	}
	file := filepath.Join(t.TempDir(), "program.go")
	if err := os.WriteFile(file, []byte(callingProgram+strings.Join(wrong, "\n")+"\n}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	output, _ := exec.Command("go", "build", "-gcflags=-e", file).CombinedOutput()
	for i, statement := range append([]string{"a right call"}, wrong...) {
		if refused := strings.Contains(string(output), fmt.Sprintf("program.go:%d:", 1000+i)); refused != (i > 0) {
			t.Errorf("%s: %s", statement, output)
		}
	}
}
