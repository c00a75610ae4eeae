// Prints the calls per second of durable entities: bench BYTES SECONDS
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

var (
	counters = motet.NewEntity[*Counter]("counters")
	texts    int
)

type (
	Counter struct {
		Count int64
		Texts []string
	}
	Add struct{ Amount int64 }
)

func (c *Counter) Add(_ *motet.EntityContext, add Add) (int64, error) {
	for len(c.Texts) < texts {
		c.Texts = append(c.Texts, strings.Repeat("x", 19))
	}
	c.Count += add.Amount
	return c.Count, nil
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: bench BYTES SECONDS")
	}
	texts = must(strconv.Atoi(os.Args[1])) / 20
	duration := must(time.ParseDuration(os.Args[2] + "s"))
	ctx, cancel := context.WithTimeout(context.Background(), 2*duration+time.Minute)
	defer cancel()
	system := must(motet.Start(ctx, motet.Config{}))
	check(counters.Host(system, nil))
	add := func(counter motet.EntityRef[*Counter]) {
		must(motet.CallWith(counter, (*Counter).Add, Add{1}).Ask(ctx))
	}
	add(counters.Get(system, "0")) // The node is up after this.

	var calls atomic.Int64
	var ended atomic.Bool
	var running sync.WaitGroup
	for key := range callers {
		counter := counters.Get(system, strconv.Itoa(key))
		running.Go(func() {
			for !ended.Load() {
				add(counter)
				calls.Add(1)
			}
		})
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
