package dev.motet.topic;

import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.internal.Target;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends each message to one of its actors: {@link ActorSystem#service}. Tell or ask its {@link #ref}. An ask goes to
 * the actor with the fewest open ones, and a tell to each in turn. Without actors, a message is a dead letter with the
 * cause STOPPED.
 *
 * <p>It is immutable, and can be used in any thread and in handlers. Its futures are those of {@link ActorRef#ask}.
 */
public final class Service extends Listed {
    /** The service that a reference refers to, such as one of another node. */
    public Service(ActorSystem system, ActorRef ref) {
        this(new Target(system, ref));
    }

    private Service(Target target) {
        super(target);
    }

    /** Returns a handle whose requests wait at most this time, instead of 30 s. */
    public Service withTimeout(Duration timeout) {
        return new Service(target.withTimeout(timeout));
    }

    /** Adds an actor of this node until it stops. Completes when all reachable members have stored that. */
    public CompletableFuture<Void> add(ActorRef actor) {
        return target.change(new Subscribe(actor));
    }

    /** Removes an actor. Completes when all reachable members have removed it. */
    public CompletableFuture<Void> remove(ActorRef actor) {
        return target.change(new Unsubscribe(actor));
    }
}
