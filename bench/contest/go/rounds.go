// The parts of a contest that are the same for Motet and Proto.Actor. bench/contest/contests.py describes the protocol.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"sync"
	"time"
)

const (
	batch           = 1_000
	batchesInFlight = 8
	idleActors      = 100_000
)

type ball struct {
	Number int64 `msgpack:"number"`
}

type credit struct{}

// round counts the messages of one round.
type round struct {
	began    time.Time
	duration time.Duration
	messages int64
	rates    chan<- float64
}

// count returns whether the round continues after these messages.
func (r *round) count(handled int64) bool {
	r.messages += handled
	return r.messages%batch != 0 || time.Since(r.began) < r.duration
}

func (r *round) finish() { r.rates <- float64(r.messages) / time.Since(r.began).Seconds() }

type scenario func(duration time.Duration) float64

// together starts rounds that run at the same time, and measures the sum of their rates.
func together(count int, start func(*round)) scenario {
	return func(duration time.Duration) (sum float64) {
		rates := make(chan float64, count)
		for range count {
			start(&round{began: time.Now(), duration: duration, rates: rates})
		}
		for range count {
			sum += <-rates
		}
		return sum
	}
}

// idleBytes measures the memory of an idle actor. spawn creates one and sends it a message; the handler calls Done.
func idleBytes(handled *sync.WaitGroup, spawn func()) scenario {
	return func(time.Duration) float64 {
		var before float64
		for spawned := -batch; spawned < idleActors; spawned += batch {
			if spawned == 0 { // The first batch has started the threads.
				before = residentBytes()
			}
			handled.Add(batch)
			for range batch {
				spawn()
			}
			handled.Wait()
		}
		return (residentBytes() - before) / idleActors
	}
}

func residentBytes() float64 {
	for range 2 { // Finalizers run after a collection, and the next one frees their objects.
		debug.FreeOSMemory()
		time.Sleep(100 * time.Millisecond)
	}
	var size, pages int
	must(fmt.Sscan(string(must(os.ReadFile("/proc/self/statm"))), &size, &pages))
	return float64(pages * os.Getpagesize())
}

func answer(scenarios map[string]scenario) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var name string
		var seconds float64
		must(fmt.Sscan(input.Text(), &name, &seconds))
		fmt.Println(scenarios[name](time.Duration(seconds * float64(time.Second))))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[Value any](value Value, err error) Value {
	check(err)
	return value
}
