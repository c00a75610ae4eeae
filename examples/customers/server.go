package main

import (
	"context"
	"fmt"
	"log"
	"net/http"

	"motet.dev/motet"
)

type Visit struct{ Customer string }
type Visits struct{ Count int }

func main() {
	motet.Register[Visit]("shop.Visit")
	motet.Register[Visits]("shop.Visits")
	system, err := motet.Start(context.Background(), motet.Config{})
	if err != nil {
		log.Fatal(err)
	}
	customers, err := system.Ref("motet.tcp://motet@127.0.0.1:2551/user/customers")
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if visits, err := motet.Ask[Visits](r.Context(), customers, Visit{r.URL.Path[1:]}); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		} else {
			fmt.Fprintln(w, "visit", visits.Count)
		}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:8080", nil))
}
