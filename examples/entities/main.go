package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

type Payment struct{ Amount int64 }

type Balance struct{ Amount int64 }

type Account struct{ balance int64 }

func (a *Account) Receive(ctx *motet.Context, payment any) error {
	a.balance += payment.(Payment).Amount
	return ctx.Reply(Balance{a.balance})
}

func main() {
	motet.Register[Payment]("bank.Payment")
	motet.Register[Balance]("bank.Balance")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error"}
	first, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(first.Close(ctx)) }()
	_, err = first.Host("accounts", motet.Props{New: func() motet.Actor { return &Account{} }}, motet.EntityOptions{})
	check(err)
	settings["cluster.seed-nodes"] = first.Address()
	second, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(second.Close(ctx)) }()

	pay := func(system *motet.System, customer string, amount int64) int64 {
		account, err := system.Entity("accounts", customer)
		check(err)
		balance, err := motet.Ask[Balance](ctx, account, Payment{amount})
		check(err)
		return balance.Amount
	}
	fmt.Println("Ada", pay(first, "Ada", 10), pay(second, "Ada", 10))
	fmt.Println("Bob", pay(first, "Bob", 25), pay(second, "Bob", 25))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
