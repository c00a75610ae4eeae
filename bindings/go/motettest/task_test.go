package motettest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

var cooks = motet.NewEntity[*cook]("cooks")

// cook has exported fields that no state could have.
type cook struct {
	Log *[]string
	Kit *Kit
}

func (k *cook) note(ctx *motet.Context, what any) {
	*k.Log = append(*k.Log, fmt.Sprint(ctx.TaskID(), "#", ctx.Attempt(), " ", what))
}

func (k *cook) Cook(ctx *motet.Context, dish action) (string, error) {
	k.note(ctx, dish.Name)
	if dish.Name == "later" && len(*k.Log) == 1 {
		return "", fmt.Errorf("the oven is full: %w", motet.RetryAfter(30*time.Second))
	}
	return "cooked " + dish.Name, map[string]error{"bug": errors.New("planted"), "refuse": errNoFunds}[dish.Name]
}

// Recite waits for the end of its task at the word "wait".
func (k *cook) Recite(ctx *motet.Context, text action, send func(string) error) error {
	for _, word := range strings.Fields(text.Name) {
		if word == "wait" {
			k.Kit.Await(func() bool { return ctx.Err() != nil }, time.Hour)
			k.note(ctx, ctx.Err())
			return ctx.Err()
		}
		if err := send(word); err != nil {
			return err
		}
	}
	return nil
}

type (
	cooked struct{ Outcome any }
	burned struct{ Outcome motet.Failure }
)

func (r *room) Cooked(ctx *motet.Context, result cooked) (none, error) {
	r.club.outcomes = append(r.club.outcomes, fmt.Sprint(ctx.TaskID(), " done ", result.Outcome))
	return none{}, nil
}

func (r *room) Burned(ctx *motet.Context, reason burned) (none, error) {
	r.club.outcomes = append(r.club.outcomes, fmt.Sprint(ctx.TaskID(), " failed ", reason.Outcome.Err()))
	return none{}, nil
}

// serve returns the notes of the cooks.
func (c *club) serve(system *motet.System) *[]string {
	log := new([]string)
	c.must(errorOf(cooks.Serve(system, func() *cook { return &cook{log, c.kit} }, 2)))
	return log
}

// order starts the task "meal", and returns its id after some time.
func (c *club) order(task motet.TaskCall, options motet.TaskOptions) (id string) {
	c.Helper()
	c.outcomes = nil
	c.step(func(_ *room, ctx *motet.Context) {
		done, failed := motet.Call(rooms.Self(ctx), (*room).Cooked, cooked{}), motet.Call(rooms.Self(ctx), (*room).Burned, burned{})
		id, _ = ctx.StartTask("meal", task, motet.Done(done), motet.Failed(failed), options)
	})
	if c.kit.Advance(20 * time.Second); id == "" {
		c.Fatal("the task has no id")
	}
	return id
}

func (c *club) endedAs(pattern string) {
	c.Helper()
	if len(c.outcomes) != 1 || !matches(pattern, c.outcomes[0]) {
		c.Errorf("the outcomes are %q, not %q", c.outcomes, pattern)
	}
}

func dish(name string) motet.TaskCall { return motet.Task(cooks, (*cook).Cook, action{name}) }
func poem(text string) motet.TaskCall { return motet.StreamTask(cooks, (*cook).Recite, action{text}) }

func TestTaskWaitsForItsServerAndHasOneOutcome(t *testing.T) {
	inClub(t, "outcomes", func(c *club) {
		soup := c.order(dish("soup"), motet.TaskOptions{})
		c.is("[]")(c.outcomes)
		log := c.serve(startMember(c, c.ctx))
		c.kit.Advance(20 * time.Second)
		c.endedAs(soup + " done cooked soup")

		refused := c.order(dish("refuse"), motet.TaskOptions{})
		c.endedAs(refused + " failed REFUSAL: NoFunds")
		failed := c.order(dish("bug"), motet.TaskOptions{Attempts: 2})
		c.endedAs(failed + " failed FAILED: *planted*")
		c.is(failed)(c.order(dish("tea"), motet.TaskOptions{RetryOf: failed, Delay: 30 * time.Second}))
		c.is("[]")(c.outcomes)
		c.kit.Advance(20 * time.Second)
		c.endedAs(failed + " done cooked tea")
		c.is(fmt.Sprintf("[%s#1 soup %s#1 refuse %s#1 bug %[3]s#2 bug %[3]s#1 tea]", soup, refused, failed))(*log)

		c.endedAs(c.order(poem("one two"), motet.TaskOptions{}) + " done [one two]")
		c.endedAs(c.order(poem(""), motet.TaskOptions{}) + " done []")
		c.endedAs(c.order(poem("wait"), motet.TaskOptions{Timeout: 5 * time.Second}) + " failed TIMEOUT: *")
	})
}

func TestRetryAfterCostsNoAttempt(t *testing.T) {
	inClub(t, "later", func(c *club) {
		log := c.serve(c.system)
		id := c.order(dish("later"), motet.TaskOptions{Attempts: 1, Group: "acme"})
		c.is("1 []")(len(*log), c.outcomes)
		c.kit.Advance(20 * time.Second)
		c.endedAs(id + " done cooked later")
	})
}

type baker struct{ cook }

var bakers = motet.NewEntity[*baker]("bakers", motet.Was("cooks"))

func TestRenamedClassRunsTheTasksOfItsFormerNameAtItsRate(t *testing.T) {
	inClub(t, "renamed", func(c *club) {
		create := func() *baker { return &baker{cook{new([]string), c.kit}} }
		c.must(errorOf(bakers.Serve(c.system, create, 2, motet.TaskServerOptions{ClusterLimit: 2, Rate: 0.02})))
		c.endedAs(c.order(dish("bread"), motet.TaskOptions{}) + " done cooked bread")
		id := c.order(dish("cake"), motet.TaskOptions{})
		c.is("[]")(c.outcomes)
		c.kit.Advance(20 * time.Second)
		c.endedAs(id + " done cooked cake")
	})
}

func TestCancelEndsTheContextOfATaskAndKeepsItsProgress(t *testing.T) {
	inClub(t, "cancel", func(c *club) {
		log := c.serve(c.system)
		id := c.order(poem("one two wait"), motet.TaskOptions{})
		words := opened(motet.FollowProgress[string](c.ctx, c.lobby, "meal"))
		c.is("[{begin } {item one} {item two}]")(take(words, 3))
		c.step(func(_ *room, ctx *motet.Context) {
			ctx.CancelTask("meal")
			c.is("[one two] <nil>")(motet.Progress[string](ctx, "meal"))
		})
		c.is("[{end }]")(take(words, 1))
		c.kit.Advance(time.Minute)
		c.is(fmt.Sprintf("[%s#1 %v] []", id, context.Canceled))(*log, c.outcomes)
	})
}

func TestInvalidTaskDropsTheStep(t *testing.T) {
	inClub(t, "misuse", func(c *club) {
		for text, start := range map[string]func(ctx *motet.Context){
			"TaskCall is empty": func(ctx *motet.Context) { ctx.StartTask("meal", motet.TaskCall{}) },
			"zero byte":         func(ctx *motet.Context) { ctx.StartTask("a\x00", dish("soup")) },
			"group of a task":   func(ctx *motet.Context) { ctx.StartTask("meal", dish("soup"), motet.TaskOptions{Group: "a\ndelay=1h"}) },
			"use Entity.Self": func(ctx *motet.Context) {
				ctx.StartTask("meal", dish("soup"), motet.Done(motet.Call(rooms.Get(ctx.System(), "other"), (*room).Cooked, cooked{})))
			},
		} {
			c.fails(c.run(func(_ *room, ctx *motet.Context) error { start(ctx); return nil }), motet.ErrFailed, text)
		}
	})
}
