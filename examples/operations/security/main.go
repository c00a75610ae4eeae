package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts", motet.ClassOptions{OpenToClients: []string{"GetBalance"}})

type Account struct {
	Balance int64 `default:"100"`
}
type Sum struct{ Amount int64 }

func (a *Account) Deposit(_ *motet.EntityContext, s Sum) error {
	a.Balance += s.Amount
	return nil
}

func (a *Account) GetBalance(*motet.EntityContext) (int64, error) { return a.Balance, nil }

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "error", "cluster.url": "sqlite:bank.db"}
	member := must(motet.Start(ctx, motet.Config{Settings: settings}))
	defer member.Close(ctx)
	if err := Accounts.Host(member, nil); err != nil {
		log.Fatal(err)
	}

	settings["cluster.client.enabled"] = "on"
	client := must(motet.Start(ctx, motet.Config{Settings: settings}))
	defer client.Close(ctx)
	ada := Accounts.Get(client, "ada")
	fmt.Println("Ada has", must(motet.Call(ada, (*Account).GetBalance).Ask(ctx)))
	err := motet.DoWith(ada, (*Account).Deposit, Sum{1000}).Ask(ctx)
	if failure, ok := errors.AsType[*motet.Error](err); ok {
		fmt.Println("deposit:", failure.Code)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
