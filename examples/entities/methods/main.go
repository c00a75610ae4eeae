package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts")
var ErrNoFunds = motet.NewRefusal("NoFunds")

type Account struct{ Balance int64 }
type Sum struct{ Amount int64 }

func (a *Account) Deposit(ctx *motet.EntityContext, s Sum) (int64, error) {
	a.Balance += s.Amount
	return a.Balance, nil
}

func (a *Account) Withdraw(ctx *motet.EntityContext, s Sum) (int64, error) {
	if s.Amount > a.Balance {
		return 0, fmt.Errorf("%w: only %d left", ErrNoFunds, a.Balance)
	}
	a.Balance -= s.Amount
	return a.Balance, nil
}

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	if err := Accounts.Host(system, nil); err != nil {
		log.Fatal(err)
	}
	ada := Accounts.Get(system, "ada")
	fmt.Println("Ada has", must(motet.CallWith(ada, (*Account).Deposit, Sum{100}).Ask(ctx)))

	_, err := motet.CallWith(ada, (*Account).Withdraw, Sum{500}).Ask(ctx)
	if refusal, ok := errors.AsType[*motet.Refusal](err); ok {
		fmt.Println("refused:", refusal.Text)
	}
	for range 2 { // A retry with the same key counts once.
		fmt.Println("Ada has", must(motet.CallWith(ada, (*Account).Withdraw, Sum{30}).WithIdempotencyKey("rent").Ask(ctx)))
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
