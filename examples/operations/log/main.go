package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	system, err := motet.Start(ctx, motet.Config{
		Settings: map[string]string{"system.name": "shop", "remote.enabled": "off"},
		Log:      func(line motet.LogLine) { fmt.Printf("%s: %s\n", line.System, line.Text) },
	})
	check(err)
	check(system.Close(ctx))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
