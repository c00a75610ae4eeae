// The Go program of workers_test.py. python/worker.py describes its arguments.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"motet.dev/motet"
)

type request struct {
	Action string `msgpack:"action" default:""`
}

type reply struct {
	Text string `msgpack:"text"`
	PID  int    `msgpack:"pid"`
}

type worker struct{ text string }

func (w worker) Receive(ctx *motet.Context, message any) error {
	if _, ok := message.(request); !ok {
		return motet.ErrUnhandled
	}
	return ctx.Reply(reply{Text: "go " + w.text, PID: os.Getpid()})
}

func run(ctx context.Context, role, argument string) error {
	system, err := motet.Start(ctx, motet.Config{Environment: true})
	if err != nil {
		return err
	}
	defer func() { _ = system.Close(context.Background()) }()
	if role == "worker" {
		err := system.RegisterActor("test.Worker", func(motet.Arguments) (motet.Actor, error) { return worker{argument}, nil })
		if err == nil {
			<-system.Done()
		}
		return err
	}
	child, err := system.Spawn(motet.Props{Type: "test.Worker", Settings: map[string]string{"process.command": argument}}, "worker")
	if err != nil {
		return err
	}
	answer, err := motet.Ask[reply](ctx, child, request{})
	fmt.Println(answer.Text)
	return err
}

func main() {
	motet.Register[request]("test.Request")
	motet.Register[reply]("test.Reply")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := run(ctx, os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}
