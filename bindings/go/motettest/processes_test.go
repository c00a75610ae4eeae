package motettest

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"motet.dev/motet"
)

// TestMain makes this program a node if a ProcessKit has started it.
func TestMain(m *testing.M) {
	if os.Getenv("MOTET_TEST_NODE") == "" {
		os.Exit(m.Run())
	}
	system, err := motet.Start(context.Background(), motet.Config{Environment: true})
	if err != nil {
		panic(err)
	}
	<-system.Done()
}

func TestProcessesStartAndAreKilled(t *testing.T) {
	kit := NewProcessKit(t, 2)
	kit.Partition(1)
	kit.Block(1, 2)
	kit.HealAll()
	for node := 1; node <= 2; node++ {
		kit.Start(node, fmt.Sprintf("env MOTET_LOG__LEVEL=error '%s'", os.Args[0]))
	}
	AwaitUntil(t, func() bool { return kit.Status(1, 2) == "up" }, Patience)
	kit.Kill(1)
	if status := kit.Status(1, 2); status != "no answer" || kit.Address(1) == kit.Address(2) {
		t.Fatal(status, kit.Address(1))
	}
}

func TestAPausedProcessEndsWhenItResumes(t *testing.T) {
	kit := NewProcessKit(t, 1)
	kit.Start(1, "sleep 600")
	kit.Pause(1)
	kit.Terminate(1)
	if code, ended := kit.ExitCode(1); ended {
		t.Fatal(code)
	}
	kit.Resume(1)
	AwaitUntil(t, func() bool { _, ended := kit.ExitCode(1); return ended }, Patience)
	if code, _ := kit.ExitCode(1); code != 143 {
		t.Fatal(code)
	}
}

// fatalText is a test that only records its failure.
type fatalText struct {
	testing.TB
	text chan string
}

func (f fatalText) Fatalf(format string, arguments ...any) {
	f.text <- fmt.Sprintf(format, arguments...)
	runtime.Goexit()
}

// fatalOf runs a test in a goroutine of its own. It returns the text with which the test has failed, or "".
func fatalOf(t *testing.T, test func(testing.TB)) string {
	inner := fatalText{t, make(chan string)}
	go func() {
		defer close(inner.text)
		test(inner)
	}()
	return <-inner.text
}

func TestAwaitUntilEndsTheTest(t *testing.T) {
	text := fatalOf(t, func(inner testing.TB) { AwaitUntil(inner, func() bool { return false }, time.Millisecond) })
	if text != "a condition did not hold within 1ms" {
		t.Fatal(text)
	}
}

func TestAnUnknownNodeNamesTheRange(t *testing.T) {
	text := fatalOf(t, func(inner testing.TB) { NewProcessKit(inner, 2).Kill(9) })
	if text != "the kit does not have the nodes [9]; use 1 to 2" {
		t.Fatal(text)
	}
}

func TestMemberEventsAreOneSubscription(t *testing.T) {
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		system := node(t, ctx, nil)
		probe := NewProbe(t, system, "observer")
		if err := motet.SubscribeTo[motet.MemberEvent](probe.Ref()); err != nil {
			t.Fatal(err)
		}
		if err := system.Cluster().Join(system.Address()); err != nil {
			t.Fatal(err)
		}
		for status := ""; status != "up"; {
			status = Expect[motet.MemberEvent](probe).Details().Status
		}
		probe.ExpectNone(time.Minute) // not even LeaderChanged
	})
}
