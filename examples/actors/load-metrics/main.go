package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	settings := map[string]string{"cluster.url": "sqlite:cluster.db", "log.level": "error", "cluster.load.interval": "100ms"}
	first, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(first.Close(ctx)) }()
	second, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(second.Close(ctx)) }()

	there, err := second.Ref("/system/load")
	check(err)
	check(there.Tell(ctx, motet.SetLoad{Metric: "gpu", Value: 80}))
	here, err := first.Ref("/system/load")
	check(err)
	var loads motet.Loads
	for len(loads.Values) == 0 {
		time.Sleep(100 * time.Millisecond)
		loads, err = motet.Ask[motet.Loads](ctx, here, motet.GetLoads{Metric: "gpu"})
		check(err)
	}
	fmt.Println("gpu of the second node:", loads.Values[second.Address()])
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
