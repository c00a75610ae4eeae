package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

var Accounts = motet.NewEntity[*Account]("accounts", motet.ClassOptions{
	PublishState:  true,
	Attempts:      3,
	OpenToClients: []string{"deposit"},
})

type Account struct{ Balance int64 }
type Sum struct{ Amount int64 }

func (a *Account) Deposit(_ *motet.EntityContext, s Sum) error {
	a.Balance += s.Amount
	return nil
}

func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{Settings: map[string]string{"log.level": "error"}}))
	defer system.Close(ctx)
	check(Accounts.Host(system, nil, motet.HostOptions{PassivateAfter: new(time.Minute)}))
	for _, key := range []string{"acme/ada", "acme/bob", "other/eve"} {
		check(motet.DoWith(Accounts.Get(system, key), (*Account).Deposit, Sum{10}).Ask(ctx))
	}

	page := must(system.StoredKeys(ctx, "accounts", motet.ListKeys{Prefix: "acme/"}))
	for _, key := range page.Keys {
		fmt.Println(key)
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
