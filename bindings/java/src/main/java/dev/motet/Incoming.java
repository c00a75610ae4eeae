package dev.motet;

/** A message that an actor handles: a delivery of the engine, or a direct message. */
sealed interface Incoming permits Delivery, DirectMessage {
    /** Returns the sender; null if there is none. */
    ActorRef sender();

    /** Returns the sender if the message is an ask or a stream; else null. */
    ActorRef asker();

    /** Returns 0 if there is no sender. The caller must keep this message reachable while it uses the handle. */
    default long senderHandle() {
        return sender() == null ? 0 : sender().handle();
    }

    /** Returns null unless the receiver is durable. */
    default Step step() {
        return null;
    }

    /** Returns the trace context of the handler; null if there is none. */
    byte[] trace();

    /** Returns the message as the engine takes it. */
    Types.Outgoing encode(Types types);
}
