package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"motet.dev/motet"
)

func showReadiness(system *motet.System) {
	if problem, ok := errors.AsType[*motet.Error](system.CheckReady()); ok {
		fmt.Println("not ready:", problem.Message)
	} else {
		fmt.Println("ready")
	}
}

func main() {
	ctx := context.Background()
	settings := map[string]string{"cluster.enabled": "off", "log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	check(system.ReportHealth("catalog", "is being loaded"))
	showReadiness(system)
	check(system.ReportHealth("catalog", ""))
	showReadiness(system)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
