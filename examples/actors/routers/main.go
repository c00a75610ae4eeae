package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

type Order struct {
	Customer string
	Count    int64
}

type Total struct{ Count int64 }

type Till struct{ sold map[string]int64 }

func (t *Till) Receive(ctx *motet.Context, message any) error {
	order := message.(Order)
	t.sold[order.Customer] += order.Count
	return ctx.Reply(Total{t.sold[order.Customer]})
}

func main() {
	motet.Register[Order]("shop.Order")
	motet.Register[Total]("shop.Total")
	ctx := context.Background()
	settings := map[string]string{"log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	till := motet.Props{New: func() motet.Actor { return &Till{map[string]int64{}} }}
	logic := routing.ConsistentHashing{HashKey: "customer"}
	tills, err := system.Spawn(motet.Pool(till, logic, routing.Instances(3)), "tills")
	check(err)
	for _, order := range []Order{{"Ada", 1}, {"Bob", 2}, {"Ada", 3}} {
		total, err := motet.Ask[Total](ctx, tills, order)
		check(err)
		fmt.Println(order.Customer, total.Count)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
