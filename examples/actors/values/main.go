package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Orders = motet.NewEntity[*Order]("orders")

type Payment struct {
	At     time.Time
	Amount string
	Items  []string
}

type Order struct{ Payment *Payment }
type Paying struct{ Payment Payment }

func (o *Order) Pay(_ *motet.Context, p Paying) (motet.None, error) {
	o.Payment = &p.Payment
	return motet.None{}, nil
}

func (o *Order) GetPayment(*motet.Context, motet.None) (*Payment, error) { return o.Payment, nil }

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	if err := Orders.Host(system, nil); err != nil {
		log.Fatal(err)
	}
	order := Orders.Get(system, "17")
	must(motet.Call(order, (*Order).Pay, Paying{Payment{time.Now(), "3.60", []string{"bread", "milk"}}}).Ask(ctx))
	payment := must(motet.Call(order, (*Order).GetPayment, motet.None{}).Ask(ctx))
	fmt.Println(payment.Amount, "for", len(payment.Items), "items")
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
