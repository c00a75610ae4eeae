package motet_test

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

type Purchase struct{ Item string }

type Quote struct{ Cents int64 }

func init() {
	motet.Register[Purchase]("example.Purchase")
	motet.Register[Quote]("example.Quote")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// startAlone starts a system without a cluster. The same programs work on the members of one.
func startAlone(ctx context.Context) *motet.System {
	system, err := motet.Start(ctx, motet.Config{Settings: map[string]string{"remote.enabled": "off", "log.level": "error"}})
	check(err)
	return system
}

// spawnCollector spawns an actor that passes its messages to a channel.
func spawnCollector(system *motet.System, messages chan any) *motet.Ref {
	ref, err := system.Spawn(motet.Func(func(_ *motet.Context, message any) error {
		messages <- message
		return nil
	}), "")
	check(err)
	return ref
}

func ExampleEvents() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	received := make(chan any, 1)
	check(motet.SubscribeTo[Purchase](spawnCollector(system, received)))
	count, err := system.Events().Publish(ctx, Purchase{"tea"})
	fmt.Println(count, err, <-received)
	// Output: 1 <nil> {tea}
}

func ExampleTopic() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	purchases, err := system.Topic("purchases")
	check(err)
	packed := make(chan any, 1)
	check(purchases.SubscribeInGroup(ctx, spawnCollector(system, packed), "packers"))
	check(purchases.Publish(ctx, Purchase{"tea"}))
	fmt.Println(<-packed)
	// Output: {tea}
}

func ExampleService() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	tills, err := system.Service("tills")
	check(err)
	till, err := system.Spawn(motet.Func(func(ctx *motet.Context, _ any) error { return ctx.Reply(Quote{250}) }), "")
	check(err)
	check(tills.Add(ctx, till))
	fmt.Println(motet.Ask[Quote](ctx, tills.Ref(), Purchase{"tea"}))
	// Output: {250} <nil>
}

func ExampleReplicatedMap() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	prices, err := system.ReplicatedMap("prices")
	check(err)
	check(prices.Put(ctx, "bread", Quote{250}))
	var bread Quote
	found, err := prices.Get(ctx, "bread", &bread)
	fmt.Println(bread, found, err)
	// Output: {250} true <nil>
}

func ExampleChanges() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	prices, err := system.ReplicatedMap("prices")
	check(err)
	reading, leave := context.WithCancel(ctx)
	defer leave()
	changes, err := prices.Changes(reading, "")
	check(err)
	check(prices.Put(ctx, "bread", Quote{250}))
	fmt.Println(changes.Next(ctx))
	check(prices.Remove(ctx, "bread"))
	fmt.Println(changes.Next(ctx))
	// Output:
	// {bread {250}} <nil>
	// {bread <nil>} <nil>
}

func ExampleCounter() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	shop, err := system.ReplicatedMap("shop")
	check(err)
	visits := shop.Counter("visits")
	check(visits.Add(ctx, 2, motet.ConsistencyMajority))
	check(visits.Add(ctx, 1, motet.ConsistencyMajority))
	fmt.Println(visits.Get(ctx, motet.ConsistencyMajority))
	// Output: 3 <nil>
}

func ExampleReplicatedSet() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	shop, err := system.ReplicatedMap("shop")
	check(err)
	items := shop.Set("cart/7/items")
	check(items.Add(ctx, "tea", motet.ConsistencyMajority))
	check(items.Add(ctx, "milk", motet.ConsistencyMajority))
	fmt.Println(items.Get(ctx, motet.ConsistencyMajority))
	// Output: [milk tea] <nil>
}

func ExampleFlag() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	shop, err := system.ReplicatedMap("shop")
	check(err)
	paid := shop.Flag("cart/7/paid")
	check(paid.Set(ctx, true, motet.ConsistencyMajority))
	fmt.Println(paid.Get(ctx, motet.ConsistencyMajority))
	// Output: true <nil>
}

func ExampleLWWRegister() {
	ctx := context.Background()
	system := startAlone(ctx)
	defer system.Close(ctx)

	shop, err := system.ReplicatedMap("shop")
	check(err)
	note := shop.LWWRegister("cart/7/note")
	check(note.Set(ctx, "ring twice", motet.ConsistencyMajority))
	fmt.Println(note.Get(ctx, motet.ConsistencyMajority))
	// Output: ring twice <nil>
}
