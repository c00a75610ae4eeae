package motet

import (
	"context"
	"strconv"
	"testing"
	"time"
)

var (
	nappers = NewTasks[*napper]("nappers")
	dorms   = NewEntity[*dorm]("dorms")
)

type napper struct{ begun, end chan struct{} }

func (n *napper) Nap(*Attempt) error {
	n.begun <- struct{}{}
	<-n.end
	return nil
}

type dorm struct{}

type beds struct{ Count int }

func (*dorm) Fill(ctx *EntityContext, wanted beds) (err error) {
	for i := 0; i < wanted.Count && err == nil; i++ {
		_, err = ctx.StartTask(strconv.Itoa(i), DoTask(nappers, (*napper).Nap))
	}
	return err
}

func TestAllTasksOfTheLimitBlockAtOnceWhileEntitiesAnswer(t *testing.T) {
	const limit = 300
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	succeeds := func(_ any, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	system := start(t, map[string]string{"cluster.url": "memory"})
	shared := &napper{make(chan struct{}, limit), make(chan struct{})}
	defer close(shared.end)
	succeeds(nil, dorms.Host(system, nil))
	succeeds(nappers.Serve(system, func() *napper { return shared }, limit))
	succeeds(nil, DoWith(dorms.Get(system, "a"), (*dorm).Fill, beds{limit}).Ask(ctx))
	for i := range limit {
		select {
		case <-shared.begun:
		case <-ctx.Done():
			t.Fatalf("only %d tasks run", i)
		}
	}
	succeeds(nil, DoWith(dorms.Get(system, "b"), (*dorm).Fill, beds{}).Ask(ctx))
}
