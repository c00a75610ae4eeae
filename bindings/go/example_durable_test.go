package motet_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"motet.dev/motet"
)

type (
	Visit  struct{}
	Visits struct{ Count int }
)

func countVisits(ctx *motet.Context, _ any) error {
	visits, err := motet.State[Visits](ctx)
	if err != nil {
		return err
	}
	visits.Count++
	if err := ctx.Save(visits); err != nil {
		return err
	}
	return ctx.Reply(visits) // leaves after the commit
}

func ExampleDurable() {
	motet.Register[Visit]("site.Visit")
	motet.Register[Visits]("site.Visits")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	folder, err := os.MkdirTemp("", "site")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	settings := map[string]string{"store.url": "sqlite:" + folder + "/site.db", "cluster.enabled": "off", "log.level": "warning"}

	for run := 0; run < 2; run++ {
		system, err := motet.Start(ctx, motet.Config{Settings: settings})
		if err != nil {
			log.Fatal(err)
		}
		page, err := system.Spawn(motet.Durable(motet.Func(countVisits), motet.DurableOptions{}), "page")
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(motet.Ask[Visits](ctx, page, Visit{}))
		if err := system.Close(ctx); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// {1} <nil>
	// {2} <nil>
}
