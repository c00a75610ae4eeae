// The source places orders as fast as the pipeline takes them, until it gets SIGTERM. The argument is the number of its first order.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"motet.dev/motet"
)

type Order struct {
	Number   int
	Customer string
}

func main() {
	number := must(strconv.Atoi(os.Args[1]))
	motet.Register[Order]("shop.Order")
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	system := must(motet.Start(context.Background(), motet.Config{}))
	pricers := must(system.Service("pricers"))

	// A service without actors keeps no message, so wait for the first one.
	for listings := must(pricers.Changes(running)); len(must(listings.Next(running))) == 0; {
	}

	placed, refused := 0, 0
	for running.Err() == nil {
		order := Order{number + placed, fmt.Sprint("customer-", (number+placed)%20)}
		err := pricers.Ref().Tell(running, order)
		if err == nil {
			placed++
		} else if errors.Is(err, motet.ErrMailboxFull) || errors.Is(err, motet.ErrQueueFull) {
			refused++
			err = pricers.Ref().WaitWritable(running, order)
		}
		if err != nil && running.Err() == nil {
			log.Fatal(err)
		}
	}

	if err := system.Close(context.Background()); err != nil { // It fails if an order has not reached its node.
		log.Fatal(err)
	}
	fmt.Println(placed, "placed,", refused, "refused")
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
