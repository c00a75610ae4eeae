package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "error", "cluster.roles": "backend"}
	first, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(first.Close(ctx)) }()
	check(first.Cluster().Join(first.Address()))
	check(first.Cluster().WaitUp(ctx))
	settings["cluster.seed-nodes"] = first.Address()
	second, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(second.Close(ctx)) }()
	check(second.Cluster().WaitUp(ctx))

	members, err := second.Cluster().Members()
	check(err)
	for _, member := range members {
		fmt.Println(member.Status, member.Roles[0])
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
