package motet

import (
	"sync"
	"testing"
)

func TestBlockedHandlersDelayNoReadyActor(t *testing.T) {
	const actors = 10 * maxParked
	system, ctx := local(t), within(t)
	for round := 0; round < 3; round++ { // Later rounds begin with parked goroutines.
		var begun sync.WaitGroup
		begun.Add(actors)
		ended := make(chan any, actors)
		for i := 0; i < actors; i++ {
			tell(t, ctx, mustSpawn(t, system, "", func(*Context, any) error {
				begun.Done()
				begun.Wait()
				ended <- true
				return nil
			}), number{})
		}
		for i := 0; i < actors; i++ {
			next(t, ended)
		}
	}
}
