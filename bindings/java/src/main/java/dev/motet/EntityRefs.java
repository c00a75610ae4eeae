package dev.motet;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The references of the entities that were used last. A server gets one for each request, and a new one costs more than the
 * ask itself, because the garbage collector must free its handle. A reference keeps no instance of its entity alive.
 */
final class EntityRefs {
    private static final int MOST = 16_384;

    private record Id(String name, String key) {}

    private final Map<Id, ActorRef> refs = new ConcurrentHashMap<>();

    ActorRef get(String name, String key, Supplier<ActorRef> create) {
        Id id = new Id(name, key);
        ActorRef ref = refs.get(id);
        if (ref == null) {
            ref = create.get();
            if (refs.size() >= MOST) {
                refs.clear();
            }
            refs.put(id, ref);
        }
        return ref;
    }
}
