// The Go node of tests/durable/payments_test.py, which describes it.
package main

import (
	"context"
	"log"
	"os/signal"
	"syscall"

	"motet.dev/motet"
)

type (
	pay struct {
		Account            int64 `json:"account"`
		To, Number, Amount int64
	}
	credit struct {
		Account        int64 `json:"account"`
		Number, Amount int64
	}
	read struct {
		Account int64 `json:"account"`
	}
	account struct {
		Balance int64
		Entries []int64
		Writer  string
	}
)

func receive(ctx *motet.Context, message any) error {
	state, err := motet.State[account](ctx)
	if err != nil {
		return err
	}
	switch m := message.(type) {
	case pay:
		accounts, err := ctx.System().Ref("/user/accounts")
		if err != nil {
			return err
		}
		if err := ctx.Post(accounts, credit{m.To, m.Number, m.Amount}); err != nil {
			return err
		}
		return ctx.Save(account{state.Balance - m.Amount, append(state.Entries, -m.Number), "go"})
	case credit:
		return ctx.Save(account{state.Balance + m.Amount, append(state.Entries, m.Number), "go"})
	case read:
		return ctx.Reply(state)
	}
	return motet.ErrUnhandled
}

func main() {
	motet.Register[pay]("payments.Pay")
	motet.Register[credit]("payments.Credit")
	motet.Register[read]("payments.Read")
	motet.Register[account]("payments.Account")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	system, err := motet.Start(ctx, motet.Config{Environment: true})
	if err != nil {
		log.Fatal(err)
	}
	props := motet.Durable(motet.Func(receive), motet.DurableOptions{})
	if _, err := system.Spawn(motet.Partitions(props, 12, motet.PartitionOptions{Key: "account", Entities: true}), "accounts"); err != nil {
		log.Fatal(err)
	}
	<-system.Done()
}
