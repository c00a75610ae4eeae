package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

type Payment struct {
	At     time.Time
	Amount string
	Items  []string
}

func main() {
	motet.Register[Payment]("shop.Payment")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error"}
	shop, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(shop.Close(ctx)) }()
	office, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(office.Close(ctx)) }()
	_, err = shop.Spawn(motet.Func(func(ctx *motet.Context, payment any) error { return ctx.Reply(payment) }), "echo")
	check(err)
	echo, err := office.Ref(shop.Address() + "/user/echo")
	check(err)

	sent := Payment{time.Now(), "3.60", []string{"bread", "milk"}}
	back, err := motet.Ask[Payment](ctx, echo, sent)
	check(err)
	fmt.Println(back.Amount, "for", len(back.Items), "items")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
