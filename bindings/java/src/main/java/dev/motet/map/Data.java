package dev.motet.map;

import dev.motet.internal.Target;
import java.util.concurrent.CompletableFuture;

/** All counters, sets, flags and registers at a key and below it. */
public final class Data extends Crdt<MergedData> {
    Data(Target target, String key) {
        super(target, key);
    }

    /** Removes those that this copy has. The keys can be used again. */
    public CompletableFuture<Void> remove() {
        return remove(Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> remove(Consistency consistency) {
        return target.change(new RemoveData(key, consistency));
    }

    @Override
    MergedData read(MergedData data) {
        return data;
    }
}
