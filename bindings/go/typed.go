package motet

import (
	"context"
	"reflect"
)

// Command is embedded in a message of the protocol P that has no reply. A protocol is any type that stands for a kind of actor,
// usually an empty struct. Command adds nothing to the payload.
type Command[P any] struct{}

func (Command[P]) protocol(P)                 {}
func (Command[P]) protocolType() reflect.Type { return typeFor[P]() }

// Request is embedded in a message of the protocol P whose reply has the type R. It adds nothing to the payload, but the schema of
// the message names the reply.
//
//	type Greet struct {
//		motet.Request[Greeter, Greeting]
//		Name string
//	}
type Request[P, R any] struct{}

func (Request[P, R]) protocol(P)                 {}
func (Request[P, R]) protocolType() reflect.Type { return typeFor[P]() }
func (Request[P, R]) reply(R)                    {}
func (Request[P, R]) replyType() reflect.Type    { return typeFor[R]() }

// Reply is Context.Reply for a reply of the right type.
func (Request[P, R]) Reply(ctx *Context, reply R) error { return ctx.Reply(reply) }

// MessageOf is a struct that embeds a Command or a Request of the protocol P, or a pointer to one.
type MessageOf[P any] interface{ protocol(P) }

// RequestOf is a struct that embeds Request[P, R], or a pointer to one.
type RequestOf[P, R any] interface {
	MessageOf[P]
	reply(R)
}

// TypedRef is a reference that accepts only messages of the protocol P. The compiler checks this. In a message it is sent as its
// Ref, so other programs can declare the field with or without a protocol.
type TypedRef[P any] struct {
	// Ref is the same actor without a protocol, for all other uses.
	Ref *Ref `motet:"ref"`
}

// Typed declares that an actor handles the protocol P. It does not ask the actor.
func Typed[P any](ref *Ref) TypedRef[P] { return TypedRef[P]{ref} }

// Tell is Ref.Tell for a message of the protocol.
func (r TypedRef[P]) Tell(ctx context.Context, message MessageOf[P]) error {
	return r.Ref.Tell(ctx, message)
}

// String returns the full path, as Ref.String does.
func (r TypedRef[P]) String() string { return r.Ref.String() }

// AskTyped is Ask for a request of the protocol of the target. From Go 1.21 on, the compiler infers R. Before that, write
// AskTyped[Greeting](ctx, greeter, Greet{Name: "Ada"}).
func AskTyped[R, P any, M RequestOf[P, R]](ctx context.Context, target TypedRef[P], request M) (R, error) {
	return Ask[R](ctx, target.Ref, request)
}
