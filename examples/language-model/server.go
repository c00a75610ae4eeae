// A chat server. Its argument is the address at which it listens.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/routing"
)

var Chats, Models = motet.NewEntity[*Chat]("chats"), motet.NewEntity[Model]("models")

type Model interface {
	Generate(*motet.Context, Prompt, func(string) error) error
}
type Prompt struct{ Lines []motet.Row[int64, Line] }
type Line struct{ Role, Text, Status string }
type Chat struct {
	Answering bool
	Lines     motet.RowList[Line]
}

func (c *Chat) Say(ctx *motet.Context, line Line) (string, error) {
	c.End(ctx, motet.None{})
	c.Answering = true
	c.Lines.Append(ctx, line) // An error drops the whole step, so one check at the end is enough.
	lines, _ := c.Lines.Last(ctx, 20, 0)
	answer, end := motet.StreamTask(Models, Model.Generate, Prompt{lines}), motet.Call(Chats.Self(ctx), (*Chat).End, motet.None{})
	return ctx.StartTask("answer", answer, motet.Done(end), motet.Failed(end), motet.TaskOptions{Attempts: 3})
}

func (c *Chat) End(ctx *motet.Context, none motet.None) (motet.None, error) {
	words, err := motet.Outcome[[]string](ctx)
	status := "whole"
	if err != nil { // The task has failed, or still runs.
		words, _ = motet.Progress[string](ctx, "answer")
		status = "cut"
	}
	if c.Answering {
		c.Lines.Append(ctx, Line{"assistant", strings.Join(words, ""), status})
	}
	c.Answering = false
	return none, ctx.CancelTask("answer")
}

func serve(chat motet.EntityRef[*Chat], w http.ResponseWriter, r *http.Request) (err error) {
	switch ctx := r.Context(); r.Method + " " + r.URL.Path {
	case "POST /say":
		_, err = motet.Call(chat, (*Chat).Say, Line{"user", r.FormValue("text"), "whole"}).PostForReply(ctx, r.FormValue("id"))
	case "POST /stop":
		_, err = motet.Call(chat, (*Chat).End, motet.None{}).Ask(ctx)
	case "GET /lines":
		after, _ := strconv.ParseInt(r.Header.Get("Last-Event-ID"), 10, 64)
		lines, err := motet.FollowRows[Line](ctx, chat, "lines", after)
		return sendEvents(w, lines, err)
	case "GET /answer":
		words, err := motet.FollowProgress[string](ctx, chat, "answer")
		return sendEvents(w, words, err)
	default:
		http.NotFound(w, r)
	}
	return err
}

func sendEvents[V any](w http.ResponseWriter, rows *motet.Items[motet.Row[int64, V]], err error) error {
	w.Header().Set("Content-Type", "text/event-stream")
	for err == nil && rows.Next() { // If the stream ends, the browser opens it again.
		fmt.Fprintf(w, "id: %d\ndata: %s\n\n", rows.Value().ID, must(json.Marshal(rows.Value().Value)))
		w.(http.Flusher).Flush()
	}
	return err
}

func main() {
	system := must(motet.Start(context.Background(), motet.Config{Settings: map[string]string{"shutdown.on-sigterm": "on"}}))
	options := motet.WorkerProcessOptions{MaxStreams: 1, HandlerTimeout: 30 * time.Second}
	worker := motet.WorkerProcess(motet.Props{Type: "Model"}, []string{"python3", "model.py"}, options)
	must(system.Spawn(motet.Tasks(motet.Pool(worker, routing.Balancing{}, routing.Instances(2)), 2, motet.TasksOptions{}), "models"))
	must(0, Chats.Host(system, nil, motet.DurableOptions{Followed: []string{"lines", "progress"}}))
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if err := serve(Chats.Get(system, r.FormValue("chat")), w, r); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	go func() { log.Fatal(http.ListenAndServe(os.Args[1], nil)) }()
	must(0, system.WaitClosed())
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
