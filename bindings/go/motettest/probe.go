// Package motettest has tools for tests of actors. See docs/testkit.md.
package motettest

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/internal/simulation"
)

// Patience is how long an expectation waits by default. Only a failing one takes so long.
const Patience = 30 * time.Second

// received is a message with its sender.
type received struct {
	message any
	sender  *motet.Ref
}

func (r received) String() string {
	if r.sender == nil {
		return fmt.Sprintf("%#v", r.message)
	}
	return fmt.Sprintf("%#v from %s", r.message, place(r.sender))
}

// watch is the type of a message with a ref that the probe must watch. It is not registered, so the schemas of the program
// do not have it.
const watch = "motettest.Watch"

// Probe is an actor that the test controls. It sends messages and watches actors, and the test checks which
// messages it receives. A failed expectation ends the test, and lists all messages so far.
//
// To check dead letters, subscribe the probe: system.Events().Subscribe(probe.Ref(), "dead-letters").
type Probe struct {
	t       testing.TB
	world   *simulation.World
	ref     *motet.Ref
	arrived chan struct{}

	mutex  sync.Mutex
	came   []received // all, in order
	taken  int
	sender *motet.Ref
}

// NewProbe creates a probe below /user. The name "" stands for a generated one.
func NewProbe(t testing.TB, system *motet.System, name string) *Probe {
	t.Helper()
	p := &Probe{t: t, world: simulation.OfSystem(system), arrived: make(chan struct{}, 1)}
	ref, err := system.Spawn(motet.Func(p.receive), name)
	if err != nil {
		t.Fatalf("the probe cannot be made: %v", err)
	}
	p.ref = ref
	return p
}

func (p *Probe) receive(ctx *motet.Context, message any) error {
	if asked, ok := message.(motet.Message); ok && asked.Type == watch {
		if err := ctx.Watch(asked.Value.(*motet.Ref)); err != nil {
			return err
		}
		return ctx.Reply(motet.Message{Type: watch})
	}
	p.mutex.Lock()
	p.came = append(p.came, received{message, ctx.Sender()})
	p.mutex.Unlock()
	select {
	case p.arrived <- struct{}{}:
	default:
	}
	return nil
}

// Ref returns the actor of the probe.
func (p *Probe) Ref() *motet.Ref { return p.ref }

// Sender returns the sender of the last message that was taken; nil if it had none.
func (p *Probe) Sender() *motet.Ref { return p.sender }

// Tell sends a message to an actor. The probe is the sender, so it receives the replies.
func (p *Probe) Tell(target *motet.Ref, message any) {
	p.t.Helper()
	if err := target.TellAs(context.Background(), p.ref, message); err != nil {
		p.t.Fatalf("%s tells %#v: %v", place(p.ref), message, err)
	}
}

// Reply replies to the sender of the last message that was taken.
func (p *Probe) Reply(message any) {
	p.t.Helper()
	if p.sender == nil {
		p.t.Fatalf("%s has no sender to reply to%s", place(p.ref), p.story())
	}
	p.Tell(p.sender, message)
}

// Watch watches an actor: the probe receives a motet.Terminated when it stops or its node is lost.
func (p *Probe) Watch(target *motet.Ref) {
	p.t.Helper()
	if target == nil {
		p.t.Fatalf("%s cannot watch nil", place(p.ref))
	}
	if _, err := motet.Ask[any](context.Background(), p.ref, motet.Message{Type: watch, Value: target}); err != nil {
		p.t.Fatalf("%s watches %s: %v", place(p.ref), place(target), err)
	}
}

// Expect expects that the next message is of type T, and returns it.
func Expect[T any](p *Probe) T {
	p.t.Helper()
	message := p.next(nameOf[T](), Patience)
	if wanted, ok := message.(T); ok {
		return wanted
	}
	p.t.Fatalf("%s expected %s, but it was %#v%s", place(p.ref), nameOf[T](), message, p.story())
	panic("not reached")
}

// Find takes messages until one is of type T, and returns it.
func Find[T any](p *Probe) T {
	p.t.Helper()
	end := p.world.Now() + Patience
	for {
		if wanted, ok := p.next(nameOf[T](), end-p.world.Now()).(T); ok {
			return wanted
		}
	}
}

// ExpectMessage expects that the next message is equal to this one.
func (p *Probe) ExpectMessage(expected any) {
	p.t.Helper()
	if message := p.next(fmt.Sprintf("%#v", expected), Patience); !reflect.DeepEqual(message, expected) {
		p.t.Fatalf("%s expected %#v, but it was %#v%s", place(p.ref), expected, message, p.story())
	}
}

// ExpectTerminated expects that the next message is the motet.Terminated of this actor. The probe must watch it.
func (p *Probe) ExpectTerminated(actor *motet.Ref) {
	p.t.Helper()
	if terminated := Expect[motet.Terminated](p); !terminated.Ref.Equal(actor) {
		p.t.Fatalf("%s expected the end of %s, but it was that of %s%s", place(p.ref), place(actor), place(terminated.Ref), p.story())
	}
}

// ExpectNone expects that no message is waiting, and that none arrives during this time.
func (p *Probe) ExpectNone(during time.Duration) {
	p.t.Helper()
	if message, ok := p.take(during); ok {
		p.t.Fatalf("%s expected nothing for %s, but there was %s", place(p.ref), during, message)
	}
}

func (p *Probe) next(expected string, within time.Duration) any {
	p.t.Helper()
	next, ok := p.take(within)
	if !ok {
		p.t.Fatalf("%s expected %s within %s, but no message arrived%s", place(p.ref), expected, within, p.story())
	}
	p.sender = next.sender
	return next.message
}

// take waits for the next message.
func (p *Probe) take(within time.Duration) (received, bool) {
	p.world.Wait(p.waits, within)
	timeout := time.NewTimer(within)
	defer timeout.Stop()
	for p.world == nil && !p.waits() {
		select {
		case <-p.arrived:
		case <-timeout.C:
			return received{}, false
		}
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.taken == len(p.came) {
		return received{}, false
	}
	p.taken++
	return p.came[p.taken-1], true
}

// waits returns whether a message is waiting.
func (p *Probe) waits() bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.taken < len(p.came)
}

// story lists all messages so far, in order.
func (p *Probe) story() string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	texts := make([]string, len(p.came))
	for i, each := range p.came {
		texts[i] = each.String()
	}
	return fmt.Sprintf("; it has received %d in all: %s", len(texts), strings.Join(texts, "; "))
}

// place is the path of an actor without the incarnation.
func place(ref *motet.Ref) string {
	path, _, _ := strings.Cut(ref.String(), "#")
	return path
}

func nameOf[T any]() string { return reflect.TypeFor[T]().String() }
