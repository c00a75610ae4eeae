// The Go peer of the polyglot test. It serves requests, or runs as the active side against another peer.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"motet.dev/motet"
)

type echo struct {
	Value any `msgpack:"value"`
}

type fail struct{}

type stop struct{}

type written struct {
	By string `msgpack:"by"`
}

type spawn struct{}

type spawned struct {
	Ref *motet.Ref `msgpack:"ref"`
}

type run struct {
	Target *motet.Ref `msgpack:"target"`
}

type report struct {
	OK    bool   `msgpack:"ok"`
	Error string `msgpack:"error"`
}

type finish struct {
	Ticket string `msgpack:"ticket"`
}

func init() {
	motet.Register[echo]("peer.Echo")
	motet.Register[fail]("peer.Fail")
	motet.Register[stop]("peer.Stop")
	motet.Register[written]("peer.Written")
	motet.Register[spawn]("peer.Spawn")
	motet.Register[spawned]("peer.Spawned")
	motet.Register[run]("peer.Run")
	motet.Register[report]("peer.Report")
	motet.Register[finish]("peer.Finish")
}

// peer is the passive side; its children are peers too.
type peer struct{}

func (p peer) Receive(ctx *motet.Context, message any) error {
	switch message := message.(type) {
	case echo:
		return ctx.Reply(message)
	case fail:
		return fmt.Errorf("boom-go")
	case stop:
		return ctx.Stop()
	case spawn:
		child, err := ctx.Spawn(motet.Props{New: func() motet.Actor { return peer{} }}, "")
		if err != nil {
			return err
		}
		return ctx.Reply(spawned{Ref: child})
	case run:
		requester := ctx.Sender()
		_, err := ctx.Spawn(motet.Props{New: func() motet.Actor {
			return &runner{target: message.Target, requester: requester}
		}}, "")
		return err
	case finish:
		tickets, err := ctx.System().Ref("/system/tickets")
		if err != nil {
			return err
		}
		return tickets.TellAs(ctx, ctx.Sender(), motet.FinishSpan{Ticket: message.Ticket})
	}
	return motet.ErrUnhandled
}

func main() {
	ctx, done := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer done()
	if err := serve(ctx); err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "peer:", err)
		os.Exit(1)
	}
}

func serve(ctx context.Context) error {
	settings, err := motet.ParseArguments(os.Args[1:])
	if err != nil {
		return err
	}
	system, err := motet.Start(ctx, motet.Config{Environment: true, Settings: settings})
	if err != nil {
		return err
	}
	defer func() { _ = system.Close(context.Background()) }()
	subscriber, err := system.Spawn(motet.Props{New: func() motet.Actor { return peer{} }}, "peer")
	if err != nil {
		return err
	}
	topic, err := system.Topic("peers")
	if err != nil {
		return err
	}
	makePeer := func(motet.Arguments) (motet.Actor, error) { return peer{}, nil }
	if err := system.RegisterActor("peer.Peer", makePeer); err != nil {
		return err
	}
	board, err := system.ReplicatedMap("board")
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := system.Cluster().WaitUp(limited); err != nil {
		return err
	}
	if err := topic.Subscribe(limited, subscriber); err != nil {
		return err
	}
	if err := board.Put(limited, "languages/go", written{"go"}); err != nil {
		return err
	}
	if err := board.Counter("sum").Add(limited, 300, motet.ConsistencyLocal); err != nil {
		return err
	}
	fmt.Println("ready", system.Address())
	<-system.Done()
	return nil
}
