package dev.motet;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * A reference to an actor of a protocol, from {@link ActorRef#as}. The compiler accepts only the {@link Command}s and
 * {@link Request}s of this protocol and of those that it extends, and knows the type of each reply. In a message it is a
 * reference like any other.
 *
 * @param <P> the protocol
 */
public final class Ref<P> {
    private final ActorRef untyped;

    Ref(ActorRef untyped) {
        this.untyped = untyped;
    }

    /** Sends a message, as {@link ActorRef#tell(Object)} does. */
    public Code tell(Command<? super P> message) {
        return untyped.tell(message);
    }

    /** Sends a message with another sender, which receives the replies; null for none. */
    public Code tell(Command<? super P> message, ActorRef sender) {
        return untyped.tell(message, sender);
    }

    /**
     * Sends a request, and returns a future of its reply, as {@link ActorRef#ask(Object, Duration)} does. For a reply of
     * another type, the future fails with {@link Code#TYPE_MISMATCH}.
     */
    @SuppressWarnings("unchecked")
    public <R> CompletableFuture<R> ask(Request<? super P, R> request, Duration timeout) {
        return untyped.ask(request, timeout, (Class<R>) Declarations.replyOf(request.getClass()));
    }

    /** Does the same with a timeout of 5 s. */
    public <R> CompletableFuture<R> ask(Request<? super P, R> request) {
        return ask(request, ActorRef.ASK_TIMEOUT);
    }

    /** Stores a message for a durable actor, as {@link ActorRef#post(Object, String)} does. */
    public CompletableFuture<Void> post(Command<? super P> message, String id) {
        return untyped.post(message, id);
    }

    /** Does the same with another timeout. */
    public CompletableFuture<Void> post(Command<? super P> message, String id, Duration timeout) {
        return untyped.post(message, id, timeout);
    }

    /** Posts a request and returns a future of its reply, as {@link ActorRef#postForReply(Object, String, Class)} does. */
    public <R> CompletableFuture<R> postForReply(Request<? super P, R> request, String id) {
        return postForReply(request, id, ActorRef.POST_TIMEOUT);
    }

    /** Does the same with another timeout. */
    @SuppressWarnings("unchecked")
    public <R> CompletableFuture<R> postForReply(Request<? super P, R> request, String id, Duration timeout) {
        return untyped.postForReply(request, id, timeout, (Class<R>) Declarations.replyOf(request.getClass()));
    }

    /** Returns a stream whose items are replies of a request, as {@link ActorRef#stream(Object, Duration, Class)} does. */
    public <R> Flow.Publisher<R> stream(Request<? super P, R> request, Duration timeout) {
        return stream(request, StreamOptions.of(timeout));
    }

    /** Does the same with 60 s for the whole stream. */
    public <R> Flow.Publisher<R> stream(Request<? super P, R> request) {
        return stream(request, ActorRef.STREAM_TIMEOUT);
    }

    /** Does the same with other options. */
    @SuppressWarnings("unchecked")
    public <R> Flow.Publisher<R> stream(Request<? super P, R> request, StreamOptions options) {
        return untyped.stream(request, options, (Class<R>) Declarations.replyOf(request.getClass()));
    }

    /** Returns the reference without a protocol, for all other uses. */
    public ActorRef untyped() {
        return untyped;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Ref<?> ref && untyped.equals(ref.untyped);
    }

    @Override
    public int hashCode() {
        return untyped.hashCode();
    }

    @Override
    public String toString() {
        return untyped.toString();
    }
}
