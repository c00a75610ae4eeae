// Reads a stream from a worker process. The arguments are its command.
package main

import (
	"context"
	"os"
	"time"

	"motet.dev/motet"
)

type token struct {
	Data []byte `msgpack:"data"`
}

func main() {
	motet.Register[token]("bench.Token")
	system := must(motet.Start(context.Background(), motet.Config{Settings: map[string]string{"log.level": "error"}}))
	model := must(system.Spawn(motet.WorkerProcess(motet.Props{Type: "bench.Model"}, os.Args[1:], motet.WorkerProcessOptions{}), ""))
	answer(map[string]scenario{"stream": together(1, func(r *round) {
		ctx, cancel := context.WithTimeout(context.Background(), r.duration+time.Minute)
		defer cancel()
		tokens := must(motet.Stream[token](ctx, model, token{[]byte{}}, motet.StreamOptions{}))
		defer tokens.Close()
		for tokens.Next() && r.count(1) {
		}
		check(tokens.Err())
		r.finish()
	})})
}
