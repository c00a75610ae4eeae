package motettest

import (
	"fmt"
	"testing"

	"motet.dev/motet"
)

var customers = motet.NewEntity[customer]("customers", onePartition)

type (
	customer interface {
		Visit(*motet.EntityContext) error
		Leave(*motet.EntityContext) error
		Look(*motet.EntityContext) (int, error)
		Show(*motet.EntityContext, func(int) error) error
	}
	// constantCustomer is the first release, and codedCustomer gains a field with a computed default.
	constantCustomer struct {
		plainCustomer
		motet.ConstantDefaults
	}
	plainCustomer struct {
		Visits int  `default:"1"`
		code   *int `msgpack:"-"`
	}
	codedCustomer struct {
		plainCustomer
		Code int
	}
)

func (c *plainCustomer) Visit(*motet.EntityContext) error { c.Visits++; return nil }
func (c *plainCustomer) Leave(ctx *motet.EntityContext) error {
	return ctx.DeleteState()
}
func (c *plainCustomer) Look(*motet.EntityContext) (int, error) { return *c.code, nil }
func (c *plainCustomer) Show(_ *motet.EntityContext, send func(int) error) error {
	return send(*c.code)
}
func (c *plainCustomer) PostStop(*motet.EntityContext) error { return nil }

func TestComputedDefaultIsStoredBeforeACallerSeesIt(t *testing.T) {
	inKit(t, "defaults", func(f *fixture) {
		codes := 0
		withCode := func() customer {
			codes++
			made := &codedCustomer{Code: codes}
			made.code = &made.Code
			return made
		}
		deploy := func(create func() customer) {
			if f.system != nil {
				f.must(f.system.Close(f.ctx)) // which runs the hooks
			}
			f.system = startMember(f, f.ctx)
			f.must(customers.Host(f.system, create))
		}
		do := func(key string, method func(customer, *motet.EntityContext) error) {
			f.must(motet.Do(customers.Get(f.system, key), method).Ask(f.ctx))
		}
		look := func(keys ...string) (seen string) {
			for _, key := range keys {
				seen += fmt.Sprintln(motet.Call(customers.Get(f.system, key), customer.Look).Ask(f.ctx))
			}
			return seen
		}

		deploy(func() customer { return &constantCustomer{plainCustomer: plainCustomer{code: new(int)}} })
		do("old", customer.Visit)
		look("reader")
		deploy(withCode)
		do("gone", customer.Leave)
		do("back", customer.Leave)
		shown := take(opened(motet.CallStream(f.ctx, customers.Get(f.system, "stream"), customer.Show)), 1)
		seen := look("back", "new", "old") + fmt.Sprintln(shown[0], nil)
		deploy(withCode)
		page, err := f.system.StoredKeys(f.ctx, "customers", motet.ListKeys{})
		f.is("[back new old stream] <nil>")(page.Keys, err)
		f.is(seen)(look("back", "new", "old", "stream"))
	})
}

var members = motet.NewEntity[*member]("members", onePartition)

type member struct{ Year int }

func (m *member) Since(*motet.EntityContext) (int, error) { return m.Year, nil }

func TestWhatAFunctionSetsIsStoredEvenIfItIsZero(t *testing.T) {
	inKit(t, "years", func(f *fixture) {
		since := func(key string, year int) (int, error) {
			f.restart()
			f.must(members.Host(f.system, func() *member { return &member{year} }))
			return motet.Call(members.Get(f.system, key), (*member).Since).Ask(f.ctx)
		}
		f.is("0 <nil>")(since("zero", 0))
		f.is("0 <nil>")(since("zero", 2027))
		f.is("2027 <nil>")(since("ada", 2027))
		f.is("2027 <nil>")(since("ada", 2028))
		f.restart()
		f.must(members.Host(f.system, nil))
		f.is("0 <nil>")(motet.Call(members.Get(f.system, "reader"), (*member).Since).Ask(f.ctx))
		page, err := f.system.StoredKeys(f.ctx, "members", motet.ListKeys{})
		f.is("[ada zero] <nil>")(page.Keys, err)
	})
}
