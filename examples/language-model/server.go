// A chat server. Its argument is the address at which it listens.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

// The messages and the state of a conversation.
type Say struct {
	Text      string
	MaxTokens int
}
type GetHistory struct{}
type History struct{ Turns []Turn }
type Turn struct{ Question, Answer string }

// The messages of model.py.
type Generate struct {
	History   []Turn
	Question  string
	MaxTokens int
}
type Token struct{ Text string }

// conversation describes the entity of one conversation, which asks these models.
func conversation(models *motet.Ref) motet.Props {
	return motet.Func(func(ctx *motet.Context, message any) error {
		history, err := motet.State[History](ctx)
		if err != nil {
			return err
		}
		switch message := message.(type) {
		case GetHistory:
			return ctx.Reply(history)
		case Say:
			return ctx.ReplyStream(func(call context.Context, send func(any) error) error {
				answer, err := relay(call, models, Generate{history.Turns, message.Text, message.MaxTokens}, send)
				if err != nil {
					return err
				}
				// The stream ends only after the commit, so a whole answer is always in the history.
				return ctx.Save(History{append(history.Turns, Turn{message.Text, answer})})
			})
		}
		return motet.ErrUnhandled
	})
}

// relay sends on each token that an actor streams for the message, and returns their whole text.
func relay(ctx context.Context, actor *motet.Ref, message any, send func(any) error) (text string, err error) {
	tokens, err := motet.Stream[Token](ctx, actor, message, motet.StreamOptions{})
	if err != nil {
		return "", err
	}
	defer tokens.Close()
	for tokens.Next() {
		text += tokens.Value().Text
		if err := send(tokens.Value()); err != nil {
			return "", err
		}
	}
	return text, tokens.Err()
}

// serve answers a POST with the tokens of the model, and a GET with the history.
func serve(system *motet.System, r *http.Request, send func(any) error) error {
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	chat, err := system.Entity("conversations", r.URL.Path[1:])
	if err != nil {
		return err
	}
	if r.Method == http.MethodPost {
		say := Say{Text: r.FormValue("text"), MaxTokens: 100}
		if limit, err := strconv.Atoi(r.FormValue("tokens")); err == nil && limit < say.MaxTokens {
			say.MaxTokens = limit
		}
		_, err := relay(ctx, chat, say, send)
		return err
	}
	history, err := motet.Ask[History](ctx, chat, GetHistory{})
	if err != nil {
		return err
	}
	return send(history)
}

func main() {
	motet.Register[Say]("chat.Say")
	motet.Register[GetHistory]("chat.GetHistory")
	motet.Register[History]("chat.History")
	motet.Register[Generate]("chat.Generate")
	motet.Register[Token]("chat.Token")
	system, err := motet.Start(context.Background(), motet.Config{})
	check(err)

	worker := motet.WorkerProcess(motet.Props{Type: "chat.Model"}, []string{"python3", "model.py"}, motet.WorkerProcessOptions{
		HandlerTimeout: 30 * time.Second,
		MaxStreams:     2,
		Environment:    map[string]string{"OMP_NUM_THREADS": "1"}, // the pool uses the other processors
	})
	models, err := system.Spawn(motet.Pool(worker, routing.Balancing{}, routing.Instances(2)), "models")
	check(err)
	// The pool comes first, so that this server takes over conversations only when it has a model that runs.
	_, err = system.Host("conversations", motet.Durable(conversation(models), motet.DurableOptions{}), motet.EntityOptions{})
	check(err)

	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		send := func(value any) error {
			defer w.(http.Flusher).Flush()
			return json.NewEncoder(w).Encode(value)
		}
		// An error can come after the first tokens, when the status has been sent. So it is the last line.
		if err := serve(system, r, send); err != nil {
			_ = send(map[string]string{"Error": err.Error()}) // fails only if the client has left
		}
	})

	ending, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	server := http.Server{Addr: os.Args[1], ReadHeaderTimeout: time.Minute}
	go func() { check(server.ListenAndServe()) }()
	select {
	case <-ending.Done(): // first the requests of this server finish, then those that others have sent here
		check(server.Shutdown(context.Background()))
		check(system.Close(context.Background()))
	case <-system.Done():
		check(system.WaitClosed())
	}
}

func check(err error) {
	if err != nil && err != http.ErrServerClosed {
		log.Fatal(err)
	}
}
