package main

import (
	"context"
	"fmt"
	"log"
	"net/http"

	"motet.dev/motet"
)

type Visit struct{}
type Visits struct{ Count int }

func main() {
	motet.Register[Visit]("shop.Visit")
	motet.Register[Visits]("shop.Visits")
	settings := map[string]string{"cluster.url": "sqlite:shop.db"}
	system, err := motet.Start(context.Background(), motet.Config{Settings: settings})
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if customer, err := system.Entity("customers", r.URL.Path[1:]); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else if visits, err := motet.Ask[Visits](r.Context(), customer, Visit{}); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		} else {
			fmt.Fprintln(w, "visit", visits.Count)
		}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:8080", nil))
}
