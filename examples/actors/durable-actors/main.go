package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

type Deposit struct{ Amount int64 }

type Balance struct{ Amount int64 }

func account(ctx *motet.Context, deposit any) error {
	balance, err := motet.State[Balance](ctx)
	if err != nil {
		return err
	}
	balance.Amount += deposit.(Deposit).Amount
	if err := ctx.Save(balance); err != nil {
		return err
	}
	return ctx.Reply(balance) // leaves when the balance is stored
}

func main() {
	motet.Register[Deposit]("bank.Deposit")
	motet.Register[Balance]("bank.Balance")
	ctx := context.Background()
	settings := map[string]string{"log.level": "error"}
	durable := motet.Durable(motet.Func(account), motet.DurableOptions{})
	for run := 0; run < 2; run++ {
		system, err := motet.Start(ctx, motet.Config{Settings: settings})
		check(err)
		_, err = system.Host("accounts", durable, motet.EntityOptions{})
		check(err)
		ada, err := system.Entity("accounts", "Ada")
		check(err)
		balance, err := motet.Ask[Balance](ctx, ada, Deposit{10})
		check(err)
		fmt.Println("Ada has", balance.Amount)
		check(system.Close(ctx))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
