// Prints the calls per second of durable entities, written as methods or as a handler: bench method|handler BYTES SECONDS
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"motet.dev/motet"
)

const callers = 64

var texts int

type (
	Counter struct {
		Count int64
		Texts []string
	}
	Add   struct{ Amount int64 }
	Total struct{ Count int64 }
)

func (c *Counter) Add(_ *motet.Context, add Add) (int64, error) {
	for len(c.Texts) < texts {
		c.Texts = append(c.Texts, strings.Repeat("x", 19))
	}
	c.Count += add.Amount
	return c.Count, nil
}

func handle(ctx *motet.Context, message any) error {
	counter, err := motet.State[Counter](ctx)
	if err != nil {
		return err
	}
	count, _ := counter.Add(ctx, message.(Add))
	if err := ctx.Save(counter); err != nil {
		return err
	}
	return ctx.Reply(Total{count})
}

// host returns a function that makes the call for a key.
func host(system *motet.System, style string) func(key string) func(context.Context) {
	if style == "method" {
		counters := motet.NewEntity[*Counter]("counters")
		check(counters.Host(system, nil))
		return func(key string) func(context.Context) {
			counter := counters.Get(system, key)
			return func(ctx context.Context) { must(motet.Call(counter, (*Counter).Add, Add{1}).Ask(ctx)) }
		}
	}
	motet.Register[Counter]("bench.Counter")
	motet.Register[Add]("bench.Add")
	motet.Register[Total]("bench.Total")
	must(system.Host("counters", motet.Durable(motet.Func(handle), motet.DurableOptions{}), motet.EntityOptions{}))
	return func(key string) func(context.Context) {
		counter := must(system.Entity("counters", key))
		return func(ctx context.Context) { must(motet.Ask[Total](ctx, counter, Add{1})) }
	}
}

func main() {
	if len(os.Args) != 4 || os.Args[1] != "method" && os.Args[1] != "handler" {
		log.Fatal("usage: bench method|handler BYTES SECONDS")
	}
	texts = must(strconv.Atoi(os.Args[2])) / 20
	duration := must(time.ParseDuration(os.Args[3] + "s"))
	ctx, cancel := context.WithTimeout(context.Background(), 2*duration+time.Minute)
	defer cancel()
	system := must(motet.Start(ctx, motet.Config{}))
	callFor := host(system, os.Args[1])
	callFor("0")(ctx) // The node is up after this.

	var calls atomic.Int64
	var ended atomic.Bool
	var running sync.WaitGroup
	for key := 0; key < callers; key++ {
		running.Add(1)
		go func(call func(context.Context)) {
			defer running.Done()
			for !ended.Load() {
				call(ctx)
				calls.Add(1)
			}
		}(callFor(strconv.Itoa(key)))
	}
	time.Sleep(duration / 2)
	before, began := calls.Load(), time.Now()
	time.Sleep(duration)
	fmt.Println(int64(float64(calls.Load()-before) / time.Since(began).Seconds()))
	ended.Store(true)
	running.Wait()
	check(system.Close(ctx))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
