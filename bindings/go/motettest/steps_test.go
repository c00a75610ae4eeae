package motettest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

type (
	stepActions struct{ Words, Padding string }
	stepNote    struct{ Text, Padding string }
)

func init() {
	motet.Register[stepActions]("steps.Actions")
	motet.Register[stepNote]("steps.Note")
}

var schedules = map[string]motet.Schedule{
	"remind": motet.After(30 * time.Second), "remind-past": motet.At(time.Unix(1e6, 0)), "remind-future": motet.At(time.Unix(7e9, 0)),
	"remind-every": motet.Every(40 * time.Second), "remind-cron": motet.Cron("* * * * *", "Europe/Berlin"), "remind-start": motet.OnStart(),
}

// stepScenario runs one scenario of tests/vectors/durable-steps.tsv, which describes the commands and actions.
type stepScenario struct {
	*fixture
	padding  string
	log      []string
	recorder *motet.Ref
	kept     *motet.Context
}

func (s *stepScenario) startNode() {
	s.start(motet.Durable(motet.Props{New: func() motet.Actor {
		s.log = append(s.log, "start")
		return motet.ActorFunc(func(ctx *motet.Context, message any) error { return s.handle(ctx, message.(stepActions).Words) })
	}}, motet.DurableOptions{}))
	s.recorder = spawn(s, s.system, "recorder", func(ctx *motet.Context, message any) error {
		note, ok := message.(stepNote)
		if !ok {
			note.Text = "forward"
		}
		if s.log = append(s.log, note.Text); note.Text == "ask" || note.Text == "stream" {
			return ctx.Reply(note)
		} else if note.Text == "stop" {
			return ctx.Stop()
		}
		return nil
	})
	s.must(motet.SubscribeTo[stepNote](s.recorder))
}

func (s *stepScenario) handle(ctx *motet.Context, words string) error {
	for _, word := range strings.Fields(words) {
		switch {
		case word == "fail" || word == "retry" && ctx.Attempt() < 3:
			return errors.New("broken")
		case word == "unhandled":
			return motet.ErrUnhandled
		case strings.HasPrefix(word, "late:"):
			_ = s.handle(s.kept, word[len("late:"):])
		default:
			if err := s.act(ctx, word); err != nil {
				s.log = append(s.log, word+": "+err.Error())
			}
		}
	}
	return nil
}

func (s *stepScenario) act(ctx *motet.Context, word string) (err error) {
	note, add := stepNote{word, s.padding}, stepActions{"add", s.padding}
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	switch word {
	case "add", "total":
		var state total
		if state, err = motet.State[total](ctx); err == nil && word == "add" {
			err = ctx.Save(total{Amount: state.Amount + 1})
		} else if err == nil {
			s.log = append(s.log, fmt.Sprint("total ", state.Amount))
		}
	case "save-note":
		err = ctx.Save(note)
	case "delete":
		err = ctx.DeleteState()
	case "post":
		err = ctx.Post(s.ref, add)
	case "cancel":
		err = ctx.CancelReminder("reminder")
	case "tell":
		err = s.recorder.Tell(ctx, note)
	case "publish":
		_, err = s.system.Events().Publish(ctx, note)
	case "forward":
		err = ctx.Forward(s.recorder)
	case "reply":
		err = ctx.Reply(note)
	case "ask":
		_, err = motet.Ask[any](limited, s.recorder, note)
	case "stream":
		items, _ := motet.Stream[stepNote](limited, s.recorder, note, motet.StreamOptions{})
		for items.Next() {
		}
		err = items.Err()
	case "stop":
		err = s.recorder.GracefulStop(limited, note)
	case "bad-post":
		err = ctx.Post(s.recorder, add)
	case "bad-save":
		err = ctx.Save(struct{}{})
	case "bad-reply":
		err = ctx.Reply(struct{}{})
	case "attempt":
		s.log = append(s.log, fmt.Sprint("attempt ", ctx.Attempt(), " of message [", ctx.MessageID(), "]"))
	case "keep":
		s.kept = ctx
	case "retry":
	default:
		err = ctx.Remind("reminder", add, schedules[word])
	}
	return err
}

// run returns the log of a command.
func (s *stepScenario) run(command, words string) string {
	s.log = nil
	var outcome []string
	actions := stepActions{words, s.padding}
	switch command {
	case "ask":
		if reply, err := motet.Ask[stepNote](s.ctx, s.ref, actions); err != nil {
			outcome = []string{"= " + err.Error()}
		} else {
			outcome = []string{"= " + reply.Text}
		}
	case "tell":
		s.must(s.ref.TellAs(s.ctx, s.recorder, actions))
	case "post":
		s.must(s.ref.Post(s.ctx, actions, ""))
	case "late":
		_ = s.handle(s.kept, words)
	case "away", "back":
		s.kit.StoreAway(command == "away")
	case "crash":
		s.startNode()
	case "wait":
		s.kit.Advance(time.Minute)
	}
	s.kit.Advance(5 * time.Second)
	return strings.Join(append(s.log, outcome...), " | ")
}

// matches compares a text with a pattern, in which * stands for any text without a |.
func matches(pattern, text string) bool {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, "[^|]*") + "$").MatchString(text)
}

func TestSharedScenariosOfSteps(t *testing.T) {
	file, err := os.ReadFile("../../../tests/vectors/durable-steps.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range strings.Split(strings.TrimSpace(string(file)), "\n\n")[1:] {
		lines := strings.Split(scenario, "\n")
		for _, size := range []int{0, 100_000} {
			durably(t, fmt.Sprint(lines[0], " with ", size), 1, func(f *fixture) {
				s := &stepScenario{fixture: f, padding: strings.Repeat("x", size)}
				s.run("crash", "")
				for _, line := range lines[1:] {
					columns := strings.Split(line+"\t\t", "\t")
					if log := s.run(columns[0], columns[1]); !matches(columns[2], log) {
						f.Errorf("%s: the log is %q", line, log)
					}
				}
			})
		}
	}
}
