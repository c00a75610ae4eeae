package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"motet.dev/motet"
)

type Customer interface {
	Visit(*motet.Context, motet.None) (int, error)
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"cluster.url": "sqlite:shop.db", "log.level": "error"}
	system := must(motet.Start(ctx, motet.Config{Settings: settings}))
	defer system.Close(ctx)
	customer := motet.NewEntity[Customer]("customers").Get(system, os.Args[1])
	fmt.Println("visit", must(motet.Call(customer, Customer.Visit, motet.None{}).Ask(ctx)))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
