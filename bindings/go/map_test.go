package motet

import (
	"context"
	"errors"
	"reflect"
	"strconv"
	"testing"
)

type price struct {
	Amount int64 `msgpack:"amount"`
}

func init() { Register[price]("test.Price") }

func openShop(t *testing.T) (*System, ReplicatedMap) {
	t.Helper()
	system := local(t)
	shop, err := system.ReplicatedMap("shop")
	succeed(t, err)
	return system, shop
}

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	for i, err := range errs {
		if err != nil {
			t.Fatalf("call %d: %v", i+1, err)
		}
	}
}

func wantValue[T any](t *testing.T, of crdt[T], want T) {
	t.Helper()
	if got, err := of.Get(within(t), ConsistencyAll); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%#v, %v; wanted %#v", got, err, want)
	}
}

func wantChange[T any](t *testing.T, changes *Changes[T], want T) {
	t.Helper()
	if got, err := changes.Next(within(t)); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%#v, %v; wanted %#v", got, err, want)
	}
}

// endOf skips the remaining changes.
func endOf[T any](t *testing.T, changes *Changes[T]) (err error) {
	for ctx := within(t); err == nil; {
		_, err = changes.Next(ctx)
	}
	return err
}

func TestEntriesArePutReadAndRemoved(t *testing.T) {
	system, shop := openShop(t)
	ctx := within(t)
	again, err := system.ReplicatedMap("shop")
	succeed(t, err, shop.Put(ctx, "price/bread", price{3}), again.Put(ctx, "price/apples", price{2}),
		shop.Put(ctx, "hours", Message{Type: "motet.ActorIdentity", Value: "any type"}))
	var bread price
	if found, err := again.Get(ctx, "price/bread", &bread); !found || err != nil || bread != (price{3}) {
		t.Fatal(found, err, bread)
	}
	var hours any
	if _, err := shop.Get(ctx, "hours", &hours); err != nil || hours != any(ActorIdentity{Correlation: "any type"}) {
		t.Fatal(err, hours)
	}
	want := []Entry{{"price/apples", price{2}}, {"price/bread", price{3}}}
	if all, err := shop.Entries(ctx, "price/"); err != nil || !reflect.DeepEqual(all, want) {
		t.Fatalf("%#v, %v", all, err)
	}
	succeed(t, shop.Remove(ctx, "price/bread"))
	if found, err := shop.Get(ctx, "price/bread", &bread); found || err != nil {
		t.Fatal(found, err)
	}
	_, err = shop.Get(ctx, "hours", &bread)
	wantCode(t, err, ErrTypeMismatch)
	_, err = shop.Get(ctx, "hours", bread)
	wantCode(t, err, ErrInvalid)
	wantCode(t, shop.Put(ctx, "", price{3}), ErrInvalid)
	wantCode(t, shop.Put(ctx, "hours", nil), ErrInvalid)
	wantCode(t, ReplicatedMap{}.Remove(ctx, "hours"), ErrInvalid)
	for _, name := range []string{"", "a/b"} {
		_, err = system.ReplicatedMap(name)
		wantCode(t, err, ErrBadName)
	}
}

func TestValuesWithOneKeyAreSeparate(t *testing.T) {
	_, shop := openShop(t)
	ctx := context.Background()
	counter, items, paid, note := shop.Counter("a"), shop.Set("a"), shop.Flag("a"), shop.LWWRegister("a")
	succeed(t, shop.Flag("a/below").Set(ctx, true, ConsistencyLocal))
	wantValue(t, paid.crdt, false)
	succeed(t, counter.Add(ctx, -3, ConsistencyMajority), items.Add(ctx, "tea", ""), items.Add(ctx, "milk", ConsistencyLocal),
		items.Remove(ctx, "tea", ConsistencyAll), paid.Set(ctx, true, ConsistencyLocal), note.Set(ctx, "ring", ConsistencyLocal))
	wantValue(t, counter.crdt, -3)
	wantValue(t, items.crdt, []string{"milk"})
	wantValue(t, paid.crdt, true)
	wantValue(t, note.crdt, "ring")
	wantValue(t, shop.Data("a").crdt, MergedData{
		"a", map[string]int64{"a": -3}, map[string][]string{"a": {"milk"}}, []string{"a", "a/below"}, map[string]string{"a": "ring"},
	})
	succeed(t, shop.Data("a").Remove(ctx, ConsistencyLocal))
	wantValue(t, counter.crdt, 0)
	wantCode(t, counter.Add(ctx, 1, "most"), ErrInvalid)
}

func TestAHandlerWaitsForChanges(t *testing.T) {
	system, shop := openShop(t)
	counting := mustSpawn(t, system, "", func(ctx *Context, _ any) error {
		visits := shop.Counter("visits")
		changes, err := visits.Changes(ctx)
		for count := int64(0); err == nil; {
			if count, err = changes.Next(ctx); count == 3 {
				return ctx.Reply(price{count})
			} else if err == nil {
				err = visits.Add(ctx, 1, ConsistencyLocal)
			}
		}
		return err
	})
	_, err := Ask[price](within(t), counting, price{})
	succeed(t, err)
}

func TestChangesEndWithTheReason(t *testing.T) {
	system, shop := openShop(t)
	ctx := within(t)
	invalid, err := shop.Counter("slash/").Changes(ctx)
	succeed(t, err, shop.Put(ctx, "first", price{0}))
	wantCode(t, endOf(t, invalid), ErrInvalid)

	short, cancel := context.WithCancel(ctx)
	left, err := shop.Changes(short, "")
	cancel()
	if succeed(t, err); !errors.Is(endOf(t, left), context.Canceled) {
		t.Fatal(endOf(t, left))
	}

	other, err := system.ReplicatedMap("other")
	succeed(t, err)
	stopped, err := other.Flag("open").Changes(ctx)
	succeed(t, err)
	wantChange(t, stopped, false)
	succeed(t, other.Ref().Stop())
	wantCode(t, endOf(t, stopped), ErrStopped)

	closed, err := shop.Changes(ctx, "")
	succeed(t, err)
	wantChange(t, closed, Entry{"first", price{0}})
	succeed(t, shop.Remove(ctx, "first"))
	wantChange(t, closed, Entry{"first", nil})
	succeed(t, system.Close(ctx))
	wantCode(t, endOf(t, closed), ErrClosed)
}

func TestUnreadChangesAreBounded(t *testing.T) {
	changes := &Changes[int]{key: strconv.Itoa, unread: map[string]int{}}
	for key := 1; key < mostUnread; key++ {
		if !changes.put(key) {
			t.Fatal("full at", key)
		}
	}
	if !changes.put(1) || changes.put(0) {
		t.Fatal("only a new key must be too much")
	}
}
