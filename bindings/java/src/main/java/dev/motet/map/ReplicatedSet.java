package dev.motet.map;

import dev.motet.internal.Target;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A sorted set of texts, which starts empty. An addition wins over a concurrent removal. */
public final class ReplicatedSet extends Crdt<Set<String>> {
    ReplicatedSet(Target target, String key) {
        super(target, key);
    }

    /** Adds an element of up to 1,024 bytes. */
    public CompletableFuture<Void> add(String element) {
        return add(element, Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> add(String element, Consistency consistency) {
        return target.change(new AddToSet(key, element, consistency));
    }

    /** Removes an element, if this copy has it. */
    public CompletableFuture<Void> remove(String element) {
        return remove(element, Consistency.LOCAL);
    }

    /** Does the same, and completes when these copies have the change. */
    public CompletableFuture<Void> remove(String element, Consistency consistency) {
        return target.change(new RemoveFromSet(key, element, consistency));
    }

    @Override
    Set<String> read(MergedData data) {
        return Collections.unmodifiableSet(new LinkedHashSet<>(data.sets().getOrDefault(key, List.of())));
    }
}
