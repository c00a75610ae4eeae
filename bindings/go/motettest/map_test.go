package motettest

import (
	"context"
	"errors"
	"testing"
	"time"

	"motet.dev/motet"
)

func TestHandlesOfAMapWorkInAKit(t *testing.T) {
	check := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	Run(t, 1, func(ctx context.Context, kit *Kit) {
		first, second := startMember(t, ctx), startMember(t, ctx)
		here, err := first.ReplicatedMap("shop")
		there, failure := second.ReplicatedMap("shop")
		check(err, failure)
		visits, err := here.Counter("visits").Changes(ctx)
		check(err, second.Cluster().WaitUp(ctx), there.PutEphemeral(ctx, "till", order{}))
		for range 100 {
			check(there.Counter("visits").Add(ctx, 1, motet.ConsistencyAll))
		}
		kit.Advance(time.Second)
		if count, err := visits.Next(ctx); count != 100 {
			t.Fatal("a slow reader got", count, err)
		}

		check(here.Flag("visits").Set(ctx, true, motet.ConsistencyLocal))
		minute, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if count, err := visits.Next(minute); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal("the counter has not changed, but the reader got", count, err)
		}

		tills, err := here.Changes(ctx, "till")
		check(err)
		entry, err := tills.Next(ctx)
		check(err, second.Close(ctx))
		if removed, err := tills.Next(minute); err != nil || entry.Value == nil || removed.Value != nil {
			t.Fatal(entry, removed, err)
		}
		kit.Crash(1)
		if _, err := visits.Next(minute); !errors.Is(err, motet.ErrClosed) {
			t.Fatal(err)
		}
	})
}
