package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

var Greeters = motet.NewEntity[*Greeter]("greeter", motet.ClassOptions{Durable: new(false)})

type Greeter struct{}
type Person struct{ Name string }

func (*Greeter) Greet(_ *motet.EntityContext, person Person) (string, error) {
	return "Hello, " + person.Name + "!", nil
}

func hello(ctx context.Context) error {
	system, err := motet.Start(ctx, motet.Config{})
	if err != nil {
		return err
	}
	defer system.Close(ctx)
	greeter, err := system.Spawn(Greeters.Props(nil), "greeter")
	if err != nil {
		return err
	}
	greeting, err := motet.CallWith(Greeters.At(greeter), (*Greeter).Greet, Person{"world"}).Ask(ctx)
	if err == nil {
		fmt.Println(greeting)
	}
	return err
}

func main() {
	if err := hello(context.Background()); err != nil {
		log.Fatal(err)
	}
}
