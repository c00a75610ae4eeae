package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

type Order struct{ What string }

type Receipt struct{ Text string }

func sell(ctx *motet.Context, order any) error {
	customer, err := ctx.System().Baggage(ctx, "customer")
	if err != nil {
		return err
	}
	return ctx.Reply(Receipt{order.(Order).What + " for " + customer})
}

func main() {
	motet.Register[Order]("shop.Order")
	motet.Register[Receipt]("shop.Receipt")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error"}
	shop, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(shop.Close(ctx)) }()
	office, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(office.Close(ctx)) }()
	_, err = shop.Spawn(motet.Func(sell), "till")
	check(err)
	till, err := office.Ref(shop.Address() + "/user/till")
	check(err)

	traced, span, err := office.StartSpan(ctx, "buy")
	check(err)
	traced, err = span.SetBaggage(traced, "customer", "Ada")
	check(err)
	receipt, err := motet.Ask[Receipt](traced, till, Order{"bread"})
	span.End(err)
	check(err)
	fmt.Println(receipt.Text)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
