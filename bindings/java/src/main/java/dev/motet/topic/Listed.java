package dev.motet.topic;

import dev.motet.ActorRef;
import dev.motet.internal.Changes;
import dev.motet.internal.Target;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/** What topics and services share. */
public abstract sealed class Listed permits Topic, Service {
    final Target target;

    Listed(Target target) {
        this.target = target;
    }

    /** Returns the topic or the service as a receiver of messages. */
    public ActorRef ref() {
        return target.ref();
    }

    /** Returns its actors on all reachable nodes, in the order of their paths. */
    public CompletableFuture<List<ActorRef>> actors() {
        return target.ask(new GetListing(), Listing.class).thenApply(Listing::actors);
    }

    /**
     * Publishes its actors now, and after each change. A subscriber without demand gets only the latest. It is called
     * like a handler, or in its own call of {@code request}. A subscription completes with the system.
     */
    public Flow.Publisher<List<ActorRef>> changes() {
        return new Changes<>(
                target,
                context -> context.tell(ref(), new WatchListing(context.self())),
                Listing.class,
                listing -> List.copyOf(listing.actors()),
                null);
    }
}
