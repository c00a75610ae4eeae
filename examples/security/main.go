package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"motet.dev/motet"
)

func main() {
	if _, err := os.Stat("node.key"); err != nil {
		check(motet.CreateKeys("node.key"))
		key, err := os.ReadFile("node.key.pub")
		check(err)
		check(os.WriteFile("authorized-keys", []byte(strings.TrimSpace(string(key))+" 127.0.0.1\n"), 0o600))
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{
		"log.level":                         "error",
		"remote.curve.key-file":             "node.key",
		"remote.curve.authorized-keys-file": "authorized-keys",
	}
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
	state, err := second.Cluster().State()
	check(err)
	fmt.Println(len(state.Members), "members")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
