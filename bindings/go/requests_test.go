package motet

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"
)

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s did not come", what)
		}
	}
}

func startFast(t *testing.T, settings map[string]string) *System {
	settings["cluster.gossip-interval"] = "50ms"
	settings["cluster.leader-interval"] = "50ms"
	return start(t, settings)
}

func membersOf(system *System) int {
	members, _ := system.Cluster().Members()
	return len(members)
}

// register knows the nodes of a test. Its first answers are useless.
type register struct {
	mutex     sync.Mutex
	asked     int
	addresses []string
}

func (r *register) Lookup(context.Context) ([]string, error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.asked++
	switch r.asked {
	case 1:
		return nil, errors.New("the register is not there yet")
	case 2:
		return []string{"nonsense"}, nil
	}
	return r.addresses, nil
}

func TestNodesFindEachOther(t *testing.T) {
	t.Parallel()
	var nodes []*System
	known := &register{}
	for range 3 {
		node := startFast(t, map[string]string{
			"cluster.discovery.method": "custom", "cluster.discovery.interval": "50ms"})
		nodes = append(nodes, node)
		known.addresses = append(known.addresses, node.Address())
	}
	for _, node := range nodes {
		if err := node.Cluster().SetDiscovery(known); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range nodes {
		await(t, "one cluster", func() bool { return membersOf(node) == 3 })
	}
}

func TestSetDiscoveryRefusesNilAndAClosedSystem(t *testing.T) {
	system := start(t, map[string]string{})
	wantCode(t, system.Cluster().SetDiscovery(nil), ErrInvalid)
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	wantCode(t, system.Cluster().SetDiscovery(&register{}), ErrClosed)
}
