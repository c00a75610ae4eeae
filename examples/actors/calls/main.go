package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"time"

	"motet.dev/motet"
)

type Line struct{ Text string }

type Word struct{ Text string }

func split(ctx *motet.Context, line any) error {
	return ctx.ReplyStream(func(_ context.Context, send func(any) error) error {
		for text := range strings.FieldsSeq(line.(Line).Text) {
			if err := send(Word{text}); err != nil {
				return err
			}
		}
		return nil
	})
}

func main() {
	motet.Register[Line]("text.Line")
	motet.Register[Word]("text.Word")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	settings := map[string]string{"log.level": "error"}
	system, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(system.Close(ctx)) }()

	splitter, err := system.Spawn(motet.Func(split), "splitter")
	check(err)
	words, err := motet.Stream[Word](ctx, splitter, Line{"one by one"}, motet.StreamOptions{})
	check(err)
	defer words.Close()
	for words.Next() {
		fmt.Println(words.Value().Text)
	}
	check(words.Err())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
