package motet

import (
	"strings"
	"testing"
)

type replying struct{}

func (replying) Receive(ctx *Context, message any) error { return ctx.Reply(message) }

type hookWithoutResult struct{ replying }

func (hookWithoutResult) PreStart(*Context) {}

type hookOfPointer struct{ replying }

func (*hookOfPointer) PostStop(*Context) error { return nil }

type misspelledHook struct{ replying }

func (misspelledHook) Poststop(*Context) error { return nil }

func TestAHookThatWouldNeverBeCalledFailsTheStart(t *testing.T) {
	system, ctx := local(t), within(t)
	for cure, actor := range map[string]Actor{
		"the signature func(*motet.Context) error": hookWithoutResult{},
		"return a *motet.hookOfPointer":            hookOfPointer{},
		"the name PostStop":                        misspelledHook{},
	} {
		if err := checkActor(actor); err == nil || !strings.Contains(err.Error(), cure) {
			t.Errorf("%T: %v", actor, err)
		}
		ref, err := system.Spawn(Props{New: func() Actor { return actor }}, "")
		succeed(t, err)
		if _, err = Ask[text](ctx, ref, text{}); err == nil {
			t.Errorf("%T has started", actor)
		}
	}
	succeed(t, checkActor(&hookOfPointer{}))
}
