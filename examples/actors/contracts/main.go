package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"motet.dev/motet"
)

type Order struct {
	AccountID string
	Count     int32 `default:"1"` // new in this release
}

func main() {
	motet.Register[Order]("shop.Order")
	ctx := context.Background()
	settings := map[string]string{"remote.enabled": "off", "log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	schemas, err := system.Schemas()
	check(err)
	check(os.WriteFile("new.json", []byte(schemas), 0o644))
	fmt.Println("wrote new.json")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
