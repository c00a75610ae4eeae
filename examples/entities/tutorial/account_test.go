package main

import (
	"context"
	"errors"
	"testing"

	"motet.dev/motet"
	"motet.dev/motet/motettest"
)

func startNode(ctx context.Context) *motet.System {
	settings := map[string]string{"cluster.url": "sqlite:test.db", "log.level": "off"}
	return must(motet.Start(ctx, motet.Config{Settings: settings}))
}

func startBank(t *testing.T, ctx context.Context) {
	if err := Accounts.Host(startNode(ctx), nil); err != nil {
		t.Fatal(err)
	}
}

func TestDepositsSurviveACrash(t *testing.T) {
	for seed := range uint64(10) {
		t.Log("seed", seed)
		motettest.Run(t, seed, func(ctx context.Context, kit *motettest.Kit) {
			startBank(t, ctx)                          // node 1
			ada := Accounts.Get(startNode(ctx), "ada") // node 2, the teller
			deposit := motet.CallWith(ada, (*Account).Deposit, Sum{10})
			expectBalance := func(depositID string, expected int64) {
				receipt := must(deposit.WithIdempotencyKey(depositID).Ask(ctx))
				if receipt.Balance != expected {
					t.Fatalf("Ada has %d, not %d", receipt.Balance, expected)
				}
			}
			kit.StoreFaults(0.1)
			expectBalance("first", 10)
			expectBalance("second", 20)

			kit.Crash(1)
			startBank(t, ctx)
			expectBalance("second", 20) // the same id, so it must not count again
			expectBalance("third", 30)

			withdrawal := motet.CallWith(ada, (*Account).Withdraw, Sum{1000})
			if _, err := withdrawal.WithIdempotencyKey("too much").Ask(ctx); !errors.Is(err, ErrNoFunds) {
				t.Fatal("the withdrawal was not refused:", err)
			}
			expectBalance("fourth", 40) // the refusal has changed nothing
		})
	}
}
