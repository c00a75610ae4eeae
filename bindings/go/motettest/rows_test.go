package motettest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"motet.dev/motet"
)

var rooms = motet.NewEntity[*room]("rooms")

type (
	// room runs the function that its test has set.
	room struct {
		Topic   string `default:"none"`
		Lines   motet.RowList[line]
		Members motet.RowMap[int] `json:"people"`
		club    *club
	}
	line struct{ Text string }

	// club is a node with rooms.
	club struct {
		bank
		lobby  motet.EntityRef[*room]
		script func(r *room, ctx *motet.Context) error
		// starts counts the instances. outcomes has a text for each outcome of a task.
		starts   int
		outcomes []string
	}
)

func (r *room) Run(ctx *motet.Context, _ none) (none, error) { return none{}, r.club.script(r, ctx) }

// open starts the node, after a crash if it runs.
func (c *club) open() {
	c.restart()
	c.hostOn(c.system)
	c.lobby = rooms.Get(c.system, "lobby")
}

func (c *club) hostOn(system *motet.System) {
	c.must(rooms.Host(system, func() *room { c.starts++; return &room{club: c} },
		motet.EntityOptions{Partitions: 4, PassivateAfter: motet.Ptr(10 * time.Minute)},
		motet.DurableOptions{Followed: []string{"lines", "state", "progress"}}))
}

func inClub(t *testing.T, name string, story func(c *club)) {
	durably(t, name, 1, func(f *fixture) {
		c := &club{bank: bank{fixture: f}}
		c.open()
		story(c)
	})
}

func (c *club) run(script func(r *room, ctx *motet.Context) error) error {
	c.script = script
	return errorOf(motet.Call(c.lobby, (*room).Run, none{}).Ask(c.ctx))
}

// step runs a script that ignores errors, because each of them drops its step.
func (c *club) step(script func(r *room, ctx *motet.Context)) {
	c.Helper()
	c.must(c.run(func(r *room, ctx *motet.Context) error { script(r, ctx); return nil }))
}

func (c *club) say(texts ...string) {
	c.Helper()
	c.step(func(r *room, ctx *motet.Context) {
		for _, text := range texts {
			r.Lines.Append(ctx, line{text})
		}
	})
}

// is returns a function that compares the results of a call with a text.
func (c *club) is(wanted string) func(results ...any) {
	return func(results ...any) {
		c.Helper()
		if got := fmt.Sprintln(results...); got != wanted+"\n" {
			c.Errorf("got %swanted was %s", got, wanted)
		}
	}
}

func (c *club) holds(lines, members, keys string) {
	c.Helper()
	c.step(func(r *room, ctx *motet.Context) {
		c.is(lines + " <nil>")(r.Lines.Range(ctx, 0, 0, 100))
		c.is(members + " <nil>")(r.Members.Range(ctx, "", "", 100))
	})
	page, err := c.system.StoredKeys(c.ctx, "rooms", motet.ListKeys{})
	c.is(keys+" <nil>")(page.Keys, err)
}

func opened[Item any](items *motet.Items[Item], err error) *motet.Items[Item] {
	if err != nil {
		panic(err)
	}
	return items
}

// take returns the next items, or the error that ends them.
func take[Item any](items *motet.Items[Item], count int) (taken []any) {
	for len(taken) < count {
		if !items.Next() {
			return append(taken, items.Err())
		}
		taken = append(taken, items.Value())
	}
	return taken
}

func TestReadsSeeStoredRowsAndOwnChanges(t *testing.T) {
	inClub(t, "reads", func(c *club) {
		c.say("a", "b", "c", "d")
		c.step(func(r *room, _ *motet.Context) { *r = room{club: c} })
		c.step(func(r *room, ctx *motet.Context) {
			c.is("5 <nil>")(r.Lines.Append(ctx, line{"e"}))
			r.Lines.Put(ctx, 4, line{"D"})
			r.Lines.Delete(ctx, 3)
			r.Lines.Trim(ctx, 1)
			c.is("{b} true <nil>")(r.Lines.Get(ctx, 2))
			c.is("{} false <nil>")(r.Lines.Get(ctx, 3))
			c.is("[{4 {D}}] <nil>")(r.Lines.Range(ctx, 2, 5, 9))
			c.is("[{4 {D}} {5 {e}}] <nil>")(r.Lines.Last(ctx, 2, 0))
			c.is("[{2 {b}}] <nil>")(r.Lines.Last(ctx, 2, 4))
			for count, id := range []string{"cy", "ada", "bob", "dan"} {
				r.Members.Put(ctx, id, count)
			}
			r.Members.Delete(ctx, "dan")
			c.is("0 true <nil>")(r.Members.Get(ctx, "cy"))
			c.is("[{bob 2}] <nil>")(r.Members.Range(ctx, "ada", "", 1))
			c.is("[{bob 2}] <nil>")(r.Members.Last(ctx, 1, "cy"))
		})
		c.open()
		c.holds("[{2 {b}} {4 {D}} {5 {e}}]", "[{ada 1} {bob 2} {cy 0}]", "[lobby]")
		c.step(func(r *room, ctx *motet.Context) {
			r.Lines.Clear(ctx)
			r.Members.Clear(ctx)
			c.is("5 <nil>")(r.Lines.LastNumber(ctx))
		})
		c.say("f")
		c.holds("[{6 {f}}]", "[]", "[lobby]")
	})
}

func TestRowsOutliveAPassivationButNotARefusalOrTheState(t *testing.T) {
	inClub(t, "life", func(c *club) {
		c.holds("[]", "[]", "[]")
		c.say("a")
		c.fails(c.run(func(r *room, ctx *motet.Context) error {
			r.Lines.Append(ctx, line{"refused"})
			r.Members.Put(ctx, "ada", 1)
			return errNoFunds
		}), errNoFunds, "")
		c.say("b")
		c.kit.Advance(time.Hour)
		c.holds("[{1 {a}} {2 {b}}]", "[]", "[lobby]")
		c.is("3")(c.starts) // with the sample
		c.step(func(r *room, ctx *motet.Context) {
			r.Members.Put(ctx, "ada", 1)
			ctx.DeleteState()
		})
		c.holds("[]", "[]", "[]")
	})
}

func TestMisuseOfRowsDropsTheStep(t *testing.T) {
	inClub(t, "misuse", func(c *club) {
		for text, misuse := range map[string]func(r *room, ctx *motet.Context){
			"id of a row is empty": func(r *room, ctx *motet.Context) { r.Members.Put(ctx, "", 1) },
			"zero byte":            func(r *room, ctx *motet.Context) { r.Members.Delete(ctx, "a\x00b") },
			"use 1 to 10000":       func(r *room, ctx *motet.Context) { r.Lines.Range(ctx, 0, 0, -1) },
			"not UTF-8":            func(r *room, ctx *motet.Context) { r.Lines.Append(ctx, line{"\xff"}) },
			"77":                   func(r *room, ctx *motet.Context) { r.Lines.Put(ctx, 77, line{}) },
			"an exported field":    func(_ *room, ctx *motet.Context) { motet.RowList[int]{}.Clear(ctx) },
		} {
			var failure *motet.Error
			err := c.run(func(r *room, ctx *motet.Context) error {
				r.Lines.Append(ctx, line{"dropped"})
				misuse(r, ctx)
				return nil
			})
			if !errors.As(err, &failure) || !matches("*"+text+"*", failure.Message) {
				c.Errorf("%s: %v", text, err)
			}
		}
		c.holds("[]", "[]", "[]")
	})
}

func TestRowsNeedADurableEntityOfTheirOwn(t *testing.T) {
	type nested struct {
		Inner struct{ Lines motet.RowList[int] }
	}
	type unfit struct{ Lines motet.RowList[chan int] }
	banking(t, "hosts", func(b *bank) {
		b.restart()
		b.fails(rooms.Host(b.system, nil, motet.NotDurable{}), motet.ErrInvalid, "Lines has rows")
		b.fails(motet.NewEntity[*nested]("nested").Host(b.system, nil), motet.ErrInvalid, "a field of the entity itself")
		b.fails(motet.NewEntity[*unfit]("unfit").Host(b.system, nil), motet.ErrInvalid, "the rows of Lines")
		if _, err := b.system.Spawn(rooms.Props(nil), ""); err == nil {
			b.Error("an actor that is not durable has rows")
		}
	})
}

func TestFollowersContinueAfterTheHostRestarts(t *testing.T) {
	inClub(t, "restart", func(c *club) {
		host, watcher := c.system, startMember(c, c.ctx)
		c.lobby = rooms.Get(watcher, "lobby")
		endless := context.Background()
		states := opened(motet.FollowState[room](endless, c.lobby))
		topic := func() string { states.Next(); return fmt.Sprintln(states.Value().Topic, states.Err()) }
		c.is("none <nil>\n")(topic())
		c.step(func(r *room, _ *motet.Context) { r.Topic = "lunch" })
		c.is("lunch <nil>\n")(topic())

		c.say("a", "b")
		lines := opened(motet.FollowRows[line](endless, c.lobby, "lines", 1))
		next := func(items *motet.Items[motet.FollowedRow[line]]) (int64, line) {
			row := take(items, 1)[0].(motet.FollowedRow[line])
			return row.ID, row.Value
		}
		c.is("2 {b}")(next(lines))
		cursor := lines.Value().Cursor
		c.must(host.Close(c.ctx))
		c.hostOn(startMember(c, c.ctx))
		c.kit.Advance(2 * motet.DefaultStreamTimeout)
		c.say("c", "d")
		c.is("3 {c}")(next(lines))
		c.is("4 {d}")(next(lines))
		c.is("3 {c}")(next(opened(motet.FollowRows[line](endless, c.lobby, "lines", cursor))))
	})
}

func TestFollowReportsAGapAndWhatIsNotOffered(t *testing.T) {
	inClub(t, "errors", func(c *club) {
		c.say("a", "b", "c")
		c.step(func(r *room, ctx *motet.Context) { r.Topic = "lunch"; r.Lines.Trim(ctx, 2) })
		first := func(name string, after int64) any {
			return take(opened(motet.FollowRows[line](c.ctx, c.lobby, name, after)), 1)[0]
		}
		c.is("3")(first("lines", 0).(motet.FollowedRow[line]).ID)
		c.fails(first("lines", 1).(error), motet.ErrNotFound, "")
		c.fails(first("people", 0).(error), motet.ErrUntrusted, "")
		type renamed struct{ Body *string }
		c.fails(take(opened(motet.FollowRows[renamed](c.ctx, c.lobby, "lines", 0)), 1)[0].(error), motet.ErrTypeMismatch, "looks like a rename")
		type retitled struct{ Title string }
		c.fails(take(opened(motet.FollowState[retitled](c.ctx, c.lobby)), 1)[0].(error), motet.ErrTypeMismatch, "looks like a rename")
		c.fails(take(opened(motet.FollowRows[int](c.ctx, c.lobby, "lines", 0)), 1)[0].(error), motet.ErrTypeMismatch, "")
	})
}
