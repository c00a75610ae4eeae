package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Wallets, Orders = motet.NewEntity[*Wallet]("wallets"), motet.NewEntity[*Order]("orders")
var ErrNoFunds = motet.NewRefusal("NoFunds")
var none motet.None

type Wallet struct {
	Balance int64 `default:"100"`
}
type Sum struct{ Amount int64 }

func (w *Wallet) Withdraw(ctx *motet.Context, s Sum) (motet.None, error) {
	if s.Amount > w.Balance {
		return none, fmt.Errorf("%w: only %d left", ErrNoFunds, w.Balance)
	}
	w.Balance -= s.Amount
	return none, nil
}

type Order struct {
	Status string `default:"new"`
}
type Purchase struct {
	Customer string
	Price    int64
}

func (o *Order) Place(ctx *motet.Context, p Purchase) (motet.None, error) {
	o.Status = "paying"
	wallet, self := Wallets.Get(ctx.System(), p.Customer), Orders.Self(ctx)
	return none, ctx.PostCall(motet.Call(wallet, (*Wallet).Withdraw, Sum{p.Price}),
		motet.Done(motet.Call(self, (*Order).Paid, none)), motet.Failed(motet.Call(self, (*Order).Cancel, none)))
}

func (o *Order) Paid(*motet.Context, motet.None) (motet.None, error) {
	o.Status = "paid"
	return none, nil
}

func (o *Order) Cancel(*motet.Context, motet.None) (motet.None, error) {
	o.Status = "canceled"
	return none, nil
}

func (o *Order) GetStatus(*motet.Context, motet.None) (string, error) { return o.Status, nil }

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	check(Wallets.Host(system, nil))
	check(Orders.Host(system, nil))
	for _, key := range []string{"first", "second"} {
		order := Orders.Get(system, key)
		must(motet.Call(order, (*Order).Place, Purchase{"ada", 70}).Ask(ctx))
		status := motet.Call(order, (*Order).GetStatus, none)
		for must(status.Ask(ctx)) == "paying" {
			time.Sleep(10 * time.Millisecond)
		}
		fmt.Printf("The %s order is %s\n", key, must(status.Ask(ctx)))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
