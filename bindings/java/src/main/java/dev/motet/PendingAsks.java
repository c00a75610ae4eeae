package dev.motet;

import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The direct asks of one system. They have no timers: most end within microseconds. A tick of the poll thread hands the others
 * over to the engine, before their time is up. There is no tick while no such ask exists.
 */
final class PendingAsks {
    private static final long TICK_MILLIS = 10;
    private static final long OLD_MILLIS = 1000;
    private static final long NESTED_OLD_MILLIS =
            50; // Only the engine ends an ask together with the call that it inherits.

    /** An ask with a longer timeout is promoted in time, even if the poll thread is seconds late. */
    static final long SAFE_MILLIS = 4 * OLD_MILLIS;

    /** An ask is promoted this long before its deadline. So one with a shorter timeout is never direct. */
    static final long MARGIN_MILLIS = 3 * TICK_MILLIS;

    private final Runnable wakePoller;
    private final AtomicReference<DirectAsk> newest = new AtomicReference<>(); // A list of those since the last tick.
    private volatile boolean ticks;
    private volatile boolean closed;

    // For the poll thread.
    private final Queue<DirectAsk> waiting = new PriorityQueue<>((one, other) -> Long.signum(due(one) - due(other)));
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
        while (!waiting.isEmpty() && (!waiting.peek().isOpen() || now - due(waiting.peek()) >= 0)) {
            promoteIfOpen(waiting.poll());
        }
        if (!hasNew && waiting.isEmpty()) {
            ticks = false; // Before the look: a later ask wakes the poll thread.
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

    private static long due(DirectAsk ask) {
        long old = ask.within == null ? OLD_MILLIS : NESTED_OLD_MILLIS;
        return ask.began + TimeUnit.MILLISECONDS.toNanos(Math.min(ask.timeoutMillis - MARGIN_MILLIS, old));
    }
}
