// The program of puppet.py in Go: puppet SOCKET.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"motet.dev/motet"
)

type (
	Do struct {
		Job  int64
		Load string
	}
	Note      struct{ Text string }
	Arguments struct {
		Spawn int64 `msgpack:"spawn"`
	}
	Puppet struct{ token, spawn int64 }
)

var (
	system  *motet.System
	tokens  atomic.Int64
	spawned sync.Map // of references, by path
)

func main() {
	motet.Register[Do]("whole.Do")
	motet.Register[Note]("whole.Note")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	system = must(motet.Start(ctx, motet.Config{Environment: true}))
	check(system.RegisterActor("whole.Puppet", func(encoded motet.Arguments) (motet.Actor, error) {
		var arguments Arguments
		err := encoded.Decode(&arguments)
		return &Puppet{tokens.Add(1), arguments.Spawn}, err
	}))
	observer := motet.Props{New: func() motet.Actor { return &Puppet{tokens.Add(1), 0} }}
	check(motet.SubscribeTo[motet.DeadLetter](must(system.Spawn(observer, "observer"))))
	fmt.Println(system.Address())
	go func() {
		for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
			go converse(nil, orders.Text(), "order")
		}
	}()
	<-system.Done()
}

func (p *Puppet) PreStart(actor *motet.Context) error {
	return converse(actor, p.token, "start", p.spawn, actor.Self())
}

func (p *Puppet) PreRestart(actor *motet.Context, _ *motet.Error) error {
	return converse(actor, p.token, "pre_restart", "")
}

func (p *Puppet) PostStop(actor *motet.Context) error {
	return converse(actor, p.token, "post_stop", "")
}

func (p *Puppet) Receive(actor *motet.Context, message any) error {
	switch it := message.(type) {
	case Do:
		return converse(actor, p.token, "do", it.Job, pathOf(actor.Sender()))
	case Note:
		return converse(actor, p.token, "note", it.Text)
	case motet.Terminated:
		return converse(actor, p.token, "terminated", it.Ref, it.ExistenceConfirmed, it.AddressTerminated)
	case motet.DeadLetter:
		return converse(actor, p.token, "dead_letter", it.Type, it.Trace, it.Cause)
	}
	return nil
}

func converse(actor *motet.Context, words ...any) (last error) {
	connection := must(net.Dial("unix", os.Args[1]))
	defer connection.Close()
	for commands := bufio.NewScanner(connection); ; {
		texts := make([]string, len(words))
		for i, word := range words {
			texts[i] = strings.ReplaceAll(fmt.Sprint(word), "\n", " ")
		}
		fmt.Fprintln(connection, strings.Join(texts, "\t"))
		switch {
		case !commands.Scan():
			return nil
		case commands.Text() == "fail":
			return errors.New("scripted")
		case commands.Text() == "raise":
			return last
		}
		result, err := obey(actor, strings.Split(commands.Text(), "\t"))
		if words = []any{"OK", result}; err != nil {
			last, words = err, []any{codeOf(err), codeOf(err).Retriable(), err}
		}
	}
}

func obey(actor *motet.Context, it []string) (any, error) {
	ctx, spawn := context.Background(), system.Spawn
	if actor != nil {
		ctx, spawn = actor, actor.Spawn
	}
	ref := func() *motet.Ref {
		if it[1] == ".." {
			return actor.Parent()
		} else if known, ok := spawned.Load(it[1]); ok {
			return known.(*motet.Ref)
		}
		return must(system.Ref(it[1]))
	}
	switch it[0] {
	case "spawn":
		props := motet.Props{Type: "whole.Puppet", Arguments: Arguments{number(it[2])}, Settings: map[string]string{}}
		for i := 3; i < len(it); i += 2 {
			props.Settings[it[i]] = it[i+1]
		}
		child, err := spawn(props, it[1])
		spawned.Store(pathOf(child), child)
		return pathOf(child), err
	case "tell":
		return codeOf(ref().Tell(motet.WithTrace(ctx, must(motet.ParseTrace(it[4]))), message(it))), nil
	case "ask":
		ctx, cancel := context.WithTimeout(motet.WithTrace(ctx, must(motet.ParseTrace(it[4]))), seconds(it[5]))
		defer cancel()
		reply, err := motet.Ask[any](ctx, ref(), message(it))
		routees, _ := reply.(motet.Routees)
		return len(routees.Routees), err
	case "graceful_stop":
		ctx, cancel := context.WithTimeout(ctx, seconds(it[2]))
		defer cancel()
		return "", ref().GracefulStop(ctx, motet.PoisonPill{})
	case "sleep":
		time.Sleep(seconds(it[1]))
		return "", nil
	case "timer":
		return "", actor.Timer(number(it[1]), seconds(it[4]), message(it))
	case "periodic_timer":
		return "", actor.PeriodicTimer(number(it[1]), seconds(it[4]), seconds(it[4]), message(it))
	case "watch":
		return "", actor.Watch(ref())
	case "unwatch":
		return "", actor.Unwatch(ref())
	case "stop":
		return "", ref().Stop()
	case "child":
		return pathOf(actor.Child(it[1])), nil
	case "stash":
		return "", actor.Stash()
	case "unstash":
		return actor.UnstashAll(), nil
	case "reply":
		return codeOf(actor.Reply(Note{"done"})), nil
	case "alive":
		return "", system.CheckAlive()
	case "ready":
		return "", system.CheckReady()
	case "metrics":
		return system.Metrics(), nil
	}
	panic(it)
}

func message(command []string) any {
	switch value := command[3]; command[2] {
	case "do":
		job, size, _ := strings.Cut(value, " ")
		return Do{number(job), strings.Repeat("x", int(number(size)))}
	case "note":
		return Note{value}
	case "adjust":
		return motet.AdjustPoolSize{Change: number(value)}
	case "routees":
		return motet.GetRoutees{}
	case "broadcast_pill":
		return motet.Broadcast{Message: motet.PoisonPill{}}
	}
	return motet.PoisonPill{}
}

func codeOf(err error) motet.Code {
	if failure, ok := errors.AsType[*motet.Error](err); ok {
		return failure.Code
	}
	check(err)
	return motet.CodeOK
}

func pathOf(ref *motet.Ref) string {
	if ref == nil {
		return ""
	}
	return ref.String()
}

func number(text string) int64 { return must(strconv.ParseInt(text, 10, 64)) }

func seconds(text string) time.Duration { return must(time.ParseDuration(text + "s")) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
