package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error", "cluster.load.interval": "100ms"}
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
