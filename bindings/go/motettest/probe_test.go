package motettest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

type order struct {
	Drink string `msgpack:"drink"`
}

type served struct {
	Drink string `msgpack:"drink"`
}

func init() {
	motet.Register[order]("test.Order")
	motet.Register[served]("test.Served")
}

func bar(t *testing.T) (*motet.System, *motet.Ref) {
	t.Helper()
	settings := map[string]string{"remote.enabled": "off", "log.level": "off"}
	system, err := motet.Start(context.Background(), motet.Config{Settings: settings})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = system.Close(context.Background()) })
	barkeeper, err := system.Spawn(motet.Func(func(ctx *motet.Context, message any) error {
		return ctx.Reply(served{message.(order).Drink})
	}), "barkeeper")
	if err != nil {
		t.Fatal(err)
	}
	return system, barkeeper
}

func TestExpectationsGiveMessages(t *testing.T) {
	system, barkeeper := bar(t)
	guest := NewProbe(t, system, "guest")
	for _, drink := range []string{"coffee", "tea"} {
		guest.Tell(barkeeper, order{drink})
	}
	if got := Expect[served](guest); got.Drink != "coffee" || !guest.Sender().Equal(barkeeper) {
		t.Fatalf("%#v from %s", got, guest.Sender())
	}
	guest.ExpectMessage(served{"tea"})
	guest.Tell(guest.Ref(), served{"milk"})
	guest.Tell(guest.Ref(), order{"a word"})
	if got := Find[order](guest); got.Drink != "a word" {
		t.Fatalf("%#v", got)
	}
	guest.ExpectNone(10 * time.Millisecond)
}

func TestAProbePlaysItsPartAndWatches(t *testing.T) {
	system, barkeeper := bar(t)
	kitchen, guest, letters := NewProbe(t, system, ""), NewProbe(t, system, ""), NewProbe(t, system, "")
	if err := system.Events().Subscribe(letters.Ref(), "dead-letters"); err != nil {
		t.Fatal(err)
	}
	guest.Tell(kitchen.Ref(), order{"soup"})
	kitchen.ExpectMessage(order{"soup"})
	kitchen.Reply(served{"soup"})
	guest.ExpectMessage(served{"soup"})
	guest.Watch(barkeeper)
	_ = barkeeper.Stop()
	guest.ExpectTerminated(barkeeper)
	_ = barkeeper.Tell(context.Background(), order{"one more"})
	if letter := Expect[motet.DeadLetter](letters); letter.Type != "test.Order" {
		t.Fatalf("%#v", letter)
	}
}

// noted replaces the running test and records its failure.
type noted struct{ testing.TB }

func (noted) Helper() {}

func (noted) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func story(expectation func()) (told string) {
	defer func() { told = recover().(string) }()
	expectation()
	return
}

func TestUnmetExpectationsTellTheStory(t *testing.T) {
	system, _ := bar(t)
	probe := NewProbe(noted{t}, system, "guest")
	for _, unmet := range []struct {
		expectation func()
		story       string
	}{
		{func() { probe.Reply(order{}) }, "/user/guest has no sender to reply to; it has received 0 in all"},
		{func() { probe.Tell(probe.Ref(), order{"tea"}); Expect[served](probe) },
			`expected motettest.served, but it was motettest.order{Drink:"tea"}; it has received 1 in all: motettest.order{Drink:"tea"} from`},
		{func() { probe.Tell(probe.Ref(), order{"tea"}); probe.ExpectMessage(order{"milk"}) }, `it was motettest.order{Drink:"tea"}`},
		{func() { probe.Tell(probe.Ref(), order{"milk"}); probe.ExpectNone(Patience) }, `expected nothing for 30s, but there was`},
		{func() { probe.next("an order", time.Millisecond) }, "expected an order within 1ms, but no message arrived; it has received 3 in all"},
	} {
		if told := story(unmet.expectation); !strings.Contains(told, unmet.story) {
			t.Errorf("%q is not in %q", unmet.story, told)
		}
	}
}
