package motet

import (
	"reflect"
	"testing"
)

type price struct {
	Amount int64 `msgpack:"amount"`
}

func init() { Register[price]("test.Price") }

func openShop(t *testing.T) (*System, *Ref) {
	t.Helper()
	system := local(t)
	shop, err := system.Spawn(ReplicatedMap(), "shop")
	if err != nil {
		t.Fatal(err)
	}
	return system, shop
}

func TestWhatIsPutIntoAMapIsThere(t *testing.T) {
	_, shop := openShop(t)
	for _, step := range []struct {
		message any
		value   any
	}{
		{PutEntry{Key: "price/bread", Value: price{3}}, price{3}},
		{GetEntry{Key: "price/bread"}, price{3}},
		{PutEntry{Key: "price/bread", Value: Message{Type: "motet.ActorIdentity", Value: "any type"}}, ActorIdentity{Correlation: "any type"}},
		{PutEntry{Key: "price/bread"}, nil},
		{GetEntry{Key: "price/bread"}, nil},
	} {
		entry, err := Ask[Entry](within(t), shop, step.message)
		if err != nil || entry != (Entry{"price/bread", step.value}) {
			t.Fatalf("%#v is answered with %#v, %v", step.message, entry, err)
		}
	}
	for key, amount := range map[string]int64{"price/bread": 3, "price/apples": 2, "hours": 9} {
		if _, err := Ask[Entry](within(t), shop, PutEntry{Key: key, Value: price{amount}}); err != nil {
			t.Fatal(err)
		}
	}
	want := Entries{[]Entry{{"price/apples", price{2}}, {"price/bread", price{3}}}}
	if all, err := Ask[Entries](within(t), shop, GetEntries{Prefix: "price/"}); err != nil || !reflect.DeepEqual(all, want) {
		t.Fatalf("%#v, %v", all, err)
	}
	if _, err := Ask[Entry](within(t), shop, PutEntry{Value: price{3}}); err == nil {
		t.Fatal("a value was put under no key")
	}
}

func TestSubscribersOfAMapAreTold(t *testing.T) {
	system, shop := openShop(t)
	told := make(chan any, 10)
	reader := Func(func(ctx *Context, message any) error {
		if _, ok := message.(price); ok {
			return shop.TellAs(ctx, ctx.Self(), SubscribeEntries{Prefix: "price/"})
		}
		told <- message
		return nil
	})
	for _, message := range []any{PutEntry{Key: "price/bread", Value: price{3}}, PutEntry{Key: "hours", Value: price{9}}} {
		if err := shop.Tell(within(t), message); err != nil {
			t.Fatal(err)
		}
	}
	ref, err := system.Spawn(reader, "")
	if err != nil {
		t.Fatal(err)
	}
	_ = ref.Tell(within(t), price{})
	if first := <-told; first != any(Entry{"price/bread", price{3}}) {
		t.Fatalf("told %#v first", first)
	}
	_ = shop.Tell(within(t), PutEntry{Key: "price/bread", Value: price{4}})
	if next := <-told; next != any(Entry{"price/bread", price{4}}) {
		t.Fatalf("told %#v then", next)
	}
}

func TestDataThatMerges(t *testing.T) {
	_, shop := openShop(t)
	for _, change := range []any{
		AddToCounter{Key: "cart", Amount: -3, Consistency: "majority"},
		AddToSet{Key: "cart", Element: "tea"},
		RemoveData{Key: "cart"},
		AddToCounter{Key: "cart", Amount: -4},
		AddToSet{Key: "cart", Element: "bread"},
		AddToSet{Key: "cart", Element: "milk"},
		RemoveFromSet{Key: "cart", Element: "bread"},
		SetFlag{Key: "cart", On: true},
		SetRegister{Key: "cart", Value: "ring twice"},
	} {
		if reply, err := Ask[DataUpdated](within(t), shop, change); err != nil || reply.Key != "cart" {
			t.Fatalf("%#v is answered with %#v, %v", change, reply, err)
		}
	}
	want := MergedData{
		Key:       "cart",
		Counters:  map[string]int64{"cart": -4},
		Sets:      map[string][]string{"cart": {"milk"}},
		Flags:     []string{"cart"},
		Registers: map[string]string{"cart": "ring twice"},
	}
	for _, read := range []any{GetData{Key: "cart", Consistency: "all"}, SubscribeData{Key: "cart"}} {
		if cart, err := Ask[MergedData](within(t), shop, read); err != nil || !reflect.DeepEqual(cart, want) {
			t.Fatalf("%#v is answered with %#v, %v", read, cart, err)
		}
	}
}
