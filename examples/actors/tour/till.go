// The till is a singleton. It passes each order to a cook, through a router. The argument is the seed node.
package main

import (
	"context"
	"log"
	"os"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

type Order struct{ What string }

type Ticket struct {
	What string
	Till int
}

func main() {
	motet.Register[Order]("cafe.Order")
	motet.Register[Ticket]("cafe.Ticket")
	system, err := motet.Start(context.Background(), motet.Config{Settings: map[string]string{"shutdown.on-sigterm": "on"}})
	check(err)

	onCooks := motet.ClusterRouterOptions{UseRoles: []string{"cook"}}
	cooks, err := system.Spawn(motet.Group(routing.RoundRobin{}, "/user/cook").AcrossCluster(onCooks), "cooks")
	check(err)
	till := motet.Func(func(ctx *motet.Context, message any) error {
		order, ok := message.(Order)
		if !ok {
			return motet.ErrUnhandled
		}
		return cooks.TellAs(ctx, ctx.Sender(), Ticket{order.What, os.Getpid()}) // The cook replies to the guest.
	})
	_, err = system.Spawn(motet.Singleton(till, motet.SingletonOptions{Role: "till"}), "till")
	check(err)

	check(system.Cluster().JoinSeeds(os.Args[1]))
	check(system.WaitClosed())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
