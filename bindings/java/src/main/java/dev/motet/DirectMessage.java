package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Arrays;

/** A message between two Java actors of one system, which stays an object. See docs/internals/direct-messages.md. */
sealed class DirectMessage implements Incoming {
    final Object message;
    private final ActorRef sender;
    private final byte[] trace;
    private final int state; // Of the receiver, when the message was sent.

    // These belong to the DirectMailbox.
    int number;
    int limit;
    DirectMessage next;

    DirectMessage(Object message, ActorRef sender, byte[] trace, int state) {
        this.message = message;
        this.sender = sender;
        this.trace = trace;
        this.state = state;
    }

    static DirectMessage of(Object message, ActorRef sender, byte[] trace, int state, Types types) {
        return (state & Motet.DIRECT_CHECKED) == 0
                ? new DirectMessage(message, sender, trace, state)
                : new Checked(message, sender, trace, state, types.outgoing(message));
    }

    @Override
    public final ActorRef sender() {
        return sender;
    }

    @Override
    public final byte[] trace() {
        return trace;
    }

    @Override
    public Types.Outgoing encode(Types types) {
        return types.outgoing(message);
    }

    final boolean comesBefore(Delivery delivery) {
        return delivery.arrival() != 0 && delivery.arrival() - state > 0;
    }

    /** With the setting actor.check-messages, fails if the message was changed after it was sent. */
    void check(Types types) {}

    private static final class Checked extends DirectMessage {
        private final Types.Outgoing sent;

        Checked(Object message, ActorRef sender, byte[] trace, int state, Types.Outgoing sent) {
            super(message, sender, trace, state);
            this.sent = sent;
        }

        @Override
        public Types.Outgoing encode(Types types) {
            return sent;
        }

        @Override
        void check(Types types) {
            if (!Arrays.equals(sent.payload(), types.outgoing(message).payload())) {
                throw MotetException.of(Code.INVALID, "a message of type " + types.name(sent.type())
                        + " was changed after it was sent: send a copy of what changes");
            }
        }
    }
}
