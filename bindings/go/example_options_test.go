package motet_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

type Payment struct {
	Customer string `msgpack:"customer"`
	Amount   int    `msgpack:"amount"`
}

type Balance struct {
	Amount int `msgpack:"amount"`
}

func init() {
	motet.Register[Payment]("bank.Payment")
	motet.Register[Balance]("bank.Balance")
}

// Account adds up payments, and fails on one that is not positive.
type Account struct{ balance int }

func (a *Account) Receive(ctx *motet.Context, message any) error {
	payment, ok := message.(Payment)
	if !ok {
		return motet.ErrUnhandled
	}
	if payment.Amount <= 0 {
		return errors.New("no amount")
	}
	a.balance += payment.Amount
	return ctx.Reply(Balance{a.balance})
}

var account = motet.Props{New: func() motet.Actor { return &Account{} }}

// startBank starts a cluster with one member. The caller closes it.
func startBank() *motet.System {
	system, err := motet.Start(context.Background(), motet.Config{Settings: map[string]string{"log.level": "off"}})
	if err == nil {
		err = system.Cluster().Join(system.Address())
	}
	if err == nil {
		err = system.RegisterActor("bank.Account", func(motet.Arguments) (motet.Actor, error) { return &Account{}, nil })
	}
	if err != nil {
		log.Fatal(err)
	}
	return system
}

// pay spawns an actor, sends it payments, and prints each balance or the code of the error.
func pay(system *motet.System, props motet.Props, payments ...Payment) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	accounts, err := system.Spawn(props, "accounts")
	if err != nil {
		log.Fatal(err)
	}
	for _, payment := range payments {
		balance, err := motet.Ask[Balance](ctx, accounts, payment)
		if failed, ok := errors.AsType[*motet.Error](err); ok {
			fmt.Println(payment.Customer, failed.Code)
		} else {
			fmt.Println(payment.Customer, balance.Amount)
		}
	}
}

func ExampleSystem_Host() {
	system := startBank()
	defer system.Close(context.Background())
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if _, err := system.Host("accounts", motet.Entities(account, motet.EntityOptions{Partitions: 8})); err != nil {
		log.Fatal(err)
	}
	for _, payment := range []Payment{{"Ada", 10}, {"Bob", 1}, {"Ada", 5}} {
		entity, err := system.Entity("accounts", payment.Customer)
		if err != nil {
			log.Fatal(err)
		}
		balance, err := motet.Ask[Balance](ctx, entity, payment)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(payment.Customer, balance.Amount)
	}
	// Output:
	// Ada 10
	// Bob 1
	// Ada 15
}

func ExampleSingleton() {
	system := startBank()
	defer system.Close(context.Background())
	pay(system, motet.Singleton(account, motet.SingletonOptions{}), Payment{"Ada", 10}, Payment{"Bob", 1})
	// Output:
	// Ada 10
	// Bob 11
}

func ExampleProps_Supervised() {
	system := startBank()
	defer system.Close(context.Background())
	resumes := account.Supervised(motet.SupervisionOptions{Directive: motet.DirectiveResume})
	pay(system, resumes, Payment{"Ada", 10}, Payment{"Ada", 0}, Payment{"Ada", 5})
	// Output:
	// Ada 10
	// Ada FAILED
	// Ada 15
}

func ExampleProps_WithBackoff() {
	system := startBank()
	defer system.Close(context.Background())
	pauses := account.WithBackoff(10*time.Millisecond, motet.BackoffOptions{Max: time.Minute, Random: 0.2})
	pay(system, pauses, Payment{"Ada", 10}, Payment{"Ada", 0}, Payment{"Ada", 5})
	// Output:
	// Ada 10
	// Ada FAILED
	// Ada 5
}

func ExampleProps_WithMailbox() {
	system := startBank()
	defer system.Close(context.Background())
	pay(system, account.WithMailbox(motet.MailboxOptions{Capacity: 100, Overflow: motet.OverflowDropOldest}), Payment{"Ada", 10})
	// Output: Ada 10
}

func ExampleProps_OnNode() {
	here, there := startBank(), startBank()
	defer there.Close(context.Background())
	defer here.Close(context.Background())
	pay(here, motet.Props{Type: "bank.Account"}.OnNode(there.Address()), Payment{"Ada", 10})
	// Output: Ada 10
}

func ExampleProps_AcrossNodes() {
	here, there := startBank(), startBank()
	defer there.Close(context.Background())
	defer here.Close(context.Background())
	pool := motet.Pool(motet.Props{Type: "bank.Account"}, routing.RoundRobin{}, routing.Instances(2))
	pay(here, pool.AcrossNodes(here.Address(), there.Address()), Payment{"Ada", 10}, Payment{"Bob", 1})
	// Output:
	// Ada 10
	// Bob 1
}

// Each member with the role "bank" gets four routees when it is up.
func ExampleProps_AcrossCluster() {
	system := startBank()
	defer system.Close(context.Background())
	pool := motet.Pool(motet.Props{Type: "bank.Account"}, routing.RoundRobin{}, routing.Instances(100))
	_, err := system.Spawn(pool.AcrossCluster(motet.ClusterRouterOptions{UseRoles: []string{"bank"}, MaxInstancesPerNode: 4}), "accounts")
	fmt.Println(err)
	// Output: <nil>
}
