package main

import (
	"context"
	"fmt"
	"log"

	"motet.dev/motet"
)

type Image struct{ Pixels motet.Array[float32] }

type Dark struct{ Count int64 }

func count(ctx *motet.Context, image any) error {
	var dark Dark
	for _, pixel := range image.(Image).Pixels.Data {
		if pixel == 0 {
			dark.Count++
		}
	}
	return ctx.Reply(dark)
}

func main() {
	motet.Register[Image]("model.Image")
	motet.Register[Dark]("model.Dark")
	ctx := context.Background()
	settings := map[string]string{"log.level": "error"}
	server, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(server.Close(ctx)) }()
	camera, err := motet.Start(ctx, motet.Config{Settings: settings})
	check(err)
	defer func() { check(camera.Close(ctx)) }()

	_, err = server.Spawn(motet.Func(count), "model")
	check(err)
	model, err := camera.Ref(server.Address() + "/user/model")
	check(err)
	image := Image{motet.Array[float32]{Shape: []int{1000, 1000}, Data: make([]float32, 1000*1000)}}
	dark, err := motet.Ask[Dark](ctx, model, image)
	check(err)
	fmt.Println(dark.Count, "dark pixels")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
