package dev.motet;

/**
 * One message of a batch, from {@link Context#batch}. It can be used from any thread, also after the handler has returned.
 *
 * @param <T> the class of the message
 */
public final class BatchMember<T> {
    private final T message;
    private final Incoming incoming;
    private final ActorRef receiver;

    BatchMember(T message, Incoming incoming, ActorRef receiver) {
        this.message = message;
        this.incoming = incoming;
        this.receiver = receiver;
    }

    /** Returns the message. */
    public T message() {
        return message;
    }

    /** Returns the sender of the message; null if there is none. */
    public ActorRef sender() {
        return incoming.sender();
    }

    /** Returns the call of the message. */
    public Call call() {
        return new Call(incoming.asker());
    }

    /** Replies as {@link Context#reply(Object)} does, in the trace of this message. A {@link Failure} fails only this ask. */
    public Code reply(Object reply) {
        Step running = Step.of(Scope.current());
        return receiver.answer(sender(), reply, incoming.trace(), running != null ? running : incoming.step());
    }

    Incoming incoming() {
        return incoming;
    }
}
