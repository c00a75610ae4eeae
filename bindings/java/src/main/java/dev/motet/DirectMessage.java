package dev.motet;

/** A message between two Java actors of one system, which stays an object. See docs/internals/direct-messages.md. */
sealed class DirectMessage implements Incoming {
    final Object message;
    final int state; // Of the receiver, when the message was sent.
    private final ActorRef sender;
    private final byte[] trace;

    // These belong to the DirectMailbox.
    long position;
    long oldest;
    DirectMessage next;

    DirectMessage(Object message, ActorRef sender, byte[] trace, int state) {
        this.message = message;
        this.sender = sender;
        this.trace = trace;
        this.state = state;
    }

    @Override
    public final ActorRef sender() {
        return sender;
    }

    @Override
    public final ActorRef asker() {
        return sender != null && sender.directAsk() != null ? sender : null;
    }

    @Override
    public final byte[] trace() {
        return trace;
    }

    @Override
    public final Types.Outgoing encode(Types types) {
        return types.outgoing(message);
    }

    final boolean comesBefore(Delivery delivery) {
        return delivery.arrival() != 0 && delivery.arrival() - state > 0;
    }

    /** Returns the message for the handler. */
    Object open(Types types) {
        return message;
    }

    /** A message that its handler can change. As a payload does, it stays as it was for a forward, the stash and a dead letter. */
    static final class Mutable extends DirectMessage {
        Mutable(Object message, ActorRef sender, byte[] trace, int state) {
            super(message, sender, trace, state);
        }

        @Override
        Object open(Types types) {
            Object copy = types.copyAgain(message);
            return copy != null ? copy : message;
        }
    }
}
