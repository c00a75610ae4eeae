package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	_, err = system.AddShutdownTask("service-stop", "store orders", func(context.Context) error {
		fmt.Println("the orders are stored")
		return nil
	})
	check(err)
	fmt.Println("running")
	check(system.Close(ctx))
	fmt.Println("closed")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
