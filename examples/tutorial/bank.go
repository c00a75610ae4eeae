package main

import (
	"context"
	"log"

	"motet.dev/motet"
)

func main() {
	system := must(motet.Start(context.Background(), motet.Config{}))
	accounts := motet.Durable(motet.Func(account), motet.DurableOptions{})
	must(system.Host("accounts", accounts, motet.EntityOptions{}))
	if err := system.WaitClosed(); err != nil {
		log.Fatal(err)
	}
}
