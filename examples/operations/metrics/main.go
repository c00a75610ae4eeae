package main

import (
	"context"
	"fmt"
	"log"
	"strings"

	"motet.dev/motet"
)

func main() {
	ctx := context.Background()
	settings := map[string]string{"log.level": "error", "cluster.url": "memory"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()
	check(system.Cluster().WaitUp(ctx))

	for line := range strings.SplitSeq(system.Metrics(), "\n") {
		if strings.HasPrefix(line, `motet_cluster_members{status="up"}`) {
			fmt.Println(line)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
