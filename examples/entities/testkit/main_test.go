package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/motettest"
)

var Seats = motet.NewEntity[*Seat]("seats")

type Seat struct{ Held bool }

func (s *Seat) Hold(ctx *motet.EntityContext) error {
	s.Held = true
	release := motet.Do(Seats.Self(ctx), (*Seat).Release)
	return ctx.Remind("release", release, motet.After(5*time.Minute))
}

func (s *Seat) Release(*motet.EntityContext) error {
	s.Held = false
	return nil
}

func (s *Seat) IsHeld(*motet.EntityContext) (bool, error) { return s.Held, nil }

func TestAHoldEndsAfterACrash(t *testing.T) {
	config := motet.Config{Settings: map[string]string{"cluster.url": "sqlite:test.db", "log.level": "off"}}
	for seed := range uint64(10) {
		motettest.Run(t, seed, func(ctx context.Context, kit *motettest.Kit) {
			first, second := must(motet.Start(ctx, config)), must(motet.Start(ctx, config))
			check(Seats.Host(first, nil))
			seat := Seats.Get(second, "12a")
			check(motet.Do(seat, (*Seat).Hold).Ask(ctx))

			kit.Crash(1)
			check(Seats.Host(second, nil))
			isHeld := motet.Call(seat, (*Seat).IsHeld)
			kit.Advance(290 * time.Second)
			if !must(isHeld.Ask(ctx)) {
				t.Fatal("the seat was released too early")
			}
			kit.Advance(20 * time.Second)
			if must(isHeld.Ask(ctx)) {
				t.Fatal("the seat is still held")
			}
		})
	}
	fmt.Println("10 seeds passed")
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
