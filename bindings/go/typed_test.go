package motet

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

type (
	adder struct{}
	add   struct {
		Request[adder, number]
		Amount int64
	}
	introduce struct {
		Command[adder]
		Other TypedRef[adder]
	}
)

func init() {
	Register[add]("test.Add")
	Register[introduce]("test.Introduce")
}

func TestTypedRefsSendAndTravel(t *testing.T) {
	system, total, others := local(t), int64(0), make(chan any, 2)
	ref := Typed[adder](mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if request, ok := message.(add); ok {
			total += request.Amount
			return request.Reply(ctx, number{total})
		}
		others <- message.(introduce).Other.String()
		return nil
	}))
	if err := ref.Tell(within(t), &add{Amount: 2}); err != nil {
		t.Fatal(err)
	}
	if reply, err := AskTyped[number](within(t), ref, add{Amount: 3}); err != nil || reply.Value != 5 {
		t.Error(reply, err)
	}
	if err := ref.Tell(within(t), introduce{Other: ref}); err != nil {
		t.Fatal(err)
	}
	tell(t, within(t), ref.Ref, Message{"test.Introduce", map[string]any{"other": ref.Ref}})
	wantNext(t, others, ref.Ref.String(), ref.Ref.String())
	wantError(t, ref.Tell(within(t), introduce{}), ErrInvalid, "Other: a *motet.Ref is expected, not nil")
	if direct, _, _ := system.asDirect(add{}); direct == nil || schemaOf(t, system, "test.Add")["reply"] != "test.Number" {
		t.Error("a request is not direct, or its schema lacks the reply")
	}
}

const typedProgram = `package program

import (
	"context"

	"motet.dev/motet"
)

type (
	Greeter  struct{}
	Till     struct{}
	Greeting struct{ Text string }
	Greet    struct{ motet.Request[Greeter, Greeting] }
	Leave    struct{ motet.Command[Greeter] }
	Pay      struct{ motet.Request[Till, Greeting] }
)

func use(ctx context.Context, handling *motet.Context, greeter motet.TypedRef[Greeter]) {
	greeter.Tell(ctx, Leave{})
	greeter.Tell(ctx, &Greet{})
	greeter.Ref.Tell(ctx, Pay{})
	Greet{}.Reply(handling, Greeting{})
	greeting, _ := motet.AskTyped[Greeting](ctx, greeter, Greet{})
	_ = greeting.Text
`

// compile returns the output of the compiler for the program with further statements, which begin in the line 1001.
func compile(t *testing.T, language string, statements []string) (string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "program.go")
	source := typedProgram + "//line program.go:1001\n" + strings.Join(statements, "\n") + "\n}\n"
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command("go", "build", "-gcflags=-e -lang="+language, file).CombinedOutput()
	return string(output), err
}

func TestCompilerChecksTypedRefs(t *testing.T) {
	if output, err := compile(t, "go1.19", nil); err != nil {
		t.Fatalf("a right program: %v: %s", err, output)
	}
	if !regexp.MustCompile(`^go1\.(19|20)\b`).MatchString(runtime.Version()) {
		if output, err := compile(t, "go1.21", []string{"inferred, _ := motet.AskTyped(ctx, greeter, Greet{})", "_ = inferred.Text"}); err != nil {
			t.Errorf("the reply is not inferred: %v: %s", err, output)
		}
	}
	wrong := []string{
		"greeter.Tell(ctx, Pay{})",
		"greeter.Tell(ctx, Greeting{})",
		"motet.AskTyped[Greeting](ctx, greeter, Pay{})",
		"motet.AskTyped[Greeting](ctx, greeter, Leave{})",
		"motet.AskTyped[string](ctx, greeter, Greet{})",
		"Greet{}.Reply(handling, Leave{})",
		"var _ motet.TypedRef[Till] = greeter",
	}
	output, _ := compile(t, "go1.19", wrong)
	for i, statement := range wrong {
		if !strings.Contains(output, fmt.Sprintf("program.go:%d:", 1001+i)) {
			t.Errorf("%s is accepted: %s", statement, output)
		}
	}
}
