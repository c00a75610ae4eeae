package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts")
var ErrNoFunds = motet.NewRefusal("NoFunds")

type Account struct{ Balance int64 }
type Sum struct{ Amount int64 }
type Order struct {
	To     string
	Amount int64
}

func (a *Account) Deposit(ctx *motet.Context, s Sum) (int64, error) {
	a.Balance += s.Amount
	return a.Balance, nil
}

func (a *Account) Withdraw(ctx *motet.Context, s Sum) (int64, error) {
	if s.Amount > a.Balance {
		return 0, fmt.Errorf("%w: only %d left", ErrNoFunds, a.Balance)
	}
	a.Balance -= s.Amount
	return a.Balance, nil
}

func (a *Account) GetBalance(*motet.Context, motet.None) (int64, error) { return a.Balance, nil }

func (a *Account) Transfer(ctx *motet.Context, o Order) (motet.None, error) {
	if _, err := a.Withdraw(ctx, Sum{o.Amount}); err != nil {
		return motet.None{}, err
	}
	credit := motet.Call(Accounts.Get(ctx.System(), o.To), (*Account).Deposit, Sum{o.Amount})
	refund := motet.Call(Accounts.Self(ctx), (*Account).Deposit, Sum{o.Amount})
	return motet.None{}, ctx.PostCall(credit, motet.Failed(refund))
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	if err := Accounts.Host(system, nil); err != nil {
		log.Fatal(err)
	}
	ada, bob := Accounts.Get(system, "ada"), Accounts.Get(system, "bob")
	fmt.Println("Ada has", must(motet.Call(ada, (*Account).Deposit, Sum{100}).Ask(ctx)))

	var refusal *motet.Refusal
	if _, err := motet.Call(ada, (*Account).Withdraw, Sum{500}).Ask(ctx); errors.As(err, &refusal) {
		fmt.Println("refused:", refusal.Text)
	}

	must(motet.Call(ada, (*Account).Transfer, Order{"bob", 30}).Ask(ctx))
	balanceOf := func(account motet.EntityRef[*Account]) int64 {
		return must(motet.Call(account, (*Account).GetBalance, motet.None{}).Ask(ctx))
	}
	for balanceOf(bob) == 0 {
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Printf("Ada has %d, and Bob has %d\n", balanceOf(ada), balanceOf(bob))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
