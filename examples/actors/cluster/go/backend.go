// The backend of the cluster example in Go. It registers at every frontend of the cluster, and converts text to upper
// case.
//
//	backend [--key=value ...]
//
// Settings come from the environment (MOTET_*) and then from the arguments.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"motet.dev/motet"
)

type register struct {
	Language string `json:"language"`
}

type job struct {
	ID   int64  `json:"id"`
	Text string `json:"text"`
}

type result struct {
	ID       int64  `json:"id"`
	Text     string `json:"text"`
	Language string `json:"language"`
}

func init() {
	motet.Register[register]("text.Register")
	motet.Register[job]("text.Job")
	motet.Register[result]("text.Result")
}

type backend struct {
	// upper is the default full case conversion of Unicode, which is the same in every language: "ß" becomes "SS".
	upper cases.Caser
}

func (b *backend) PreStart(ctx *motet.Context) error {
	return ctx.System().Events().Subscribe(ctx.Self(), "cluster")
}

func (b *backend) Receive(ctx *motet.Context, message any) error {
	switch message := message.(type) {
	case motet.ClusterState:
		for _, member := range message.Members {
			if member.Status == "up" {
				b.greet(ctx, member)
			}
		}
	case motet.MemberUp:
		b.greet(ctx, message.Member)
	case motet.ClusterEvent:
	case job:
		return ctx.Reply(result{ID: message.ID, Text: b.upper.String(message.Text), Language: "go"})
	default:
		return motet.ErrUnhandled
	}
	return nil
}

// greet registers at a member that is a frontend.
func (b *backend) greet(ctx *motet.Context, member motet.Member) {
	if !member.HasRole("frontend") {
		return
	}
	frontend, err := ctx.System().Ref(member.Address + "/user/frontend")
	if err == nil {
		err = frontend.Tell(ctx, register{Language: "go"})
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "registering:", err)
	}
}

func run() error {
	settings, err := motet.ParseArguments(os.Args[1:])
	if err != nil {
		return err
	}
	// When this context ends, the system leaves the cluster and closes.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	if err != nil {
		return err
	}
	_, err = system.Spawn(motet.Props{New: func() motet.Actor {
		return &backend{upper: cases.Upper(language.Und)}
	}}, "backend")
	if err == nil {
		joining, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		err = system.Cluster().WaitUp(joining)
	}
	if err == nil {
		fmt.Println("ready", system.Address())
		return system.WaitClosed()
	}
	_ = system.Close(context.Background())
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "backend:", err)
		os.Exit(1)
	}
}
