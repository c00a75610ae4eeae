package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Mailers, Signups = motet.NewEntity[*Mailer]("mailers"), motet.NewEntity[*Signup]("signups")

type Mailer struct{}
type Mail struct{ To string }

func (*Mailer) Send(_ *motet.Context, mail Mail) (string, error) { return "sent to " + mail.To, nil }

type Signup struct {
	Status string `default:"new"`
}

func (s *Signup) Register(ctx *motet.Context, none motet.None) (motet.None, error) {
	s.Status = "mailing"
	self := Signups.Self(ctx)
	_, err := ctx.StartTask("welcome", motet.Task(Mailers, (*Mailer).Send, Mail{ctx.Key()}),
		motet.Done(motet.Call(self, (*Signup).Mailed, Receipt{})), motet.Failed(motet.Call(self, (*Signup).GaveUp, none)))
	return none, err
}

type Receipt struct{ Outcome string }

func (s *Signup) Mailed(_ *motet.Context, receipt Receipt) (motet.None, error) {
	s.Status = receipt.Outcome
	return motet.None{}, nil
}

func (s *Signup) GaveUp(_ *motet.Context, none motet.None) (motet.None, error) {
	s.Status = "failed"
	return none, nil
}

func (s *Signup) GetStatus(*motet.Context, motet.None) (string, error) { return s.Status, nil }

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	if err := Signups.Host(system, nil); err != nil {
		log.Fatal(err)
	}
	ada := Signups.Get(system, "ada")
	must(motet.Call(ada, (*Signup).Register, motet.None{}).Ask(ctx))
	status := motet.Call(ada, (*Signup).GetStatus, motet.None{})
	fmt.Println(must(status.Ask(ctx))) // No node serves the task yet.

	must(Mailers.Serve(system, nil, 10))
	for must(status.Ask(ctx)) == "mailing" {
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Println(must(status.Ask(ctx)))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
