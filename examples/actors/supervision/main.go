package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"motet.dev/motet"
)

type Order struct{ Count int64 }

type Total struct{ Count int64 }

type Till struct{ sold int64 }

func (t *Till) Receive(ctx *motet.Context, message any) error {
	order := message.(Order)
	if order.Count < 1 {
		return errors.New("nothing was ordered")
	}
	t.sold += order.Count
	return ctx.Reply(Total{t.sold})
}

func main() {
	motet.Register[Order]("shop.Order")
	motet.Register[Total]("shop.Total")
	ctx := context.Background()
	settings := map[string]string{"log.level": "off"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	props := motet.Props{New: func() motet.Actor { return &Till{} }}
	till, err := system.Spawn(props.Supervised(motet.SupervisionOptions{MaxRetries: new(3)}), "till")
	check(err)
	for _, count := range []int64{2, 3, 0, 1} {
		total, err := motet.Ask[Total](ctx, till, Order{count})
		if failure, ok := errors.AsType[*motet.Error](err); ok {
			fmt.Println(failure.Code)
			continue
		}
		check(err)
		fmt.Println(total.Count, "sold")
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
