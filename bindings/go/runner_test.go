package motet

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
)

// notes are what an actor notes. Each instance has the same ones.
type notes struct {
	sync.Mutex
	words []string
}

func (n *notes) add(word string) {
	n.Lock()
	defer n.Unlock()
	n.words = append(n.words, word)
}

func (n *notes) String() string {
	n.Lock()
	defer n.Unlock()
	return strings.Join(n.words, " ")
}

// noting is the actor of tests/vectors/actor-runner.tsv.
type noting struct {
	notes *notes
	ready bool
}

func (n *noting) PreStart(*Context) error            { n.notes.add("start"); return nil }
func (n *noting) PreRestart(*Context, *Error) error  { n.notes.add("failed"); return nil }
func (n *noting) PostRestart(*Context, *Error) error { n.notes.add("restarted"); return nil }
func (n *noting) PostStop(*Context) error            { n.notes.add("stop"); return nil }

func (n *noting) Receive(ctx *Context, message any) error { return n.receive(ctx, message, "") }

func (n *noting) receive(ctx *Context, message any, prefix string) error {
	direct, ok := message.(text)
	word := direct.Value
	if !ok {
		word = message.(Message).Value.(string)
	}
	if word == "unknown" {
		return ErrUnhandled
	}
	if word == "later" && !n.ready {
		return ctx.Stash()
	}
	n.notes.add(prefix + word)
	switch word {
	case "fail":
		return errors.New("as told")
	case "ready":
		n.ready = true
		ctx.UnstashAll()
	case "other":
		return ctx.Become(func(ctx *Context, message any) error { return n.receive(ctx, message, "other:") })
	case "same":
		return ctx.Unbecome()
	case "end":
		return ctx.Stop()
	}
	return nil
}

func TestActorRunnerScenarios(t *testing.T) {
	encoded := func(_ int, word string) any { return Message{Type: "test.Word", Value: word} }
	direct := func(_ int, word string) any { return text{word} }
	t.Run("encoded", func(t *testing.T) { runScenarios(t, encoded) })
	t.Run("direct", func(t *testing.T) { runScenarios(t, direct) })
	t.Run("mixed", func(t *testing.T) {
		runScenarios(t, func(i int, word string) any {
			if i%2 == 0 {
				return direct(i, word)
			}
			return encoded(i, word)
		})
	})
}

func runScenarios(t *testing.T, message func(index int, word string) any) {
	file, err := os.ReadFile("../../tests/vectors/actor-runner.tsv")
	if err != nil {
		t.Fatal(err)
	}
	system := local(t)
	for _, line := range strings.Split(strings.TrimSpace(string(file)), "\n") {
		if strings.HasPrefix(line, "#") {
			continue
		}
		columns := strings.Split(line, "\t")
		t.Run(columns[0], func(t *testing.T) {
			found := &notes{}
			actor, err := system.Spawn(Props{New: func() Actor { return &noting{notes: found} }}, "")
			if err != nil {
				t.Fatal(err)
			}
			for i, word := range strings.Fields(columns[1]) {
				_ = actor.Tell(context.Background(), message(i, word)) // it may have ended
			}
			_ = actor.Tell(context.Background(), PoisonPill{})
			eventually(t, "the actor has stopped", func() bool { return strings.HasSuffix(found.String(), "stop") })
			if got := found.String(); got != columns[2] {
				t.Errorf("%s, not %s", got, columns[2])
			}
		})
	}
}

func TestBlockedHandlersDelayNoReadyActor(t *testing.T) {
	const actors = 10 * maxParked
	system, ctx := local(t), within(t)
	for round := 0; round < 3; round++ { // Later rounds begin with parked goroutines.
		var begun sync.WaitGroup
		begun.Add(actors)
		ended := make(chan any, actors)
		for i := 0; i < actors; i++ {
			tell(t, ctx, mustSpawn(t, system, "", func(*Context, any) error {
				begun.Done()
				begun.Wait()
				ended <- true
				return nil
			}), number{})
		}
		for i := 0; i < actors; i++ {
			next(t, ended)
		}
	}
}
