package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

// Greeter is the protocol of the actor.
type Greeter struct{}

type Greet struct {
	motet.Request[Greeter, Greeting]
	Name string `json:"name"`
}

type Greeting struct {
	Text string `json:"text"`
}

func greet(ctx *motet.Context, message any) error {
	if greet, ok := message.(Greet); ok {
		return greet.Reply(ctx, Greeting{Text: "Hello, " + greet.Name + "!"})
	}
	return motet.ErrUnhandled
}

func hello(ctx context.Context) error {
	system, err := motet.Start(ctx, motet.Config{})
	if err != nil {
		return err
	}
	defer system.Close(ctx)
	greeter, err := system.Spawn(motet.Func(greet), "greeter")
	if err != nil {
		return err
	}
	greeting, err := motet.AskTyped[Greeting](ctx, motet.Typed[Greeter](greeter), Greet{Name: "world"})
	if err == nil {
		fmt.Println(greeting.Text)
	}
	return err
}

func main() {
	motet.Register[Greet]("hello.Greet")
	motet.Register[Greeting]("hello.Greeting")
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := hello(ctx); err != nil {
		log.Fatal(err)
	}
}
