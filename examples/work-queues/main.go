package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"motet.dev/motet"
)

type Send struct{ To string }

type Sent struct{ To string }

func main() {
	motet.Register[Send]("mail.Send")
	motet.Register[Sent]("mail.Sent")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error"}
	queue := motet.WorkQueue("mailers", motet.WorkQueueOptions{})
	first, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	mails, err := first.Spawn(queue, "mails")
	check(err)
	check(mails.Post(ctx, Send{"Ada"}, "welcome-ada"))
	fmt.Println("the job is stored")
	check(first.Close(ctx))

	second, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(second.Close(ctx)) }()
	_, err = second.Spawn(queue, "mails")
	check(err)
	done := make(chan string, 1)
	mailer, err := second.Spawn(motet.Func(func(ctx *motet.Context, job any) error {
		to := job.(Send).To
		err := ctx.Reply(Sent{to}) // ends the job
		done <- to
		return err
	}), "mailer")
	check(err)
	mailers, err := second.Service("mailers")
	check(err)
	check(mailers.Add(ctx, mailer))
	select {
	case to := <-done:
		fmt.Println("sent to", to)
	case <-ctx.Done():
		check(ctx.Err())
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
