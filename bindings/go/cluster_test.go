package motet

import (
	"context"
	"errors"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"motet.dev/motet/internal/raw"
)

// node starts a member. first: nil for the first node of a cluster, which joins itself.
func node(t *testing.T, role string, first *System) *System {
	t.Helper()
	system := start(t, map[string]string{
		"system.name":   "Test",
		"cluster.roles": role,
		"cluster.failure-detector.acceptable-pause": "20s",
		"cluster.heartbeat-interval":                "100ms",
		"cluster.downing.stable-after":              "20s",
		"cluster.load.interval":                     "1s",
		"cluster.join-retry":                        "500ms",
		"remote.system-message-resend-interval":     "200ms",
	})
	address := system.Address()
	if first != nil {
		address = first.Address()
	}
	if err := system.Cluster().Join(address); err != nil {
		t.Fatal(err)
	}
	if err := system.Cluster().WaitUp(within(t)); err != nil {
		t.Fatal(err)
	}
	return system
}

func TestEventsAndTheLeaseEndWithTheirSystem(t *testing.T) {
	first := node(t, "front", nil)
	events, err := first.Cluster().SubscribeAsEvents(within(t), 64)
	succeed(t, err)
	if up := (<-events).(MemberUp); up.Address != first.Address() || up.UID != first.UID() || !up.HasRole("front") || up.HasRole("back") {
		t.Errorf("%+v", up)
	}
	if leader := (<-events).(LeaderChanged); leader.Leader != first.Address() {
		t.Errorf("%+v", leader)
	}
	lease, err := first.Cluster().QuorumLease()
	if err != nil || !lease.Held() || lease.Epoch() == 0 {
		t.Fatalf("the first member may not act: %v", err)
	}
	succeed(t, node(t, "back", first).Cluster().Leave(""))
	if wait, err := lease.TakeoverWait(waitEvent[MemberRemoved](t, events).UID); err != nil || wait > 7*time.Second {
		t.Error(wait, err)
	}
	_, err = lease.TakeoverWait(first.UID())
	wantCode(t, err, ErrInvalidState)
	succeed(t, first.Close(within(t)))
	for range events { // closed with the system
	}
	if lease.Held() {
		t.Error("a closed system may act")
	}
}

func TestHealthIsReportedAndChecked(t *testing.T) {
	system := local(t)
	succeed(t, system.CheckAlive(), system.ReportHealth("catalogue", "is being loaded"))
	wantError(t, system.CheckReady(), ErrInvalidState, "catalogue: is being loaded")
	succeed(t, system.ReportHealth("catalogue", ""), system.CheckReady())
}

func TestKeysAreCreatedAndReloaded(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "node.key")
	succeed(t, CreateKeys(secret))
	wantError(t, CreateKeys(secret), ErrAlreadyExists, "node.key")
	wantError(t, start(t, nil).ReloadKeys(), ErrInvalidState, "remote.curve.enabled")
}

func TestLoadsAndSharesAreTyped(t *testing.T) {
	system, ctx := node(t, "front", nil), within(t)
	load := mustRef(t, system, "/system/load")
	tell(t, ctx, load, SetLoad{"gpu", 70})
	if loads, err := Ask[Loads](ctx, load, GetLoads{"gpu"}); err != nil || loads.Values[system.Address()] != 70 {
		t.Fatal(loads, err)
	}
	echoes := spawnRouter(t, system, Partitions(Func((*Context).Reply), 4, PartitionOptions{Key: "value"}), "echoes")
	wantNext(t, askLater(ctx, echoes, text{"a"}), text{"a"})
	wantNext(t, askLater(ctx, echoes, SetPartitionShare{Weight: 7, Preferred: "0-3"}), PartitionShare{Weight: 7, Preferred: "0-3"})
}

func TestHandlerIsCancelledWhenItsNodeMayNoLongerAct(t *testing.T) {
	system := start(t, map[string]string{"cluster.quorum-lease.duration": "500ms", "cluster.gossip-interval": "40ms", "cluster.leader-interval": "40ms", "shutdown.when-downed": "off"})
	if err := system.Cluster().Join(system.Address()); err != nil {
		t.Fatal(err)
	}
	begun, cancelled := make(chan bool), make(chan bool)
	one := Func(func(ctx *Context, message any) error {
		close(begun)
		<-ctx.Done()
		close(cancelled)
		return ctx.Err()
	})
	ref, err := system.Spawn(Singleton(one, SingletonOptions{}), "one")
	if err != nil {
		t.Fatal(err)
	}
	go Ask[any](within(t), ref, text{"work"}) // an interrupted tell would count as a loss of the close
	await := func(what string, happened chan bool) {
		select {
		case <-happened:
		case <-time.After(patience):
			t.Fatalf("the handler has not %s", what)
		}
	}
	await("begun", begun)
	if err := system.Cluster().Down(system.Address()); err != nil {
		t.Fatal(err)
	}
	await("been cancelled", cancelled)
}

func TestASingletonNeedsNoHandler(t *testing.T) {
	spawnRouter(t, start(t, nil), Singleton(Props{}, SingletonOptions{Role: "shop"}), "till")
}

func waitEvent[T any](t *testing.T, events <-chan ClusterEvent) T {
	t.Helper()
	for deadline := time.After(patience); ; {
		select {
		case event := <-events:
			if wanted, ok := event.(T); ok {
				return wanted
			}
		case <-deadline:
			t.Fatal("the event did not come")
		}
	}
}

func TestClusterRefusals(t *testing.T) {
	alone := start(t, map[string]string{"system.name": "Test"})
	wantCode(t, alone.Cluster().Join("nonsense"), ErrBadAddress)
	limited, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	err := alone.Cluster().WaitUp(limited)
	wantCode(t, err, ErrTimeout)
	if !strings.Contains(err.Error(), alone.Address()) {
		t.Errorf("%v", err)
	}
	cancelled, cancel := context.WithCancel(context.Background())
	events, err := alone.Cluster().Subscribe(cancelled, 0)
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	for range events { // closed with the context
	}
}

func TestDataAreBytes(t *testing.T) {
	first := node(t, "front", nil)
	cluster := first.Cluster()
	succeed(t, cluster.SetData("raw", []byte{0, 255}), cluster.SetData("empty", nil), cluster.SetData("gone", nil), cluster.RemoveData("gone"))
	want := map[string]map[string][]byte{first.Address(): {"raw": {0, 255}, "empty": {}}}
	if data, err := cluster.Data(); err != nil || !reflect.DeepEqual(data, want) {
		t.Fatal(data, err)
	}
}

func TestStateHasRoleLeadersAndMembersPrepareForShutdown(t *testing.T) {
	first := node(t, "front", nil)
	state, err := first.Cluster().State()
	if err != nil {
		t.Fatal(err)
	}
	if state.RoleLeaders["front"] != first.Address() || state.Members[0].Version != "0.0.0" || state.Members[0].UpNumber != 1 {
		t.Fatalf("unexpected state %+v", state)
	}
	if suspicions, err := first.Cluster().Suspicions(); err != nil || len(suspicions) != 0 {
		t.Fatalf("unexpected suspicions %v, %v", suspicions, err)
	}
	if snapshot, err := first.Cluster().Snapshot(); err != nil || !strings.Contains(string(snapshot), first.Address()) {
		t.Fatalf("unexpected snapshot %s, %v", snapshot, err)
	}
	if err := first.Cluster().JoinSeeds(first.Address()); err == nil {
		t.Fatal("a member joined again")
	}
	events, err := first.Cluster().Subscribe(within(t), 64)
	if err != nil {
		t.Fatal(err)
	}
	if state := (<-events).(ClusterState); state.Leader != first.Address() {
		t.Errorf("%+v", state)
	}
	succeed(t, first.Cluster().PrepareForFullShutdown())
	if ready := waitEvent[MemberReadyForShutdown](t, events); ready.Address != first.Address() {
		t.Errorf("%+v", ready)
	}
}

func TestPeersAndWritable(t *testing.T) {
	first := start(t, nil)
	second := start(t, map[string]string{"remote.max-message-size": "1MiB"})
	if peers, err := second.Peers(); err != nil || len(peers) != 0 {
		t.Errorf("%v, %v", peers, err)
	}
	echo := mustSpawn(t, first, "echo", func(ctx *Context, message any) error { return ctx.Reply(message) })
	far, err := second.Ref(echo.String())
	if err != nil {
		t.Fatal(err)
	}
	small, large := Message{"notice.Word", "small"}, Message{"notice.Word", strings.Repeat("x", 2_000_000)}
	if _, err := Ask[Message](within(t), far, small); err != nil {
		t.Fatal(err)
	}
	peers, err := second.Peers()
	if err != nil || len(peers) != 1 || peers[0].Address != first.Address() || peers[0].State != "active" || peers[0].UID != first.UID() {
		t.Errorf("%+v, %v", peers, err)
	}

	if err := far.WaitWritable(within(t), small); err != nil {
		t.Error(err)
	}
	wantCode(t, far.WaitWritable(within(t), large), ErrTooLarge)
	notices := make(chan Writable, 2)
	told := mustSpawn(t, second, "told", func(_ *Context, message any) error {
		notices <- message.(Writable)
		return nil
	})
	for _, message := range []Message{small, large} {
		if err := far.NotifyWritable(message, told); err != nil {
			t.Fatal(err)
		}
		want := Code(0)
		if message == large {
			want = CodeTooLarge
		}
		if notice := <-notices; notice.Code != want || !notice.Ref.Equal(far) {
			t.Errorf("%+v", notice)
		}
	}
	wantCode(t, far.NotifyWritable(small, nil), ErrInvalid)
}

func TestCallsWhenThisNodeIsUpAndWhenItIsRemoved(t *testing.T) {
	first := node(t, "front", nil)
	told := make(chan string, 8)
	note := func(word string) func() { return func() { told <- word } }
	expect := func(word string) {
		t.Helper()
		select {
		case came := <-told:
			if came != word {
				t.Errorf("%q came, not %q", came, word)
			}
		case <-time.After(patience):
			t.Fatalf("%q did not come", word)
		}
	}
	if err := first.Cluster().OnUp(note("up")); err != nil {
		t.Fatal(err)
	}
	expect("up")
	if err := first.Cluster().OnRemoved(note("removed")); err != nil {
		t.Fatal(err)
	}
	if err := first.Cluster().Leave(""); err != nil {
		t.Fatal(err)
	}
	expect("removed")
	<-first.Done()
	if err := first.Cluster().OnRemoved(note("removed already")); err != nil {
		t.Fatal(err)
	}
	expect("removed already")
	wantCode(t, first.Cluster().OnUp(note("never")), ErrClosed)

	never := start(t, nil)
	if err := never.Cluster().OnRemoved(note("ended")); err != nil {
		t.Fatal(err)
	}
	if err := never.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	expect("ended")
}

type greeter struct {
	Greeting string `default:"hello"`
	Mark     string
}

func (g greeter) Receive(ctx *Context, message any) error {
	return ctx.Reply(text{g.Greeting + " " + message.(text).Value + g.Mark})
}

func TestActorsMadeByTheNameOfTheirTypeHereAndThere(t *testing.T) {
	here, there := start(t, nil), start(t, nil)
	makeGreeter := func(arguments Arguments) (Actor, error) {
		g := greeter{"hello", "!"}
		err := arguments.Decode(&g)
		return g, err
	}
	for _, system := range []*System{here, there} {
		if err := system.RegisterActor("test.Greeter", makeGreeter); err != nil {
			t.Fatal(err)
		}
		wantCode(t, system.RegisterActor("test.Greeter", makeGreeter), ErrAlreadyExists)
	}
	wantCode(t, here.RegisterActor("test.Nil", nil), ErrInvalid)
	wantCode(t, Arguments{system: here}.Decode(greeter{}), ErrInvalid)

	for want, props := range map[string]Props{
		"hello you!": {Type: "test.Greeter"},
		"hi you.":    {Type: "test.Greeter", Arguments: greeter{Greeting: "hi", Mark: "."}},
		"hello you?": Props{Type: "test.Greeter", Arguments: map[string]any{"Mark": "?"}}.OnNode(there.Address()),
	} {
		if reply, err := Ask[text](within(t), spawnRouter(t, here, props, ""), text{"you"}); err != nil || reply.Value != want {
			t.Errorf("%v, %v; want %s", reply, err, want)
		}
	}
	wrong := spawnRouter(t, here, Props{Type: "test.Greeter", Arguments: 5}, "")
	if _, err := Ask[text](within(t), wrong, text{"you"}); err == nil || errors.Is(err, ErrTimeout) {
		t.Errorf("an actor with wrong arguments has not stopped: %v", err)
	}
}

func TestEventsOfAClusterWithoutLeaderAreRead(t *testing.T) {
	leader := []byte("\x85\xa6leader\xc0\xa4role\xa0\xa7members\x90\xabunreachable\x90\xacrole_leaders\x80")
	for number, want := range map[int]any{
		raw.TYPE_CLUSTER_STATE:  ClusterState{RoleLeaders: map[string]string{}},
		raw.TYPE_LEADER_CHANGED: LeaderChanged{}, raw.TYPE_ROLE_LEADER_CHANGED: RoleLeaderChanged{},
	} {
		if event, _, err := (*System)(nil).decodeSignal(number, nil, leader); err != nil || !reflect.DeepEqual(event, want) {
			t.Errorf("%+v, %v; want %+v", event, err, want)
		}
	}
}
