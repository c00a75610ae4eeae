package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	settings := map[string]string{"remote.enabled": "off", "log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	shop, err := system.ReplicatedMap("shop")
	check(err)
	visits := shop.Counter("visits")
	changes, err := visits.Changes(ctx)
	check(err)
	for {
		count, err := changes.Next(ctx)
		check(err)
		fmt.Println(count, "visits")
		if count == 2 {
			break
		}
		check(visits.Add(ctx, 1, motet.ConsistencyLocal))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
