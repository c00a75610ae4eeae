package motet

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestAnActorBecomesAnotherUntilItIsRestarted(t *testing.T) {
	system := local(t)
	closed := func(ctx *Context, message any) error {
		switch message.(text).Value {
		case "fail":
			return errors.New("nothing")
		case "turn":
			return ctx.Unbecome()
		}
		return ctx.Reply(text{Value: "closed"})
	}
	door := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if message.(text).Value == "turn" {
			return ctx.Become(closed)
		}
		return ctx.Reply(text{Value: "open"})
	})
	for _, step := range []struct{ told, is string }{{"", "open"}, {"turn", "closed"}, {"turn", "open"}, {"turn", "closed"}, {"fail", "open"}} {
		if step.told != "" {
			tell(t, within(t), door, text{Value: step.told})
		}
		answer, err := Ask[text](within(t), door, text{})
		if err != nil || answer.Value != step.is {
			t.Errorf("after %q: %v, %v", step.told, answer, err)
		}
	}
	deep := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		var err error
		for i := 0; i <= maxBecome; i++ {
			err = ctx.Become(closed)
		}
		for range maxBecome {
			if err := ctx.Unbecome(); err != nil {
				return err
			}
		}
		if !errors.Is(err, ErrInvalidState) || !errors.Is(ctx.Unbecome(), ErrInvalidState) {
			return errors.New("there is no end")
		}
		return ctx.Reply(text{Value: "done"})
	})
	if _, err := Ask[text](within(t), deep, text{}); err != nil {
		t.Error(err)
	}
}

func TestActorsFindTheirChildrenAndHearEventsOfTheProgram(t *testing.T) {
	system := local(t)
	heard := make(chan any, 8)
	parent := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		if children := ctx.Children(); len(children) != 0 {
			return fmt.Errorf("the children are %v", children)
		}
		_, err := ctx.Spawn(Func(func(ctx *Context, message any) error {
			heard <- ctx.Sender().String() + " " + message.(text).Value + " " + ctx.Parent().String()
			return nil
		}), "ear")
		if err != nil {
			return err
		}
		if ctx.Child("eye") != nil {
			return errors.New("there is an eye")
		}
		if children := ctx.Children(); len(children) != 1 || !children[0].Equal(ctx.Child("ear")) {
			return fmt.Errorf("the children are %v", children)
		}
		if err := SubscribeTo[text](ctx.Child("ear")); err != nil {
			return err
		}
		if count, err := ctx.System().Events().Publish(ctx, text{Value: "bell"}); count != 1 || err != nil {
			return errors.New("the event has no subscriber")
		}
		return ctx.Reply(text{})
	})
	if _, err := Ask[text](within(t), parent, text{}); err != nil {
		t.Fatal(err)
	}
	if got := expect[string](t, heard); got != parent.String()+" bell "+parent.String() {
		t.Error(got)
	}
	wantCode(t, SubscribeTo[struct{ Unregistered int }](parent), ErrInvalid)
	_, err := system.Events().Publish(within(t), PoisonPill{})
	wantCode(t, err, ErrInvalid)
}

func TestSubscribeToTakesTypesOfEngineEvents(t *testing.T) {
	system := start(t, nil)
	listener, events := probe(t, system)
	for _, subscribe := range []func(*Ref) error{
		SubscribeTo[ClusterEvent], SubscribeTo[ClusterState], SubscribeTo[ClusterShuttingDown], SubscribeTo[MemberUp],
		SubscribeTo[MemberReadyForShutdown], SubscribeTo[LeaderChanged], SubscribeTo[RoleLeaderChanged], SubscribeTo[JoinRefused],
		SubscribeTo[ConvergenceBlocked], SubscribeTo[RemotingEvent], SubscribeTo[Quarantined], SubscribeTo[MailboxHighWatermark],
		SubscribeTo[DeadLetter],
	} {
		if err := subscribe(listener); err != nil {
			t.Error(err)
		}
	}
	nobody, err := system.Ref("/user/nobody")
	if err != nil {
		t.Fatal(err)
	}
	_ = nobody.Tell(within(t), text{"lost"})
	for {
		if letter, ok := next(t, events).(DeadLetter); ok {
			if letter.Cause != CodeStopped {
				t.Errorf("%+v", letter)
			}
			return
		}
	}
}

func TestSubscriptionsRejectInterfacesAndNil(t *testing.T) {
	listener, _ := probe(t, local(t))
	for _, change := range []func(*Ref) error{SubscribeTo[any], SubscribeTo[error], UnsubscribeFrom[any]} {
		if err := change(listener); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "a registered type") {
			t.Error(err)
		}
	}
	wantCode(t, SubscribeTo[MemberUp](nil), ErrInvalid)
	if err := SubscribeTo[*DeadLetter](listener); err != nil {
		t.Error(err)
	}
}

func TestNilFunctionsAreRejected(t *testing.T) {
	system := local(t)
	_, spawned := system.Spawn(Func(nil), "")
	_, added := system.AddShutdownTask("service-stop", "flush", nil)
	_, became := Ask[any](within(t), mustSpawn(t, system, "", func(ctx *Context, _ any) error { return ctx.Become(nil) }), text{})
	for i, err := range []error{spawned, added, became, system.Cluster().OnUp(nil), system.Cluster().OnRemoved(nil)} {
		if err == nil || !strings.Contains(err.Error(), "needs a function") {
			t.Error(i, err)
		}
	}
}

func TestFuncHasSettings(t *testing.T) {
	props := Func(func(*Context, any) error { return nil })
	props.Settings["nowhere"] = "1"
	_, err := local(t).Spawn(props, "")
	wantCode(t, err, ErrUnknownSetting)
}

func TestAnEmptyAddressIsNamed(t *testing.T) {
	cluster := local(t).Cluster()
	for _, err := range []error{cluster.Join(""), cluster.Down("")} {
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "is empty") {
			t.Error(err)
		}
	}
}
