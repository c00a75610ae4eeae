package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;

/**
 * What the reference of an entity has in place of a handle. A server gets such a reference for each request, and a handle that
 * the garbage collector must free would cost more than the ask. A direct message needs none. The first other message borrows one,
 * and only a reference that is used again keeps it.
 */
final class EntityKey {
    private final ActorRef sibling; // Another entity with the same name, which has a handle.
    private final byte[] key;
    private boolean hasLent; // If two threads both find it false, each borrows a handle.
    private volatile ActorRef kept;

    EntityKey(ActorRef sibling, byte[] key) {
        this.sibling = sibling;
        this.key = key;
    }

    /** Returns the actor that this message would reach now; null if it must take the way of the engine. */
    Cell receiver(Object message) {
        ActorRunner runner = sibling.system().runner();
        return runner.types().directForm(message) == null ? null : runner.receiver(sibling, key);
    }

    /** Returns a handle that lasts as long as this object. */
    long handle() {
        if (kept == null) {
            synchronized (this) {
                kept = kept != null ? kept : new ActorRef(sibling.system(), newHandle());
            }
        }
        return kept.handle();
    }

    /** Returns a handle for one call, after which the caller must give it back. */
    long lend() {
        if (hasLent) {
            return handle();
        }
        hasLent = true;
        return newHandle();
    }

    void giveBack(long handle) {
        if (kept == null || kept.handle() != handle) {
            Motet.ref_free(handle);
        }
    }

    private long newHandle() {
        long handle = Motet.direct_entity(sibling.handle(), key);
        Reference.reachabilityFence(sibling);
        if (handle == 0) {
            throw MotetException.of(Code.NO_MEMORY, "there is no memory for the reference of an entity");
        }
        return handle;
    }
}
