package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"motet.dev/motet"
)

type Line struct{ Text string }

func shout(ctx *motet.Context, line any) error {
	return ctx.Reply(Line{line.(Line).Text + "!"})
}

func main() {
	motet.Register[Line]("text.Line")
	ctx := context.Background()
	settings := map[string]string{"log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	if len(os.Args) > 1 { // in the worker
		check(system.RegisterActor("text.Shouter", func(motet.Arguments) (motet.Actor, error) {
			return motet.ActorFunc(shout), nil
		}))
		check(system.WaitClosed())
		return
	}
	command := []string{os.Args[0], "worker"}
	props := motet.WorkerProcess(motet.Props{Type: "text.Shouter"}, command, motet.WorkerProcessOptions{})
	shouter, err := system.Spawn(props, "shouter")
	check(err)
	line, err := motet.Ask[Line](ctx, shouter, Line{"hello"})
	check(err)
	fmt.Println(line.Text)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
