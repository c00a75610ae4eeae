// A service with net/http. services_test.py describes what it does.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"go.opentelemetry.io/otel/baggage"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"motet.dev/motet"
	"motet.dev/motet/motetotel"
)

type printer struct{}

func (printer) Shutdown(context.Context) error { return nil }

func (printer) ExportSpans(_ context.Context, spans []sdk.ReadOnlySpan) error {
	for _, span := range spans {
		fmt.Println("span", span.SpanContext().TraceID(), span.SpanContext().SpanID(), span.Parent().SpanID(), span.Name())
	}
	return nil
}

var tracer = sdk.NewTracerProvider(sdk.WithSyncer(printer{})).Tracer("shop")

// ask asks an actor in a new span.
func ask(ctx context.Context, name string, system *motet.System, path string) (motet.Message, error) {
	ctx, span := tracer.Start(ctx, name)
	defer span.End()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	target, err := system.Ref(path)
	if err != nil {
		return motet.Message{}, err
	}
	return motet.Ask[motet.Message](ctx, target, motet.Message{Type: "shop.Order", Value: "tea"})
}

func run(port, nextClerk string) error {
	system, err := motet.Start(context.Background(), motet.Config{Environment: true, TraceBridge: motetotel.Bridge{}})
	if err != nil {
		return err
	}
	defer system.Close(context.Background())
	clerk, err := system.Spawn(motet.Func(func(ctx *motet.Context, _ any) error {
		receipt, err := ask(ctx, "go query", system, nextClerk)
		if err != nil {
			return err
		}
		return ctx.Reply(receipt)
	}), "clerk")
	if err != nil {
		return err
	}
	fmt.Println("clerk", clerk)

	order := func(response http.ResponseWriter, request *http.Request) {
		customer, _ := baggage.NewMemberRaw("customer", request.FormValue("customer"))
		all, _ := baggage.New(customer)
		receipt, err := ask(baggage.ContextWithBaggage(request.Context(), all), "go request", system, "/user/clerk")
		if err != nil {
			http.Error(response, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprint(response, receipt.Value)
	}
	http.HandleFunc("/order", order)
	http.HandleFunc("/slow", func(response http.ResponseWriter, request *http.Request) {
		fmt.Println("under way")
		_, _ = fmt.Scanln()
		order(response, request)
	})

	ending, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	server := &http.Server{Addr: "127.0.0.1:" + port}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err = <-failed:
	case <-system.Done():
		err = system.WaitClosed()
	case <-ending.Done():
	}
	return errors.Join(err, server.Shutdown(context.Background()))
}

func main() {
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stdout, nil)))
	if err := run(os.Args[1], os.Args[2]); err != nil {
		slog.Error(err.Error())
		os.Exit(1)
	}
}
