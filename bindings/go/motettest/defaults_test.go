package motettest

import (
	"fmt"
	"testing"

	"motet.dev/motet"
)

var customers = motet.NewEntity[customer]("customers")

type (
	customer interface {
		Visit(*motet.Context, none) (none, error)
		Leave(*motet.Context, none) (none, error)
		Look(*motet.Context, none) (int, error)
		Show(*motet.Context, none, func(int) error) error
	}
	// plainCustomer is the first release, and codedCustomer gains a field with a computed default.
	plainCustomer struct {
		Visits int
		code   *int
	}
	codedCustomer struct {
		plainCustomer
		Code int
	}
)

func (c *plainCustomer) Visit(*motet.Context, none) (none, error) { c.Visits++; return none{}, nil }
func (c *plainCustomer) Leave(ctx *motet.Context, _ none) (none, error) {
	return none{}, ctx.DeleteState()
}
func (c *plainCustomer) Look(*motet.Context, none) (int, error) { return *c.code, nil }
func (c *plainCustomer) Show(_ *motet.Context, _ none, send func(int) error) error {
	return send(*c.code)
}
func (c *plainCustomer) PostStop(*motet.Context) error { return nil }

func TestComputedDefaultIsStoredBeforeACallerSeesIt(t *testing.T) {
	durably(t, "defaults", 1, func(f *fixture) {
		b, codes := &club{bank: bank{fixture: f}}, 0
		withCode := func() customer {
			codes++
			made := &codedCustomer{Code: codes}
			made.code = &made.Code
			return made
		}
		deploy := func(create func() customer) {
			if b.system != nil {
				b.must(b.system.Close(b.ctx)) // which runs the hooks
			}
			b.system = startMember(b, b.ctx)
			b.must(customers.Host(b.system, create, motet.EntityOptions{Partitions: 1}))
		}
		do := func(key string, method func(customer, *motet.Context, none) (none, error)) {
			b.must(errorOf(motet.Call(customers.Get(b.system, key), method, none{}).Ask(b.ctx)))
		}
		look := func(keys ...string) (seen string) {
			for _, key := range keys {
				seen += fmt.Sprintln(motet.Call(customers.Get(b.system, key), customer.Look, none{}).Ask(b.ctx))
			}
			return seen
		}

		deploy(func() customer { return &plainCustomer{Visits: 1, code: new(int)} })
		do("old", customer.Visit)
		look("reader")
		deploy(withCode)
		do("gone", customer.Leave)
		do("back", customer.Leave)
		shown := take(opened(motet.CallStream(b.ctx, customers.Get(b.system, "stream"), customer.Show, none{}, motet.StreamOptions{})), 1)
		seen := look("back", "new", "old") + fmt.Sprintln(shown[0], nil)
		deploy(withCode)
		page, err := b.system.StoredKeys(b.ctx, "customers", motet.ListKeys{})
		b.is("[back new old stream] <nil>")(page.Keys, err)
		b.is(seen)(look("back", "new", "old", "stream"))
	})
}
