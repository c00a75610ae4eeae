// The scenarios of the contests with Motet's actors.
package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"motet.dev/motet"
)

type question struct {
	Data []byte `msgpack:"data"`
}

func init() {
	motet.Register[ball]("bench.Ball")
	motet.Register[credit]("bench.Credit")
	motet.Register[question]("bench.Question")
}

func echo(ctx *motet.Context, message any) error { return ctx.Reply(message) }

func receive(ctx *motet.Context, message any) error {
	if message.(ball).Number == 0 {
		return ctx.Reply(credit{})
	}
	return nil
}

type player struct {
	*round
	echo *motet.Ref
}

func (p *player) PreStart(ctx *motet.Context) error { return p.echo.Tell(ctx, ball{}) }

func (p *player) Receive(ctx *motet.Context, message any) error {
	if p.count(2) {
		return p.echo.Tell(ctx, ball{message.(ball).Number + 1})
	}
	p.finish()
	return ctx.Stop()
}

type sender struct {
	*round
	receiver *motet.Ref
	inFlight int
}

func (s *sender) PreStart(ctx *motet.Context) error {
	for i := 0; i < s.inFlight; i++ {
		s.sendBatch(ctx)
	}
	return nil
}

func (s *sender) Receive(ctx *motet.Context, _ any) error {
	if s.count(batch) {
		s.sendBatch(ctx)
	} else if s.inFlight--; s.inFlight == 0 {
		s.finish()
		return ctx.Stop()
	}
	return nil
}

func (s *sender) sendBatch(ctx *motet.Context) {
	for left := int64(batch - 1); left >= 0; left-- {
		check(s.receiver.Tell(ctx, ball{left}))
	}
}

func askMicroseconds(target *motet.Ref) scenario {
	return func(duration time.Duration) float64 {
		message := question{make([]byte, 100)}
		var times []float64
		for began := time.Now(); len(times) == 0 || time.Since(began) < duration; {
			asked := time.Now()
			must(motet.Ask[question](context.Background(), target, message))
			times = append(times, time.Since(asked).Seconds())
		}
		slices.Sort(times)
		return times[len(times)/2] * 1e6
	}
}

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "warning", "cluster.enabled": "off"}
	if len(os.Args) == 1 {
		settings["remote.enabled"] = "off"
	}
	system := must(motet.Start(ctx, motet.Config{Settings: settings}))
	echoRef := must(system.Spawn(motet.Func(echo), "echo"))
	receiver := must(system.Spawn(motet.Func(receive), ""))
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		fmt.Println(system.Address())
	} else if len(os.Args) > 1 {
		echoRef = must(system.Ref(os.Args[1] + "/user/echo"))
	}
	spawn := func(actor motet.Actor) {
		must(system.Spawn(motet.Props{New: func() motet.Actor { return actor }}, ""))
	}
	send := func(r *round) { spawn(&sender{r, receiver, batchesInFlight}) }
	var handled sync.WaitGroup
	idle := motet.Func(func(*motet.Context, any) error { handled.Done(); return nil })
	answer(map[string]scenario{
		"pingpong":  together(1, func(r *round) { spawn(&player{r, echoRef}) }),
		"tell":      together(1, send),
		"tell.4to1": together(4, send),
		"memory":    idleBytes(&handled, func() { check(must(system.Spawn(idle, "")).Tell(ctx, ball{})) }),
		"ask":       askMicroseconds(echoRef),
	})
	check(system.Close(ctx))
}
