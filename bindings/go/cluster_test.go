package motet

import (
	"context"
	"errors"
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

func TestMembersFindEachOther(t *testing.T) {
	first := node(t, "front", nil)
	events, err := first.Cluster().Subscribe(within(t), 64)
	if err != nil {
		t.Fatal(err)
	}
	state := (<-events).(ClusterState)
	if len(state.Members) != 1 || !state.Members[0].HasRole("front") || state.Leader != first.Address() {
		t.Errorf("%+v", state)
	}
	lease, err := first.Cluster().QuorumLease()
	if err != nil || !lease.Held() {
		t.Fatalf("the first member may not act: %v", err)
	}
	if err := first.CheckAlive(); err != nil {
		t.Error(err)
	}
	if err := first.ReportHealth("catalogue", "is being loaded"); err != nil {
		t.Error(err)
	}
	if err := first.CheckReady(); err == nil || !strings.Contains(err.Error(), "catalogue: is being loaded") {
		t.Error(err)
	}
	if err := first.ReportHealth("catalogue", ""); err != nil {
		t.Error(err)
	}
	if err := first.CheckReady(); err != nil {
		t.Error(err)
	}
	if metrics := first.Metrics(); !strings.Contains(metrics, "\nmotet_cluster_members{status=\"up\"} 1\n") {
		t.Error(metrics)
	}
	epoch := lease.Epoch()
	second := node(t, "back", first)
	up := waitEvent[MemberUp](t, events)
	if up.Address != second.Address() || !up.HasRole("back") || up.HasRole("front") || up.UID != second.UID() {
		t.Errorf("%+v", up)
	}
	members, err := first.Cluster().Members()
	if err != nil || len(members) != 2 {
		t.Errorf("%v, %v", members, err)
	}

	echo := mustSpawn(t, second, "echo", func(ctx *Context, message any) error { return ctx.Reply(message) })
	remote, err := first.Ref(second.Address() + "/user/echo")
	if err != nil {
		t.Fatal(err)
	}
	reply, err := Ask[carrier](within(t), remote, carrier{Ref: echo, Other: map[string]any{"text": "größer"}})
	if err != nil || reply.Ref.String() != echo.String() || reply.Other["text"] != "größer" {
		t.Errorf("%+v, %v", reply, err)
	}

	if err := second.Cluster().Leave(""); err != nil {
		t.Fatal(err)
	}
	gone := waitEvent[MemberRemoved](t, events)
	if gone.Address != second.Address() {
		t.Errorf("%+v", gone)
	}
	if wait, err := lease.TakeoverWait(gone.UID); err != nil || wait > 7*time.Second || lease.Epoch() < epoch {
		t.Errorf("%v, %v, epoch %d after %d", wait, err, lease.Epoch(), epoch)
	}
	_, err = lease.TakeoverWait(first.UID())
	wantCode(t, err, ErrInvalidState)
	if err := first.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	for range events { // closed with the system
	}
	if lease.Held() {
		t.Error("a closed system may act")
	}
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

func TestNodeThatOnlySendsNeedsNoHandler(t *testing.T) {
	shop := node(t, "shop", nil)
	other := node(t, "office", shop)
	inShop := SingletonOptions{Role: "shop"}
	till := Func(func(ctx *Context, message any) error { return ctx.Reply(message) })
	if _, err := shop.Spawn(Singleton(till, inShop), "till"); err != nil {
		t.Fatal(err)
	}
	ref, err := other.Spawn(Singleton(Props{}, inShop), "till")
	if err != nil {
		t.Fatal(err)
	}
	if reply, err := Ask[text](within(t), ref, text{"bread"}); err != nil || reply.Value != "bread" {
		t.Errorf("%+v, %v", reply, err)
	}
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
	wantCode(t, alone.Cluster().Join("motet.tcp://Other@127.0.0.1:1"), ErrBadAddress)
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

func TestMembersShareData(t *testing.T) {
	first := node(t, "front", nil)
	for key, value := range map[string][]byte{"port": []byte("8080"), "empty": nil, "raw": {0, 255}} {
		if err := first.Cluster().SetData(key, value); err != nil {
			t.Fatal(err)
		}
	}
	if err := first.Cluster().RemoveData("raw"); err != nil {
		t.Fatal(err)
	}
	data, err := first.Cluster().Data()
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]map[string][]byte{first.Address(): {"port": []byte("8080"), "empty": {}}}
	if !reflect.DeepEqual(data, want) {
		t.Fatalf("unexpected data %v", data)
	}
	wantCode(t, first.Cluster().SetData("large", make([]byte, 2048)), ErrTooLarge)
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
	if err := first.Cluster().PrepareForFullShutdown(); err != nil {
		t.Fatal(err)
	}
	for event := range events {
		if ready, ok := event.(MemberReadyForShutdown); ok && ready.Address == first.Address() {
			return
		}
	}
	t.Fatal("the channel closed before the member was ready")
}

func TestTheStateCanComeAsEvents(t *testing.T) {
	first := node(t, "front", nil)
	events, err := first.Cluster().SubscribeAsEvents(within(t), 64)
	if err != nil {
		t.Fatal(err)
	}
	if up, ok := (<-events).(MemberUp); !ok || up.UID != first.UID() {
		t.Errorf("%+v", up)
	}
	if leader, ok := (<-events).(LeaderChanged); !ok || leader.Leader != first.Address() {
		t.Errorf("%+v", leader)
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
	alone := start(t, map[string]string{"remote.enabled": "off"})
	if _, err := alone.Peers(); err == nil || !strings.Contains(err.Error(), "remote.enabled") {
		t.Errorf("%v", err)
	}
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
	wantCode(t, here.RegisterActor("motet.Greeter", makeGreeter), ErrBadName)
	wantCode(t, here.RegisterActor("test.Nil", nil), ErrInvalid)
	_, err := here.Spawn(Props{Type: "test.Nothing"}, "")
	wantCode(t, err, ErrInvalid)
	_, err = here.Spawn(Props{}, "")
	wantCode(t, err, ErrInvalid)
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
