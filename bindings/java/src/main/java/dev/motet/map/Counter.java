package dev.motet.map;

import dev.motet.internal.Target;
import java.util.concurrent.CompletableFuture;

/** A counter of 64 bits, which starts at 0. Concurrent additions all count. */
public final class Counter extends Crdt<Long> {
    Counter(Target target, String key) {
        super(target, key);
    }

    /** Adds an amount; a negative one subtracts. Do not repeat it after a timeout, because both could count. */
    public CompletableFuture<Void> add(long amount) {
        return add(amount, Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> add(long amount, Consistency consistency) {
        return target.change(new AddToCounter(key, amount, consistency));
    }

    @Override
    Long read(MergedData data) {
        return data.counters().getOrDefault(key, 0L);
    }
}
