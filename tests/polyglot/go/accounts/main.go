// The Go node of tests/durable/payments_test.py, which describes it.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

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
	chore struct {
		Account int64 `json:"account"`
		Kills   bool
	}
	account struct {
		Balance int64
		Entries []int64
		Writer  string
	}
)

var folder = os.Getenv("ACCOUNTS_FOLDER")

func charge(ctx *motet.Context, number int64) error {
	charges, err := os.OpenFile(folder+"/charges", os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer charges.Close()
	_, err = fmt.Fprintln(charges, ctx.MessageID(), number)
	return err
}

func receive(ctx *motet.Context, message any) error {
	state, err := motet.State[account](ctx)
	if err != nil {
		return err
	}
	switch m := message.(type) {
	case pay:
		if err := charge(ctx, m.Number); err != nil {
			return err
		}
		receiver, err := ctx.System().Entity("accounts", fmt.Sprint(m.To))
		if err != nil {
			return err
		}
		if err := ctx.Post(receiver, credit{m.To, m.Number, m.Amount}); err != nil {
			return err
		}
		return ctx.Save(account{state.Balance - m.Amount, append(state.Entries, -m.Number), "go"})
	case credit:
		return ctx.Save(account{state.Balance + m.Amount, append(state.Entries, m.Number), "go"})
	case read:
		return ctx.Reply(state)
	case chore:
		if m.Kills {
			return syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
		if _, err := os.Stat(folder + "/slow"); err == nil {
			time.Sleep(200 * time.Millisecond)
		}
		return nil
	}
	return motet.ErrUnhandled
}

func main() {
	motet.Register[pay]("payments.Pay")
	motet.Register[credit]("payments.Credit")
	motet.Register[read]("payments.Read")
	motet.Register[chore]("payments.Chore")
	motet.Register[account]("payments.Account")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	system, err := motet.Start(ctx, motet.Config{Environment: true})
	if err != nil {
		log.Fatal(err)
	}
	version, err := strconv.Atoi(os.Getenv("ACCOUNTS_VERSION"))
	if err != nil {
		log.Fatal(err)
	}
	open := []string{"payments.Pay", "payments.Read", "payments.Chore"}
	host := func(name string, count int, options motet.DurableOptions) {
		props := motet.Durable(motet.Func(receive), options)
		if _, err := system.Host(name, props, motet.EntityOptions{Partitions: count, OpenToClients: open}); err != nil {
			log.Fatal(err)
		}
	}
	host("accounts", 12, motet.DurableOptions{Version: version})
	host("imports", 1, motet.DurableOptions{Attempts: 3})
	<-system.Done()
}
