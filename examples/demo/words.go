// Hosts a durable entity for each word. words.cpp and Words.java do the same, so the three share the words.
package main

import (
	"context"
	"log"

	"motet.dev/motet"
)

type Add struct{ Times int64 }
type Get struct{}
type Total struct {
	Times int64
	Host  string
}
type Count struct{ Times int64 } // the state

func word(ctx *motet.Context, message any) error {
	count, err := motet.State[Count](ctx)
	if err != nil {
		return err
	}
	if add, ok := message.(Add); ok {
		count.Times += add.Times
		if err := ctx.Save(count); err != nil {
			return err
		}
	}
	return ctx.Reply(Total{count.Times, "Go"})
}

func main() {
	motet.Register[Add]("demo.Add")
	motet.Register[Get]("demo.Get")
	motet.Register[Total]("demo.Total")
	motet.Register[Count]("demo.Count")
	system, err := motet.Start(context.Background(), motet.Config{})
	check(err)
	_, err = system.Host("words", motet.Durable(motet.Func(word), motet.DurableOptions{}), motet.EntityOptions{})
	check(err)
	check(system.WaitClosed())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
