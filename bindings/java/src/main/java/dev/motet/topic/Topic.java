package dev.motet.topic;

import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Code;
import dev.motet.internal.Target;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends each message to its subscribers on all nodes: {@link ActorSystem#topic}. docs/topics.md has the guarantees and
 * limits.
 *
 * <p>It is immutable, and can be used in any thread and in handlers. Its futures are those of {@link ActorRef#ask}.
 */
public final class Topic extends Listed {
    /** The topic that a reference refers to, such as one of another node. */
    public Topic(ActorSystem system, ActorRef ref) {
        this(new Target(system, ref));
    }

    private Topic(Target target) {
        super(target);
    }

    /** Returns a handle whose requests wait at most this time, instead of 30 s. */
    public Topic withTimeout(Duration timeout) {
        return new Topic(target.withTimeout(timeout));
    }

    /**
     * Sends a message to each subscriber without a group, and to one of each group. Does not wait. Sender, trace and
     * result are those of {@link ActorRef#tell(Object)}.
     */
    public Code publish(Object message) {
        return ref().tell(message);
    }

    /** Subscribes an actor of this node until it stops. Completes when all reachable members have stored that. */
    public CompletableFuture<Void> subscribe(ActorRef subscriber) {
        return target.change(new Subscribe(subscriber));
    }

    /**
     * Does the same in a group, whose subscribers share the messages. A group has up to 255 bytes. A second subscription
     * of an actor replaces its group.
     */
    public CompletableFuture<Void> subscribe(ActorRef subscriber, String group) {
        return target.change(new Subscribe(subscriber, group));
    }

    /** Ends a subscription. Completes when all reachable members have removed it. */
    public CompletableFuture<Void> unsubscribe(ActorRef subscriber) {
        return target.change(new Unsubscribe(subscriber));
    }
}
