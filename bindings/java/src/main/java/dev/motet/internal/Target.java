package dev.motet.internal;

import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The receiver of the requests of a handle, such as a topic, and how long each request waits. */
public record Target(ActorSystem system, ActorRef ref, Duration timeout) {
    /** The default of every request. It outlasts a join, and the takeover after a crash. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    public Target(ActorSystem system, ActorRef ref) {
        this(system, ref, TIMEOUT);
    }

    public Target withTimeout(Duration other) {
        return new Target(system, ref, other);
    }

    public <T> CompletableFuture<T> ask(Object request, Class<T> reply) {
        return ref.ask(request, timeout, reply);
    }

    /** Asks, and drops the reply. */
    public CompletableFuture<Void> change(Object request) {
        return ask(request, Object.class).thenApply(reply -> null);
    }
}
