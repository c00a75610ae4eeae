package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The direct asks of one system. They have no timers: most end within microseconds. A tick of the poll thread promotes the
 * others, by the rules at MOTET_DIRECT_ASK_AGE_MS. There is no tick while no such ask exists.
 */
final class PendingAsks {
    private static final long TICK_MILLIS = Motet.DIRECT_ASK_TICK_MS;

    private final Runnable wakePoller;
    private final AtomicReference<DirectAsk> newest = new AtomicReference<>(); // A list of those since the last tick.
    private volatile boolean ticks;
    private volatile boolean closed;

    // For the poll thread.
    private final List<DirectAsk> waiting = new ArrayList<>();
    private long nextTick = System.nanoTime();

    PendingAsks(Runnable wakePoller) {
        this.wakePoller = wakePoller;
    }

    void add(DirectAsk ask) {
        do {
            ask.next = newest.get();
        } while (!newest.compareAndSet(ask.next, ask));
        if (closed) {
            ask.promote();
        } else if (!ticks) {
            ticks = true;
            wakePoller.run();
        }
    }

    /** Runs the tick if it is due. Returns the milliseconds until the next one; negative if there is none. */
    long tick() {
        if (!ticks) {
            return -1;
        }
        long now = System.nanoTime();
        if (now - nextTick < 0) {
            return TimeUnit.NANOSECONDS.toMillis(nextTick - now) + 1;
        }
        nextTick = now + TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS);
        boolean hasNew = collect();
        for (DirectAsk ask : waiting) {
            if (ask.isDue(now)) {
                promoteIfOpen(ask);
            }
        }
        waiting.removeIf(ask -> !ask.isOpen());
        if (!hasNew && waiting.isEmpty()) {
            ticks = false; // Before the check: a later ask wakes the poll thread.
            if (newest.get() == null) {
                return -1;
            }
            ticks = true;
        }
        return TICK_MILLIS;
    }

    /** Promotes all asks, also later ones. */
    void close() {
        closed = true;
        collect();
        waiting.forEach(PendingAsks::promoteIfOpen);
        waiting.clear();
    }

    /** Keeps those of the new asks that are still open. Returns whether there were new ones. */
    private boolean collect() {
        DirectAsk first = newest.getAndSet(null);
        for (DirectAsk ask = first, next; ask != null; ask = next) {
            next = ask.next;
            ask.next = null; // A reference that the program keeps must not keep other asks.
            if (ask.isOpen()) {
                waiting.add(ask);
            }
        }
        return first != null;
    }

    private static void promoteIfOpen(DirectAsk ask) {
        if (ask.isOpen()) {
            ask.promote();
        }
    }
}
