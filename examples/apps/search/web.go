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

// handle gives each request a deadline, a span and its customer, and sends the result as JSON.
func handle(system *motet.System, path string, serve func(context.Context, string, *http.Request) (any, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
		defer cancel()
		var result any
		ctx, span, err := system.StartSpan(ctx, path)
		if err == nil {
			result, err = serve(ctx, r.FormValue("customer"), r)
			span.End(err)
		}
		w.Header().Set("Content-Type", "application/json")
		if err != nil {
			status := http.StatusServiceUnavailable // The client can repeat its request.
			if errors.Is(err, motet.ErrRefusal) || errors.Is(err, motet.ErrBadName) {
				status = http.StatusBadRequest
			}
			w.WriteHeader(status)
			result = map[string]string{"Error": err.Error()}
		}
		_ = json.NewEncoder(w).Encode(result) // fails only if the client has left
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
	handle(system, "/account", func(ctx context.Context, customer string, r *http.Request) (any, error) {
		if r.Method == http.MethodPost {
			return GetCustomer(system, customer).Upload(ctx, r.FormValue("id"), r.FormValue("text"))
		}
		return GetCustomer(system, customer).Bill(ctx)
	})
	handle(system, "/search", func(ctx context.Context, customer string, r *http.Request) (any, error) {
		hits, err := GetIndex(system, customer).Find(ctx, r.FormValue("text"))
		return append([]Hit{}, hits...), err // An empty list must not become null.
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
