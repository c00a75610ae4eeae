// The second release of the payments in releases_test.py. Its pay has a currency, and it adds the method refund.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"motet.dev/motet"
)

var accounts = motet.NewEntity[*Account]("accounts")

type (
	Account struct{ Booked map[string]string }
	Payment struct {
		Name     string
		Currency string `default:"EUR"`
	}
	Refund struct{ Name string }
	Plan   struct {
		Name    string
		Seconds int64
	}
)

func (a *Account) Pay(_ *motet.Context, p Payment) (string, error) {
	if a.Booked == nil {
		a.Booked = map[string]string{}
	}
	a.Booked[p.Name] += p.Currency
	return p.Currency, nil
}

func (a *Account) Refund(ctx *motet.Context, r Refund) (string, error) {
	return a.Pay(ctx, Payment{r.Name, "refund"})
}

// PayLater leaves work in the store that the first release does not understand.
func (a *Account) PayLater(ctx *motet.Context, p Plan) (motet.None, error) {
	payment := motet.Call(accounts.Self(ctx), (*Account).Pay, Payment{p.Name, "JPY"})
	return motet.None{}, ctx.Remind(p.Name, payment, motet.After(time.Duration(p.Seconds)*time.Second))
}

// Each line of the input is a key, the name of a payment, and a currency or a method. The output repeats the result.
func main() {
	ctx := context.Background()
	system := must(motet.Start(ctx, motet.Config{}))
	must(0, accounts.Host(system, nil, motet.DurableOptions{Attempts: 1}))
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var key, name, how string
		must(fmt.Sscan(lines.Text(), &key, &name, &how))
		go func(account motet.EntityRef[*Account]) {
			ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
			defer cancel()
			switch how {
			case "refund":
				fmt.Println(name, must(motet.Call(account, (*Account).Refund, Refund{name}).Ask(ctx)))
			case "later":
				must(motet.Call(account, (*Account).PayLater, Plan{name, 10}).Ask(ctx))
				fmt.Println(name, how)
			default:
				fmt.Println(name, must(motet.Call(account, (*Account).Pay, Payment{name, how}).PostForReply(ctx, name)))
			}
		}(accounts.Get(system, key))
	}
	must(0, system.Close(ctx))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
