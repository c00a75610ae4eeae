package motettest

// The scenarios of tests/vectors/methods.tsv, which describes the classes and the commands.

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
)

var (
	subjects = motet.NewEntity[*player]("subjects")
	ledgers  = motet.NewEntity[*ledger]("ledgers")
	chefs    = motet.NewEntity[*chef]("chefs")
)

type (
	course         struct{ Name string }
	outcome[T any] struct{ Outcome T }
	sentence       struct{ Words, Padding string }
	chef           struct{}
	ledger         struct{ Lines motet.RowList[int] }
	player         struct {
		Total int
		log   *[]string
	}
)

func (*chef) Cook(*motet.Context, none) (course, error) { return course{"soup"}, nil }

func (*chef) Recite(_ *motet.Context, _ none, send func(course) error) error {
	_ = send(course{"soup"})
	return send(course{"tea"})
}

func (l *ledger) Append(ctx *motet.Context, _ none) (none, error) {
	return none{}, errorOf(l.Lines.Append(ctx, 1))
}

func (s *player) note(parts ...any) (none, error) {
	*s.log = append(*s.log, fmt.Sprint(parts...))
	return none{}, nil
}

func (s *player) PreStart(*motet.Context) error     { return errorOf(s.note("start")) }
func (s *player) Receive(*motet.Context, any) error { return errorOf(s.note("receive")) }

func (s *player) Run(ctx *motet.Context, given sentence) (none, error) {
	for _, word := range strings.Fields(given.Words) {
		if err := s.act(ctx, word); err != nil {
			return none{}, err
		}
	}
	return none{}, nil
}

func (s *player) act(ctx *motet.Context, word string) error {
	self := subjects.Self(ctx)
	plus, got := motet.Call(self, (*player).Plus, sum{5}), motet.Call(self, (*player).Got, outcome[int]{})
	listed := motet.Done(motet.Call(self, (*player).Listed, outcome[[]course]{}))
	lost := motet.Failed(motet.Call(self, (*player).Lost, outcome[motet.Failure]{}))
	switch word {
	case "add":
		s.Total++
		return nil
	case "total":
		return errorOf(s.note("total ", s.Total))
	case "delete":
		return ctx.DeleteState()
	case "refuse":
		return errNoFunds
	case "post-plus":
		return ctx.PostCall(plus, motet.Done(got), lost)
	case "post-run", "post-refusal":
		run := motet.Call(self, (*player).Run, sentence{Words: map[string]string{"post-refusal": "refuse"}[word]})
		return ctx.PostCall(run, motet.Done(motet.Call(self, (*player).Ended, outcome[none]{})), lost)
	case "post-unfit":
		return ctx.PostCall(plus, listed)
	case "post-unfit-failed":
		return ctx.PostCall(plus, motet.Failed(got))
	case "post-callback":
		return ctx.PostCall(got)
	case "cook":
		served := motet.Done(motet.Call(self, (*player).Served, outcome[course]{}))
		return errorOf(ctx.StartTask("meal", motet.Task(chefs, (*chef).Cook, none{}), served))
	case "recite":
		return errorOf(ctx.StartTask("meal", motet.StreamTask(chefs, (*chef).Recite, none{}), listed))
	}
	return errors.New(word)
}

func (s *player) Plus(_ *motet.Context, given sum) (int, error) {
	s.Total += given.Amount
	return s.Total, nil
}

func (s *player) Count(*motet.Context, none, func(int) error) error { return errorOf(s.note("count")) }
func (s *player) Ended(*motet.Context, outcome[none]) (none, error) { return s.note("ended") }

func (s *player) Got(_ *motet.Context, o outcome[int]) (none, error) {
	return s.note("got ", o.Outcome)
}

func (s *player) Served(_ *motet.Context, o outcome[course]) (none, error) {
	return s.note("served ", o.Outcome.Name)
}

func (s *player) Listed(_ *motet.Context, o outcome[[]course]) (none, error) {
	var names []string
	for _, each := range o.Outcome {
		names = append(names, each.Name)
	}
	return s.note("listed ", strings.Join(names, ","))
}

func (s *player) Lost(_ *motet.Context, o outcome[motet.Failure]) (none, error) {
	return s.note("lost ", nameOfResult(o.Outcome.Err()))
}

func nameOfResult(err error) string {
	var ours *motet.Error
	if errors.Is(err, errNoFunds) {
		return "NoFunds"
	} else if errors.As(err, &ours) {
		return ours.Code.String()
	}
	return "ok"
}

type methodScenario struct {
	*bank
	option  motet.HostOption
	padding string
	log     []string
}

func (s *methodScenario) start() {
	s.restart()
	s.must(subjects.Host(s.system, func() *player { return &player{log: &s.log} }, motet.EntityOptions{Partitions: 1}, s.option))
	s.must(ledgers.Host(s.system, nil, motet.EntityOptions{Partitions: 1}))
	s.kit.Advance(time.Minute)
}

// send returns the result of a command, or "".
func (s *methodScenario) send(command, words string) string {
	ada := subjects.Get(s.system, "ada")
	run, message := motet.Call(ada, (*player).Run, sentence{words, s.padding}), motet.Message{Type: words, Value: map[string]int{"outcome": 1}}
	switch command {
	case "call":
		return nameOfResult(errorOf(run.Ask(s.ctx)))
	case "keyed":
		return nameOfResult(errorOf(run.PostForReply(s.ctx, "k")))
	case "post":
		return nameOfResult(run.Post(s.ctx, ""))
	case "ask":
		return nameOfResult(errorOf(motet.Ask[any](s.ctx, ada.Ref(), message)))
	case "store":
		return nameOfResult(ada.Ref().Post(s.ctx, message, ""))
	case "append":
		return nameOfResult(errorOf(motet.Call(ledgers.Get(s.system, "ada"), (*ledger).Append, none{}).Ask(s.ctx)))
	case "listed":
		page, err := s.system.StoredKeys(s.ctx, words, motet.ListKeys{})
		s.must(err)
		return []string{"no", "yes"}[len(page.Keys)]
	case "tell":
		s.must(run.Tell(s.ctx))
	case "serve":
		s.must(errorOf(chefs.Serve(s.system, nil, 1)))
	default:
		s.start()
	}
	return ""
}

func (s *methodScenario) run(lines []string) {
	s.start()
	for _, line := range lines {
		columns := strings.Split(line+"\t\t", "\t")
		s.log = nil
		result := s.send(columns[0], columns[1])
		if s.kit.Advance(5 * time.Second); result != "" {
			s.log = append(s.log, "= "+result)
		}
		if log := strings.Join(s.log, " | "); log != columns[2] {
			s.Fatalf("%s: the log is %q", line, log)
		}
	}
}

func TestSharedScenariosOfMethods(t *testing.T) {
	file, err := os.ReadFile("../../../tests/vectors/methods.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range strings.Split(strings.TrimSpace(string(file)), "\n\n")[1:] {
		lines := strings.Split(scenario, "\n")
		ways := []methodScenario{{option: motet.DurableOptions{}}}
		if !strings.HasPrefix(lines[0], "durable:") {
			ways = append(ways, methodScenario{option: motet.NotDurable{}}, methodScenario{option: motet.NotDurable{}, padding: strings.Repeat("x", 100_000)})
		}
		for i := range ways {
			banking(t, lines[0], func(b *bank) {
				ways[i].bank = b
				ways[i].run(lines[1:])
			})
		}
	}
}
