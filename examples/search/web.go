// The HTTP server. Its argument is the address at which it listens.
package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"motet.dev/motet"
)

type Upload struct{ Customer, ID, Text string }
type GetBill struct{ Customer string }
type Bill struct{ Documents, Quota, Cents int64 }
type Query struct{ Customer, Text string }
type Hit struct {
	ID, Text string
	Score    float64
}

//go:embed page.html
var page []byte

// After each other error, the client can repeat its request.
var refusals = map[motet.Code]int{
	motet.CodeInvalid:       http.StatusBadRequest,
	motet.CodeAlreadyExists: http.StatusConflict,
	motet.CodeTooLarge:      http.StatusForbidden,
}

// handle gives each request a deadline and a span. The response has one line of JSON for each value that is sent.
func handle(system *motet.System, path string, serve func(context.Context, *http.Request, func(any) error) error) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
		defer cancel()
		w.Header().Set("Content-Type", "application/x-ndjson")
		send := func(value any) error {
			defer w.(http.Flusher).Flush()
			return json.NewEncoder(w).Encode(value)
		}
		ctx, span, err := system.StartSpan(ctx, path)
		if err == nil {
			err = serve(ctx, r, send)
			span.End(err)
		}
		if err != nil {
			status := http.StatusServiceUnavailable
			if failure := (*motet.Error)(nil); errors.As(err, &failure) && refusals[failure.Code] != 0 {
				status = refusals[failure.Code]
			}
			w.WriteHeader(status)
			_ = send(map[string]string{"Error": err.Error()}) // fails only if the client has left
		}
	})
}

func check(err error) {
	if err != nil && err != http.ErrServerClosed {
		log.Fatal(err)
	}
}

func main() {
	motet.Register[Upload]("search.Upload")
	motet.Register[GetBill]("search.GetBill")
	motet.Register[Bill]("search.Bill")
	motet.Register[Query]("search.Query")
	motet.Register[Hit]("search.Hit")
	system, err := motet.Start(context.Background(), motet.Config{Environment: true})
	check(err)

	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { _, _ = w.Write(page) })
	handle(system, "/account", func(ctx context.Context, r *http.Request, send func(any) error) error {
		var request any = GetBill{r.FormValue("customer")}
		if r.Method == http.MethodPost {
			request = Upload{r.FormValue("customer"), r.FormValue("id"), r.FormValue("text")}
		}
		customer, err := system.Entity("customers", r.FormValue("customer"))
		if err != nil {
			return err
		}
		bill, err := motet.Ask[Bill](ctx, customer, request)
		if err != nil {
			return err
		}
		return send(bill)
	})
	handle(system, "/search", func(ctx context.Context, r *http.Request, send func(any) error) error {
		customer, err := system.Entity("customers", r.FormValue("customer"))
		if err != nil {
			return err
		}
		hits, err := motet.Stream[Hit](ctx, customer, Query{r.FormValue("customer"), r.FormValue("text")}, motet.StreamOptions{})
		if err != nil {
			return err
		}
		defer hits.Close()
		for hits.Next() {
			if err := send(hits.Value()); err != nil {
				return err
			}
		}
		return hits.Err()
	})

	ending, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	server := http.Server{Addr: os.Args[1], ReadHeaderTimeout: time.Minute}
	go func() { check(server.ListenAndServe()) }()
	select {
	case <-ending.Done():
		check(server.Shutdown(context.Background()))
		check(system.Close(context.Background()))
	case <-system.Done():
		check(system.WaitClosed())
	}
}
