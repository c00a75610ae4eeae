package dev.motet.map;

import dev.motet.internal.Target;
import java.util.concurrent.CompletableFuture;

/** A flag, which starts off. Of concurrent changes, on wins. */
public final class Flag extends Crdt<Boolean> {
    Flag(Target target, String key) {
        super(target, key);
    }

    /** Switches the flag on or off. */
    public CompletableFuture<Void> set(boolean on) {
        return set(on, Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> set(boolean on, Consistency consistency) {
        return target.change(new SetFlag(key, on, consistency));
    }

    @Override
    Boolean read(MergedData data) {
        return data.flags().contains(key);
    }
}
