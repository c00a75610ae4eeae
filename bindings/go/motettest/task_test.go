package motettest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

var poets = motet.NewTasks[*poet]("poets")

// poet has exported fields that no state could have.
type poet struct {
	Log *[]string
	Kit *Kit
}

func (p *poet) PreStart(*motet.Context) error { return p.note("start") }

func (p *poet) note(what any) error {
	*p.Log = append(*p.Log, fmt.Sprint(what))
	return nil
}

func (p *poet) Rest(*motet.Attempt) error                        { return p.note("rest") }
func (p *poet) Read(_ *motet.Attempt, text action) error         { return p.note(text.Name) }
func (p *poet) Name(*motet.Attempt) (string, error)              { return "Ovid", nil }
func (p *poet) Sign(_ *motet.Attempt, to action) (string, error) { return "for " + to.Name, nil }
func (p *poet) Hum(_ *motet.Attempt, send func(int) error) error { return send(7) }

// Recite waits for the end of its task at the word "wait".
func (p *poet) Recite(attempt *motet.Attempt, text action, send func(string) error) error {
	for word := range strings.FieldsSeq(text.Name) {
		if word == "wait" {
			p.Kit.Await(func() bool { return attempt.Err() != nil }, time.Hour)
			_ = p.note(attempt.TaskID() + " " + attempt.Err().Error())
			return attempt.Err()
		}
		if err := send(word); err != nil {
			return err
		}
	}
	return nil
}

type (
	misnamed      struct{ Result string }
	misnamedError struct{ Why motet.Failure }
)

func (r *room) Done(_ *motet.EntityContext, result outcome[any]) error {
	r.club.outcomes = append(r.club.outcomes, fmt.Sprint(result.Outcome))
	return nil
}

func (r *room) Misnamed(*motet.EntityContext, misnamed) error           { return nil }
func (r *room) MisnamedError(*motet.EntityContext, misnamedError) error { return nil }

// serve returns the notes of the poets.
func (c *club) serve() *[]string {
	log := new([]string)
	c.must(errorOf(poets.Serve(c.system, func() *poet { return &poet{log, c.kit} }, 1)))
	return log
}

// order starts the task "poem", and returns its id after some time.
func (c *club) order(task motet.TaskCall, options ...motet.TaskOptions) (id string) {
	c.Helper()
	c.step(func(_ *room, ctx *motet.EntityContext) {
		id, _ = ctx.StartTask("poem", task, append(options, motet.TaskOptions{Done: motet.DoWith(rooms.Self(ctx), (*room).Done, outcome[any]{})})...)
	})
	c.kit.Advance(20 * time.Second)
	return id
}

func poem(text string) motet.TaskCall {
	return motet.StreamTaskWith(poets, (*poet).Recite, action{text})
}

func TestEachFormOfMethodCanBeATask(t *testing.T) {
	inClub(t, "forms", func(c *club) {
		log := c.serve()
		for _, task := range []motet.TaskCall{
			motet.DoTask(poets, (*poet).Rest), motet.DoTaskWith(poets, (*poet).Read, action{"odes"}),
			motet.Task(poets, (*poet).Name), motet.TaskWith(poets, (*poet).Sign, action{"Ada"}),
			motet.StreamTask(poets, (*poet).Hum), poem("one two"), poem(""),
		} {
			c.order(task)
		}
		c.is("[start rest odes] [Ovid for Ada [7] [one two] []]")(*log, c.outcomes[2:])
	})
}

func TestOptionsOfATaskAddUp(t *testing.T) {
	inClub(t, "options", func(c *club) {
		first := c.order(poem("one"))
		c.serve()
		c.kit.Advance(20 * time.Second)
		c.is(first)(c.order(poem("two"), motet.TaskOptions{RetryOf: first, Delay: 30 * time.Second}, motet.TaskOptions{Group: "acme"}))
		c.is("[[one]]")(c.outcomes)
		c.kit.Advance(20 * time.Second)
		c.is("[[one] [two]]")(c.outcomes)
	})
}

func TestTasksBeginAtTheRateOfTheirServer(t *testing.T) {
	inClub(t, "rate", func(c *club) {
		create := func() *poet { return &poet{new([]string), c.kit} }
		c.must(errorOf(poets.Serve(c.system, create, 2, motet.ServeOptions{Rate: 0.02}, motet.ServeOptions{ClusterLimit: 2})))
		c.order(poem("one"))
		c.order(poem("two"))
		c.is("[[one]]")(c.outcomes)
		c.kit.Advance(20 * time.Second)
		c.is("[[one] [two]]")(c.outcomes)
	})
}

func TestCancelEndsTheAttemptAndKeepsItsProgress(t *testing.T) {
	inClub(t, "cancel", func(c *club) {
		log := c.serve()
		id := c.order(poem("one two wait"))
		words := opened(motet.FollowProgress[string](c.ctx, c.lobby, "poem"))
		c.is("[{begin } {item one} {item two}]")(take(words, 3))
		c.step(func(_ *room, ctx *motet.EntityContext) {
			ctx.CancelTask("poem")
			c.is("[one two] <nil>")(motet.Progress[string](ctx, "poem"))
		})
		c.is("[{end }]")(take(words, 1))
		c.kit.Advance(time.Minute)
		c.is(fmt.Sprintf("[start %s %v] []", id, context.Canceled))(*log, c.outcomes)
	})
}

func TestInvalidTaskDropsTheStep(t *testing.T) {
	inClub(t, "misuse", func(c *club) {
		name := motet.Task(poets, (*poet).Name)
		for text, options := range map[string]motet.TaskOptions{
			"zero byte":       {RetryOf: "a\x00"},
			"group of a task": {Group: "a\ndelay=1h"},
			"use Entity.Self": {Done: motet.Do(rooms.Get(c.system, "other"), (*room).Run)},
		} {
			c.fails(c.run(func(_ *room, ctx *motet.EntityContext) error { ctx.StartTask("poem", name, options); return nil }), motet.ErrFailed, text)
		}
		c.fails(c.run(func(_ *room, ctx *motet.EntityContext) error { ctx.StartTask("poem", motet.TaskCall{}); return nil }), motet.ErrFailed, "is empty")
	})
}

func TestFieldThatSeemsMeantForTheOutcomeIsReported(t *testing.T) {
	inKit(t, "names", func(f *fixture) {
		warnings := make(chan string, 100)
		system, err := motet.Start(f.ctx, motet.Config{Settings: scenarioSettings, Log: func(line motet.LogLine) {
			if strings.Contains(line.Text, "stays empty") {
				warnings <- line.Text
			}
		}})
		f.must(err)
		c := &club{fixture: f, lobby: rooms.Get(system, "lobby")}
		c.must(rooms.Host(system, func() *room { return &room{club: c} }))
		fresh := motet.NewEntity[*room]("rooms") // A declaration warns only once.
		start := func(options func(self motet.EntityRef[*room]) motet.TaskOptions) error {
			return c.run(func(_ *room, ctx *motet.EntityContext) error {
				return errorOf(ctx.StartTask("poem", motet.Task(poets, (*poet).Name), options(fresh.Self(ctx))))
			})
		}
		c.fails(start(func(self motet.EntityRef[*room]) motet.TaskOptions {
			return motet.TaskOptions{Failed: motet.DoWith(self, (*room).MisnamedError, misnamedError{})}
		}), motet.ErrFailed, "the field Why")
		c.must(start(func(self motet.EntityRef[*room]) motet.TaskOptions { // An empty text can be meant.
			return motet.TaskOptions{Done: motet.DoWith(self, (*room).Misnamed, misnamed{})}
		}))
		for text := ""; text != "the field Result of room.Misnamed stays empty: to get the outcome in Done, name it Outcome"; {
			select {
			case text = <-warnings:
			case <-time.After(Patience):
				c.Fatal("the log has no warning")
			}
		}
	})
}

func TestClassOfTasksTakesNoCallsOrPosts(t *testing.T) {
	inClub(t, "refused", func(c *club) {
		server, err := poets.Serve(c.system, func() *poet { return &poet{new([]string), c.kit} }, 1)
		c.must(err)
		c.fails(errorOf(c.system.Entity("poets", "a")), motet.ErrInvalid, "a method starts a task with StartTask")
		c.fails(errorOf(motet.Ask[any](c.ctx, server, motet.Message{Type: "poets.rest"})), motet.ErrUntrusted, "")
		disguised := motet.Do(rooms.At(server), (*room).Run)
		c.fails(disguised.Post(c.ctx), motet.ErrUntrusted, "poets")
		c.fails(c.run(func(_ *room, ctx *motet.EntityContext) error { return ctx.Post(disguised) }), motet.ErrFailed, "poets")
	})
}
