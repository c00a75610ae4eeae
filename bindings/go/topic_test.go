package motet

import (
	"context"
	"testing"
)

func TestSubscribersOfATopicReceiveAndAreListed(t *testing.T) {
	system, ctx := local(t), within(t)
	prices, err := system.Topic("prices")
	alone, all := probe(t, system)
	first, ofFirst := probe(t, system)
	second, ofSecond := probe(t, system)
	succeed(t, err, prices.Subscribe(ctx, alone),
		prices.SubscribeInGroup(ctx, first, "readers"), prices.SubscribeInGroup(ctx, second, "readers"),
		prices.Publish(ctx, price{1}), prices.Publish(ctx, price{2}))
	for _, pair := range [][2]chan any{{all, all}, {ofFirst, ofSecond}} {
		if sum := expect[price](t, pair[0]).Amount + expect[price](t, pair[1]).Amount; sum != 3 {
			t.Fatal("the sum is", sum)
		}
	}
	succeed(t, prices.Unsubscribe(ctx, first), prices.Unsubscribe(ctx, second))
	if actors, err := prices.Actors(ctx); err != nil || len(actors) != 1 || !actors[0].Equal(alone) {
		t.Fatal(actors, err)
	}
	required, err := system.RequiredTopic("General Chat")
	succeed(t, err)
	wantCode(t, required.Publish(ctx, price{}), ErrStopped)
	_, err = system.Topic("*")
	wantCode(t, err, ErrBadName)
}

func TestChangesOfAServiceHaveItsActors(t *testing.T) {
	system, ctx := local(t), within(t)
	tills, err := system.Service("tills")
	succeed(t, err)
	changes, err := tills.Changes(ctx)
	till, _ := probe(t, system)
	for listed, change := range []func(context.Context, *Ref) error{tills.Add, tills.Remove} {
		actors, failure := changes.Next(ctx)
		if len(actors) != listed || listed == 1 && !actors[0].Equal(till) {
			t.Fatal(listed, actors, failure)
		}
		succeed(t, err, failure, change(ctx, till))
	}
	if actors, err := changes.Next(ctx); err != nil || len(actors) != 0 {
		t.Fatal(actors, err)
	}
}
