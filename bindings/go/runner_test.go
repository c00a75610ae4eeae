package motet

import (
	"sync"
	"testing"
)

func TestBlockedHandlersDelayNoReadyActor(t *testing.T) {
	const actors = 10 * maxParked
	system, ctx := local(t), within(t)
	for range 3 { // Later rounds begin with parked goroutines.
		var begun sync.WaitGroup
		begun.Add(actors)
		ended := make(chan any, actors)
		for range actors {
			tell(t, ctx, mustSpawn(t, system, "", func(*Context, any) error {
				begun.Done()
				begun.Wait()
				ended <- true
				return nil
			}), number{})
		}
		for range actors {
			next(t, ended)
		}
	}
}
