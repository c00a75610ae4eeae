// Hosts the boxes of values_test.py until the end of its input.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"motet.dev/motet"
)

type (
	Color string
	Point struct {
		X     int64
		Label string
	}
	Shape  interface{ isShape() }
	Circle struct{ Radius float64 }
	Path   struct{ Points []Point }

	Sample struct {
		Flag                         bool
		Count                        int64
		Digest                       uint64
		Real                         float64
		Single                       float32
		Text                         string
		Data                         []byte
		At, Far                      time.Time
		Pause                        time.Duration
		Day, Clock, Local, ID, Price string
		Color                        Color
		Note                         *string
		Tags                         []string
		Names                        map[int64]string
		Board                        map[[2]int64]string
		Visits                       map[Point]int64
		Shape                        Shape
		Extras                       map[string]any
	}
	Box struct {
		Sample  *Sample
		History motet.RowList[Sample]
	}
)

func (Circle) isShape() {}
func (Path) isShape()   {}

func (b *Box) Put(ctx *motet.EntityContext, given struct{ Sample Sample }) error {
	b.Sample = &given.Sample
	_, err := b.History.Append(ctx, given.Sample)
	return err
}

func (b *Box) Get(ctx *motet.EntityContext) ([]Sample, error) {
	if b.Sample == nil {
		return nil, nil
	}
	row, _, err := b.History.Get(ctx, 1)
	return []Sample{*b.Sample, row}, err
}

func main() {
	motet.RegisterEnum[Color]("red", "lightBlue")
	motet.RegisterUnion[Shape](Circle{}, Path{})
	boxes := motet.NewEntity[*Box]("boxes", motet.ClassOptions{PublishState: true, Partitions: 1})
	system, err := motet.Start(context.Background(), motet.Config{})
	check(err)
	check(boxes.Host(system, nil))
	fmt.Println("ready")
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	check(system.Close(context.Background()))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
