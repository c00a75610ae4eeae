package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts")

type Account struct {
	Balance int64 `default:"100"`
}
type Sum struct{ Amount int64 }

func (a *Account) Deposit(_ *motet.Context, s Sum) (motet.None, error) {
	a.Balance += s.Amount
	return motet.None{}, nil
}

func (a *Account) GetBalance(*motet.Context, motet.None) (int64, error) { return a.Balance, nil }

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "error", "cluster.url": "sqlite:bank.db"}
	member := must(motet.Start(ctx, motet.Config{Settings: settings}))
	defer member.Close(ctx)
	if err := Accounts.Host(member, nil, motet.EntityOptions{OpenToClients: []string{"GetBalance"}}); err != nil {
		log.Fatal(err)
	}

	settings["cluster.client.enabled"] = "on"
	client := must(motet.Start(ctx, motet.Config{Settings: settings}))
	defer client.Close(ctx)
	ada := Accounts.Get(client, "ada")
	fmt.Println("Ada has", must(motet.Call(ada, (*Account).GetBalance, motet.None{}).Ask(ctx)))
	var failure *motet.Error
	if _, err := motet.Call(ada, (*Account).Deposit, Sum{1000}).Ask(ctx); errors.As(err, &failure) {
		fmt.Println("deposit:", failure.Code)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
