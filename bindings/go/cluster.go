package motet

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"

	"motet.dev/motet/internal/raw"
)

// Suspicion is the statement of a member (Monitor) that another member (Subject) does not respond. A single
// suspicion does not make a member unreachable.
type Suspicion struct {
	Monitor, Subject, Reason string
}

// Cluster is the membership of a system in a cluster.
type Cluster struct{ system *System }

// Join joins the cluster of the node at an address. A node that joins its own address starts a new cluster. Join
// does not wait until the node is up: use WaitUp.
func (c Cluster) Join(address string) error {
	if err := checkName("the address to join", address); err != nil {
		return err
	}
	return takeError(raw.Cluster_join(c.system.handle, address))
}

// JoinSeeds joins a cluster through seed nodes. The first one that is a member admits this node.
func (c Cluster) JoinSeeds(seeds ...string) error {
	list := strings.Join(seeds, ",")
	return callWithText("an address", list, func() uintptr { return raw.Cluster_join_seeds(c.system.handle, list) })
}

// PrepareForFullShutdown prepares the shutdown of the whole cluster. From then on, no node can join or become up.
func (c Cluster) PrepareForFullShutdown() error {
	return takeError(raw.Cluster_prepare_for_full_shutdown(c.system.handle))
}

// Leave makes a member leave the cluster in order; "" stands for this node.
func (c Cluster) Leave(address string) error {
	return callWithText("an address", address, func() uintptr { return raw.Cluster_leave(c.system.handle, address) })
}

// Down declares a member down. It is removed as soon as the other members have agreed. Use it only if the member no
// longer runs.
func (c Cluster) Down(address string) error {
	if err := checkName("the address of the member", address); err != nil {
		return err
	}
	return takeError(raw.Cluster_down(c.system.handle, address))
}

// SetDiscovery sets the lookup of nodes for cluster.discovery.method = "custom". It replaces a previous one.
func (c Cluster) SetDiscovery(discovery Discovery) error {
	if discovery == nil {
		return &Error{Code: CodeInvalid, Message: "the discovery is nil"}
	}
	c.system.requests.Lock()
	c.system.requests.discovery = discovery
	c.system.requests.Unlock()
	return takeError(raw.Discovery_set_polled(c.system.dispatcher))
}

// clusterReport is the result of motet_cluster_report().
type clusterReport struct {
	State      ClusterState
	Data       map[string]map[string][]byte
	Suspicions []Suspicion
}

// State returns the present state of the cluster, as this node sees it.
func (c Cluster) State() (ClusterState, error) {
	report, err := readReport[clusterReport](c.system, raw.Cluster_report)
	return report.State, err
}

// SetData shares a small value of this node with all members, such as the port of another service, or replaces it. It
// may be called before the node joins. motet/cluster.h has the limits.
func (c Cluster) SetData(key string, value []byte) error {
	return callWithText("a key", key, func() uintptr { return raw.Cluster_set_data(c.system.handle, key, value) })
}

// RemoveData removes a value of this node, if there is one.
func (c Cluster) RemoveData(key string) error {
	return callWithText("a key", key, func() uintptr { return raw.Cluster_remove_data(c.system.handle, key) })
}

// Data returns the data of all members that have some, by address: data[address]["port"].
func (c Cluster) Data() (map[string]map[string][]byte, error) {
	report, err := readReport[clusterReport](c.system, raw.Cluster_report)
	for _, values := range report.Data {
		for key, value := range values {
			if value == nil { // Empty bytes are decoded as nil, which would look like a missing key.
				values[key] = []byte{}
			}
		}
	}
	return report.Data, err
}

// Suspicions returns the present suspicions, with their reasons.
func (c Cluster) Suspicions() ([]Suspicion, error) {
	report, err := readReport[clusterReport](c.system, raw.Cluster_report)
	return report.Suspicions, err
}

// Snapshot returns all that this node knows about its cluster, as JSON. motet_cluster_snapshot() in
// motet/cluster.h lists the keys.
func (c Cluster) Snapshot() (snapshot json.RawMessage, err error) {
	var made uintptr
	if err = takeError(raw.Cluster_snapshot(c.system.handle, &made)); err == nil {
		takeBytes(made, func(data []byte) { snapshot = append(snapshot, data...) })
	}
	return snapshot, err
}

// Members returns the present members, as this node sees them, in the order of their addresses.
func (c Cluster) Members() ([]Member, error) {
	state, err := c.State()
	return state.Members, err
}

// Subscribe returns a channel of events: first a ClusterState, then each change. The channel is closed when ctx
// ends or the system closes. buffer is its capacity. If the program does not read the channel, only this
// subscription is affected: once its mailbox is full too, further events become dead letters.
func (c Cluster) Subscribe(ctx context.Context, buffer int) (<-chan ClusterEvent, error) {
	return c.subscribe(ctx, buffer, raw.INITIAL_STATE_AS_SNAPSHOT)
}

// SubscribeAsEvents does the same, but begins with the events that lead to the present state, instead of a
// ClusterState.
func (c Cluster) SubscribeAsEvents(ctx context.Context, buffer int) (<-chan ClusterEvent, error) {
	return c.subscribe(ctx, buffer, raw.INITIAL_STATE_AS_EVENTS)
}

func (c Cluster) subscribe(ctx context.Context, buffer int, initial int) (<-chan ClusterEvent, error) {
	subscription := &subscription{ctx: ctx, events: make(chan ClusterEvent, buffer)}
	subscriber, err := c.spawnSubscriber(Props{New: func() Actor { return subscription }}, initial)
	if err != nil {
		return nil, err
	}
	c.system.world.Go(func() {
		defer subscriber.Close()
		if !c.system.awaitDone(ctx) {
			_ = subscriber.Stop()
		}
		// The actor may never have begun, or was cut off: then it has no hook that would do it.
		_ = subscription.PostStop(nil)
	})
	return subscription.events, nil
}

// spawnSubscriber creates an actor that receives the events.
func (c Cluster) spawnSubscriber(props Props, initial int) (*Ref, error) {
	subscriber, err := c.system.Spawn(props, "")
	if err != nil {
		return nil, err
	}
	// No other code has this ref: it need not be held.
	if err := takeError(raw.Cluster_subscribe(c.system.handle, subscriber.handle, initial)); err != nil {
		_ = subscriber.Stop()
		return nil, err
	}
	return subscriber, nil
}

// subscription is the actor that sends the events to a channel.
type subscription struct {
	ctx    context.Context
	events chan ClusterEvent
	mutex  sync.Mutex
	ended  bool
}

func (s *subscription) Receive(ctx *Context, message any) error {
	event, ok := message.(ClusterEvent)
	if !ok {
		return ErrUnhandled
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.ended {
		return nil
	}
	select {
	case s.events <- event:
	case <-s.ctx.Done():
	case <-ctx.Done():
	}
	return nil
}

func (s *subscription) PostStop(*Context) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !s.ended {
		s.ended = true
		close(s.events)
	}
	return nil
}

// OnUp calls a function once when this node is up, or soon if it is up already. The function has its own goroutine.
func (c Cluster) OnUp(call func()) error {
	if call == nil {
		return errNilFunction("OnUp")
	}
	uid := c.system.UID()
	return c.once(func(event any) bool {
		uid = c.presentUID(uid)
		up, ok := event.(MemberUp)
		return ok && up.UID == uid
	}, call)
}

// presentUID returns the uid of this node, which changes when it joins again. A closed system keeps its last one.
func (c Cluster) presentUID(last uint64) uint64 {
	if uid := c.system.UID(); uid != 0 {
		return uid
	}
	return last
}

// OnRemoved calls a function once when this node was removed from its cluster, or its system has ended. The
// function has its own goroutine.
func (c Cluster) OnRemoved(call func()) error {
	if call == nil {
		return errNilFunction("OnRemoved")
	}
	uid := c.system.UID()
	member, end := context.WithCancel(context.Background())
	err := c.once(func(event any) bool {
		uid = c.presentUID(uid)
		removed, ok := event.(MemberRemoved)
		return ok && removed.UID == uid
	}, end)
	if err != nil && !isClosed(err) {
		end()
		return err
	}
	c.system.world.Go(func() {
		defer end()
		c.system.awaitDone(member)
		call()
	})
	return nil
}

// once calls a function in its own goroutine, at the first event for which a condition is true.
func (c Cluster) once(holds func(event any) bool, call func()) error {
	subscriber, err := c.spawnSubscriber(Func(func(ctx *Context, event any) error {
		if !holds(event) {
			return nil
		}
		c.system.world.Go(call)
		return ctx.Stop()
	}), raw.INITIAL_STATE_AS_EVENTS)
	if err == nil {
		subscriber.Close()
	}
	return err
}

// WaitUp waits until this node is up and may act (see QuorumLease). If the node is up but may not act yet, it waits for
// that too, but at most 2 s longer. It also waits until the tables of the rows that this node hosts exist. A client
// is up while it knows the members, and one of them answers.
//
// It returns an error if ctx ends first, if the cluster refuses the node, if a table cannot be used, or if the system
// closes. If ctx has no deadline, it waits for 20 s.
func (c Cluster) WaitUp(ctx context.Context) error {
	ctx, cancel := withDefaultTimeout(ctx, 20*time.Second)
	defer cancel()
	isUp := func() error { return takeError(raw.Cluster_wait_up(c.system.handle, 0)) }
	c.system.pollUntil(ctx, func() bool { return !errors.Is(isUp(), ErrTimeout) })
	err := isUp()
	if refusal := c.system.refusal.Load(); refusal != nil {
		return *refusal
	}
	if errors.Is(err, ErrTimeout) && ctx.Err() == context.Canceled {
		return ctx.Err()
	}
	return err
}
