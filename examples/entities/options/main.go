package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts")

type Account struct{ Balance int64 }
type Sum struct{ Amount int64 }

func (a *Account) Deposit(_ *motet.Context, s Sum) (motet.None, error) {
	a.Balance += s.Amount
	return motet.None{}, nil
}

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	err := Accounts.Host(system, nil,
		motet.DurableOptions{PublishState: true, Attempts: 3},
		motet.EntityOptions{PassivateAfter: motet.Ptr(time.Minute), OpenToClients: []string{"deposit"}})
	if err != nil {
		log.Fatal(err)
	}
	for _, key := range []string{"acme/ada", "acme/bob", "other/eve"} {
		must(motet.Call(Accounts.Get(system, key), (*Account).Deposit, Sum{10}).Ask(ctx))
	}

	page := must(system.StoredKeys(ctx, "accounts", motet.ListKeys{Prefix: "acme/"}))
	for _, key := range page.Keys {
		fmt.Println(key)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
