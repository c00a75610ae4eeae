package dev.motet.map;

import dev.motet.internal.Target;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A register with a text; empty until it is set. The last writer wins. */
public final class LwwRegister extends Crdt<Optional<String>> {
    LwwRegister(Target target, String key) {
        super(target, key);
    }

    /** Stores a text of up to 1 MiB. */
    public CompletableFuture<Void> set(String value) {
        return set(value, Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> set(String value, Consistency consistency) {
        return target.change(new SetRegister(key, value, consistency));
    }

    @Override
    Optional<String> read(MergedData data) {
        return Optional.ofNullable(data.registers().get(key));
    }
}
