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

//go:embed page.html
var page []byte

// After each other error, the client can repeat its request.
var refusals = map[motet.Code]int{
	motet.CodeInvalid:       http.StatusBadRequest,
	motet.CodeBadName:       http.StatusBadRequest,
	motet.CodeAlreadyExists: http.StatusConflict,
	motet.CodeTooLarge:      http.StatusForbidden,
}

// handle gives each request a deadline, a span and its customer. The response has a line of JSON for each value that is sent.
func handle(system *motet.System, path string, serve func(context.Context, *motet.Ref, *http.Request, func(any) error) error) {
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
			var customer *motet.Ref
			if customer, err = system.Entity("customers", r.FormValue("customer")); err == nil {
				err = serve(ctx, customer, r, send)
			}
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
	system, err := motet.Start(context.Background(), motet.Config{})
	check(err)

	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { _, _ = w.Write(page) })
	handle(system, "/account", func(ctx context.Context, customer *motet.Ref, r *http.Request, send func(any) error) error {
		var request any = GetBill{}
		if r.Method == http.MethodPost {
			request = Upload{ID: r.FormValue("id"), Text: r.FormValue("text")}
		}
		bill, err := motet.Ask[Bill](ctx, customer, request)
		if err != nil {
			return err
		}
		return send(bill)
	})
	handle(system, "/search", func(ctx context.Context, customer *motet.Ref, r *http.Request, send func(any) error) error {
		hits, err := motet.Stream[Hit](ctx, customer, Query{Text: r.FormValue("text")}, motet.StreamOptions{})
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
