package motet

import (
	"context"

	"motet.dev/motet/internal/raw"
)

// Topic sends each message to its subscribers on all nodes. System.Topic returns it. docs/topics.md has the
// guarantees and limits.
//
// Its methods can be called from any goroutine, and in handlers. All but Publish and Changes ask, so they return the
// errors of Ask. An actor that must not wait can tell Subscribe and the other messages to Ref.
type Topic struct{ listed }

// Service sends each message to one of its actors. System.Service returns it. Send to its Ref with Tell or Ask. An ask
// goes to the actor with the fewest open ones, and a tell to each in turn. Without actors, a message is a
// dead letter with the cause CodeStopped.
type Service struct{ listed }

// Topic returns the topic with a name, such as "orders/eu" or "General Chat". Every node has all topics. It drops a message
// without subscribers. An invalid name is ErrBadName.
func (s *System) Topic(name string) (Topic, error) { return s.topic(name, 0) }

// RequiredTopic returns the same topic as Topic, but a message without subscribers is a dead letter.
func (s *System) RequiredTopic(name string) (Topic, error) { return s.topic(name, 1) }

func (s *System) topic(name string, required int) (Topic, error) {
	ref, err := s.find("the name of a topic", name, func(out *uintptr) uintptr { return raw.System_topic(s.handle, name, required, out) })
	return Topic{listed{ref}}, err
}

// Service returns the service with a name. Names and errors are those of Topic.
func (s *System) Service(name string) (Service, error) {
	ref, err := s.find("the name of a service", name, func(out *uintptr) uintptr { return raw.System_service(s.handle, name, out) })
	return Service{listed{ref}}, err
}

// Publish sends a message to each subscriber without a group, and to one of each group. It does not wait. Sender,
// trace and errors are those of Ref.Tell.
func (t Topic) Publish(ctx context.Context, message any) error { return t.ref.Tell(ctx, message) }

// Subscribe subscribes an actor of this node until it stops. It returns when all reachable members have stored that.
func (t Topic) Subscribe(ctx context.Context, subscriber *Ref) error {
	return t.add(ctx, subscriber, "")
}

// SubscribeInGroup is like Subscribe, but the subscribers of one group share the messages. A group has up to 255
// bytes. A second subscription of an actor replaces its group.
func (t Topic) SubscribeInGroup(ctx context.Context, subscriber *Ref, group string) error {
	return t.add(ctx, subscriber, group)
}

// Unsubscribe ends a subscription. It returns when all reachable members have removed it.
func (t Topic) Unsubscribe(ctx context.Context, subscriber *Ref) error {
	return t.remove(ctx, subscriber)
}

// Add adds an actor of this node until it stops. It returns when all reachable members have stored that.
func (s Service) Add(ctx context.Context, actor *Ref) error { return s.add(ctx, actor, "") }

// Remove removes an actor. It returns when all reachable members have removed it.
func (s Service) Remove(ctx context.Context, actor *Ref) error { return s.remove(ctx, actor) }

// listed is what topics and services share.
type listed struct{ ref *Ref }

// Ref returns the topic or the service as a receiver of messages.
func (l listed) Ref() *Ref { return l.ref }

// Actors returns its actors on all reachable nodes, in the order of their paths.
func (l listed) Actors(ctx context.Context) ([]*Ref, error) {
	listing, err := requestOf[Listing](ctx, l.ref, GetListing{})
	return listing.Actors, err
}

// Changes subscribes to its actors until ctx ends: the present ones, and then all of them after each change.
func (l listed) Changes(ctx context.Context) (*Changes[[]*Ref], error) {
	watch := func(watcher *Context) error { return l.ref.Tell(watcher, WatchListing{watcher.Self()}) }
	return subscribeTo(ctx, l.ref, watch, func(listing Listing) []*Ref { return listing.Actors }, nil)
}

func (l listed) add(ctx context.Context, actor *Ref, group string) error {
	_, err := requestOf[Subscribed](ctx, l.ref, Subscribe{actor, group})
	return err
}

func (l listed) remove(ctx context.Context, actor *Ref) error {
	_, err := requestOf[Unsubscribed](ctx, l.ref, Unsubscribe{actor})
	return err
}
