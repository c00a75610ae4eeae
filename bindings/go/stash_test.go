package motet

import "testing"

func TestWhatIsStashedComesNext(t *testing.T) {
	system, ctx := local(t), within(t)
	other, received := probe(t, system)
	open := false
	shop := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		switch message := message.(type) {
		case text:
			if message.Value == "begin" {
				return ctx.Timer(1, 0, 0, number{1})
			}
			open = true
			if count := ctx.UnstashAll(); count != 2 {
				t.Errorf("%d came back", count)
			}
			return nil
		case number:
			if open {
				return other.Tell(ctx, message)
			}
			if err := ctx.Stash(); err != nil {
				return err
			}
			return other.Tell(ctx, text{"kept"})
		}
		return ErrUnhandled
	})
	for _, message := range []any{text{"begin"}, number{2}} {
		tell(t, ctx, shop, message)
		expect[text](t, received)
	}
	tell(t, ctx, shop, text{"open"})
	tell(t, ctx, shop, number{3})
	for wanted := int64(1); wanted <= 3; wanted++ {
		if got := next(t, received); got != (number{wanted}) {
			t.Errorf("%#v in place of %d", got, wanted)
		}
	}
}

func TestAFullStashIsAnError(t *testing.T) {
	system, ctx := local(t), within(t)
	hoards := Func(func(ctx *Context, message any) error { return ctx.Stash() })
	hoarder, err := system.Spawn(hoards.WithMailbox(MailboxOptions{StashCapacity: 1}), "")
	if err != nil {
		t.Fatal(err)
	}
	tell(t, ctx, hoarder, number{1})
	_, err = Ask[number](ctx, hoarder, number{2})
	wantCode(t, err, ErrMailboxFull)
}
