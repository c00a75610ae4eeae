package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

type Order struct{ What string }

type Receipt struct{ Text string }

func sell(ctx *motet.Context, order any) error {
	return ctx.Reply(Receipt{order.(Order).What + ", sold"})
}

func main() {
	motet.Register[Order]("shop.Order")
	motet.Register[Receipt]("shop.Receipt")
	ctx := context.Background()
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
	receipt, err := motet.Ask[Receipt](ctx, till, Order{"bread"})
	check(err)
	fmt.Println(receipt.Text)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
