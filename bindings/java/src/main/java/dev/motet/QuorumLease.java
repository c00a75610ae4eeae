package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.time.Duration;

/**
 * The right of a node to act. It ends before another node can take over the work of this one. Check it before each act
 * that two nodes must never do at the same time, such as a write to shared storage.
 *
 * <p>It can be used from any thread. It stays valid after the system has closed; the node may not act then.
 * {@code motet/quorum_lease.h} describes the guarantees.
 */
public final class QuorumLease {
    private final long handle;

    QuorumLease(ActorSystem system) {
        long[] out = new long[1];
        Motet.quorum_lease_open(system.handle(), out);
        handle = out[0];
        Handles.freeWith(this, handle, Motet::quorum_lease_free);
    }

    /**
     * Returns 0 if this node may not act now. Otherwise returns a fencing token: let the storage reject lower ones than
     * it has seen.
     */
    public long epoch() {
        long epoch = Motet.quorum_lease_epoch(handle);
        Reference.reachabilityFence(this);
        return epoch;
    }

    /** Returns whether this node may act now. */
    public boolean isHeld() {
        return epoch() != 0;
    }

    /**
     * Returns how long to wait before this node may take over the work of a removed member; zero: it may do so now.
     * After the wait, call it again.
     */
    public Duration takeoverWait(long uid) {
        long wait = Motet.quorum_lease_takeover_wait(handle, uid);
        Reference.reachabilityFence(this);
        if (wait < 0) {
            int code = (int) wait;
            throw MotetException.of(
                    Code.of(code), "takeover of " + Long.toUnsignedString(uid) + ": " + Motet.code_text(code));
        }
        return Duration.ofNanos(wait);
    }
}
