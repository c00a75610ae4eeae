// The Go program of rolling_test.py, which describes it: shop RELEASE SEED.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"motet.dev/motet"
)

type (
	color string

	first struct {
		AccountID string
		Color     color
		Cents     int64
	}
	second struct {
		AccountID string
		Color     color
		Cents     int64 `was:"AmountCents"`
		Quantity  int64 `default:"1"`
	}
	third struct {
		AccountID   string
		Color       color
		AmountCents int64 `was:"Cents"`
		Quantity    int64 `default:"1"`
	}
	fourth struct {
		AccountID   int64
		Color       color
		AmountCents int64 `was:"Cents"`
		Quantity    int64 `default:"1"`
	}

	receipt struct{ Text string }
)

func (o first) String() string  { return fmt.Sprint(o.AccountID, " ", o.Color, " ", o.Cents) }
func (o second) String() string { return first{o.AccountID, o.Color, o.Cents * o.Quantity}.String() }
func (o third) String() string {
	return second{o.AccountID, o.Color, o.AmountCents, o.Quantity}.String()
}

func registered[Order any](order Order, colors ...color) any {
	motet.RegisterEnum(colors...).Fallback("other")
	motet.Register[Order]("shop.Order")
	motet.Register[receipt]("shop.Receipt")
	return order
}

func orderOf(release string) any {
	switch release {
	case "1":
		return registered(first{"a1", "red", 500}, "red", "other")
	case "2":
		return registered(second{"a1", "blue", 500, 1}, "red", "blue", "other")
	case "3":
		return registered(third{"a1", "blue", 500, 2}, "red", "blue", "other")
	}
	return registered(fourth{1, "blue", 500, 2}, "red", "blue", "other")
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	release, seed := os.Args[1], os.Args[2]
	order := orderOf(release)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	system, err := motet.Start(ctx, motet.Config{Environment: true})
	must(err)
	_, err = system.Spawn(motet.Func(func(ctx *motet.Context, message any) error {
		return ctx.Reply(receipt{fmt.Sprint("go ", release, " ", message)})
	}), "shop")
	must(err)
	must(system.Cluster().Join(seed))
	must(system.Cluster().WaitUp(ctx))
	shops, err := system.Ref(seed + "/user/shops")
	must(err)

	_, _ = fmt.Scanln()
	var (
		ended  atomic.Bool
		count  atomic.Int64
		seen   sync.Map
		buyers sync.WaitGroup
	)
	for range 4 {
		buyers.Go(func() {
			for ; !ended.Load(); count.Add(1) {
				reply, err := motet.Ask[receipt](ctx, shops, order)
				must(err)
				if _, known := seen.LoadOrStore(reply.Text, true); !known {
					fmt.Println("receipt", reply.Text)
				}
			}
		})
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	ended.Store(true)
	buyers.Wait()
	fmt.Println("asks", count.Load())
	must(system.Close(ctx))
}
