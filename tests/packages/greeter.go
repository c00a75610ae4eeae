// Replies to ask.py, in the tests of the packages.
package main

import (
	"context"
	"motet.dev/motet"
)

type Greet struct {
	Name string `json:"name"`
}
type Greeting struct {
	Text string `json:"text"`
}

func greet(ctx *motet.Context, message any) error {
	return ctx.Reply(Greeting{"Hello, " + message.(Greet).Name + "!"})
}

func main() {
	motet.Register[Greet]("hello.Greet")
	motet.Register[Greeting]("hello.Greeting")
	system, err := motet.Start(context.Background(), motet.Config{Settings: map[string]string{"remote.port": "2551"}})
	if err != nil {
		panic(err)
	}
	system.Spawn(motet.Func(greet), "greeter")
	<-system.Done()
}
