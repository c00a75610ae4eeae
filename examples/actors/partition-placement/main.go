package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

type Locate struct{ Key int64 }

type Location struct{ Node string }

func spawnLocators(system *motet.System, node string) *motet.Ref {
	locate := motet.Func(func(ctx *motet.Context, _ any) error { return ctx.Reply(Location{node}) })
	locators, err := system.Spawn(motet.Partitions(locate, 20, motet.PartitionOptions{Key: "key"}), "locators")
	check(err)
	return locators
}

func main() {
	motet.Register[Locate]("demo.Locate")
	motet.Register[Location]("demo.Location")
	ctx := context.Background()
	settings := map[string]string{"cluster.url": "sqlite:cluster.db", "log.level": "error"}
	first, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(first.Close(ctx)) }()
	here := spawnLocators(first, "first")
	second, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(second.Close(ctx)) }()
	spawnLocators(second, "second")

	_, err = motet.Ask[motet.PartitionShare](ctx, here, motet.SetPartitionShare{Weight: 0})
	check(err)
	for key := range int64(20) {
		for {
			location, err := motet.Ask[Location](ctx, here, Locate{key})
			check(err)
			if location.Node == "second" {
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	fmt.Println("all keys are on the second node")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
