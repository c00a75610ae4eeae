package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/motettest"
)

type Order struct{ Drink string }
type Served struct{ Drink string }

func init() {
	motet.Register[Order]("bar.Order")
	motet.Register[Served]("bar.Served")
}

// Barkeeper is the actor under test: it serves after five minutes.
type Barkeeper struct{ guest *motet.Ref }

func (b *Barkeeper) Receive(ctx *motet.Context, message any) error {
	if order, ok := message.(Order); ok {
		b.guest = ctx.Sender()
		return ctx.Timer(1, 5*time.Minute, Served{order.Drink})
	}
	return b.guest.Tell(ctx, message)
}

func start(t *testing.T, ctx context.Context) *motet.System {
	system, err := motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "off"}})
	if err != nil {
		t.Fatal(err)
	}
	return system
}

func TestCoffeeTakesFiveMinutes(t *testing.T) {
	for seed := range uint64(10) {
		motettest.Run(t, seed, func(ctx context.Context, kit *motettest.Kit) {
			bar, street := start(t, ctx), start(t, ctx)
			spawned, err := bar.Spawn(motet.Props{New: func() motet.Actor { return &Barkeeper{} }}, "barkeeper")
			if err != nil {
				t.Fatal(err)
			}
			barkeeper, err := street.Ref(spawned.String())
			if err != nil {
				t.Fatal(err)
			}
			guest := motettest.NewProbe(t, street, "guest")
			guest.Tell(barkeeper, Order{"coffee"})
			guest.ExpectNone(299 * time.Second)
			guest.ExpectMessage(Served{"coffee"})
			guest.Watch(barkeeper)
			guest.ExpectNone(time.Minute)
			kit.Crash(1)
			guest.ExpectTerminated(barkeeper)
		})
	}
	fmt.Println("10 seeds passed")
}
