package dev.motet.map;

import dev.motet.internal.Changes;
import dev.motet.internal.Target;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * A CRDT of a {@link ReplicatedMap}. Methods without a {@link Consistency} use the local copy.
 *
 * @param <T> the type of the value
 */
public abstract sealed class Crdt<T> permits Counter, ReplicatedSet, Flag, LwwRegister, Data {
    final Target target;
    final String key;

    Crdt(Target target, String key) {
        this.target = target;
        this.key = Objects.requireNonNull(key, "key");
    }

    /** Returns the value in this copy. */
    public CompletableFuture<T> get() {
        return get(Consistency.LOCAL);
    }

    /** Returns the value, merged from these copies. */
    public CompletableFuture<T> get(Consistency consistency) {
        return target.ask(new GetData(key, consistency), MergedData.class).thenApply(this::read);
    }

    /** Publishes the present value, and then each new one, as {@link ReplicatedMap#changes} does for entries. */
    public Flow.Publisher<T> changes() {
        return new Changes<>(
                target,
                context -> ReplicatedMap.subscribe(context, target.ref(), new SubscribeData(key)),
                MergedData.class,
                this::read,
                null);
    }

    abstract T read(MergedData data);
}
