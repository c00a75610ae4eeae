package motet

import (
	"context"
	"fmt"
	"reflect"

	"motet.dev/motet/internal/raw"
)

// Events is publish and subscribe within one system, for events of the engine and of the program.
type Events struct{ system *System }

// Events returns the events of this system.
func (s *System) Events() Events { return Events{s} }

// Subscribe subscribes an actor to events of the engine: "cluster" (it receives values of ClusterEvent), "members"
// (MemberEvent), "dead-letters" (DeadLetter), "mailboxes" (MailboxHighWatermark) or "remoting" (RemotingEvent). The
// subscription ends with the actor. For events of the program, use SubscribeTo.
func (e Events) Subscribe(subscriber *Ref, topic string) error {
	return e.subscribe(subscriber, topic, raw.System_subscribe)
}

// Unsubscribe ends a subscription.
func (e Events) Unsubscribe(subscriber *Ref, topic string) error {
	return e.subscribe(subscriber, topic, raw.System_unsubscribe)
}

func (e Events) subscribe(subscriber *Ref, topic string, call func(system, subscriber uintptr, topic string) uintptr) error {
	handle, err := subscriber.use()
	if err != nil {
		return err
	}
	defer subscriber.release()
	return callWithText("a topic", topic, func() uintptr { return call(e.system.handle, handle, topic) })
}

// SubscribeTo subscribes an actor to events of one type. This is a registered type of the program, or an event of
// the engine, such as DeadLetter or MemberUp. ClusterEvent, MemberEvent and RemotingEvent stand for all their events.
func SubscribeTo[Event any](subscriber *Ref) error {
	return withEvents[Event](subscriber, Events.Subscribe)
}

// UnsubscribeFrom ends a subscription of SubscribeTo. For a family, such as MemberEvent, it also ends the separate
// subscriptions to its events, such as MemberLeft.
func UnsubscribeFrom[Event any](subscriber *Ref) error {
	return withEvents[Event](subscriber, Events.Unsubscribe)
}

func withEvents[Event any](subscriber *Ref, change func(Events, *Ref, string) error) error {
	if _, err := subscriber.use(); err != nil {
		return err
	}
	defer subscriber.release()
	goType := withoutPointer(reflect.TypeFor[Event]())
	if name := subscriber.system.eventName(goType); name != "" {
		return change(subscriber.system.Events(), subscriber, name)
	}
	if goType.Kind() == reflect.Interface {
		return &Error{Code: CodeInvalid, Message: fmt.Sprintf("%s is not a type of events: use a registered type, "+
			"an event of the engine, ClusterEvent, MemberEvent or RemotingEvent", goType)}
	}
	var event Event
	number, err := subscriber.system.numberOf(event)
	if err != nil {
		return err
	}
	return change(subscriber.system.Events(), subscriber, subscriber.system.typeName(number))
}

// Publish sends an event of the program to every actor of this system that subscribes to its type. It returns how
// many have accepted it. ctx determines the sender and the trace, as for Ref.Tell. The event of a durable class leaves
// when its step is stored, so the count is 0.
func (e Events) Publish(ctx context.Context, event any) (int, error) {
	number, data, err := e.system.encode(event)
	if err != nil {
		return 0, err
	}
	defer data.free()
	var sender uintptr
	actor, trace := actorOf(ctx), data.trace(e.system.traceOf(ctx))
	if actor != nil {
		sender = actor.self.handle
	}
	if step := stepOf(ctx, actor); step != nil {
		return 0, takeError(raw.Step_publish(sender, step.number, e.system.handle, number, data.Bytes(), trace))
	}
	count := int(raw.System_publish_traced(e.system.handle, sender, number, data.Bytes(), trace))
	return count, codeError(count, func() string { return fmt.Sprintf("publishing %T", event) })
}
