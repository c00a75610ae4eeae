package main

import (
	"context"
	"log"

	"motet.dev/motet"
)

func main() {
	system := must(motet.Start(context.Background(), motet.Config{}))
	if err := Accounts.Host(system, nil); err != nil {
		log.Fatal(err)
	}
	if err := system.WaitClosed(); err != nil {
		log.Fatal(err)
	}
}
