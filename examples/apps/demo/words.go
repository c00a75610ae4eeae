// Hosts an entity for each word. words.cpp and Words.java do the same, so the three share the words.
package main

import (
	"context"
	"log"

	"motet.dev/motet"
)

var Words = motet.NewEntity[*Word]("words")

type Word struct{ Count int64 }
type Addition struct{ Times int64 }

func (w *Word) Add(_ *motet.Context, a Addition) (motet.None, error) {
	w.Count += a.Times
	return motet.None{}, nil
}

func (w *Word) Language(*motet.Context, motet.None) (string, error) { return "Go", nil }

func main() {
	system, err := motet.Start(context.Background(), motet.Config{})
	check(err)
	check(Words.Host(system, nil, motet.DurableOptions{PublishState: true}))
	check(system.WaitClosed())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
