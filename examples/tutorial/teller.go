package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"motet.dev/motet"
)

func main() {
	config := motet.Config{Settings: map[string]string{"log.level": "warning"}}
	system := must(motet.Start(context.Background(), config))
	ada := Accounts.Get(system, "ada")
	deposit := motet.Call(ada, (*Account).Deposit, Sum{10})
	for {
		id := make([]byte, 16)
		must(rand.Read(id))
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		receipt := must(deposit.PostForReply(ctx, fmt.Sprintf("%x", id)))
		cancel()
		fmt.Printf("Ada has %d (%s)\n", receipt.Balance, receipt.ServedBy)
		time.Sleep(time.Second)
	}
}
