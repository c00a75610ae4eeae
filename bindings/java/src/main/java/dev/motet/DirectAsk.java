package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/**
 * An ask whose message is direct. The engine does not know it, and its reference has no handle. It ends here with a direct
 * reply, or is promoted to the engine as soon as anything else needs the handle.
 */
final class DirectAsk implements Pool.Continuation {
    /** So many direct asks can be within each other. It limits the recursion, and the memory that one of them keeps. */
    static final int MOST_NESTED = 8;

    private static final Object PROMOTED = new Object();
    private static final VarHandle END = Fields.of(MethodHandles.lookup(), DirectAsk.class, "end", Object.class);

    final Cell receiver;
    final Class<?> type; // Of the message.
    final byte[] trace;
    final ActorRef within; // The sender of the call that it inherits; null: none.
    final long timeoutMillis;
    final long began = System.nanoTime();
    final CompletableFuture<Object> future;
    long number; // In the engine, once it is promoted.
    DirectAsk next; // For PendingAsks.

    private final Asks asks;
    private volatile Object end; // The reply, or PROMOTED; null while the ask is open.
    private ActorRef inEngine; // Under this, as is the next field.
    private Meter waiter; // That of a handler which waits for the future; null: none.
    private Thread passer; // The thread that passes the reply to the executor at this moment.

    DirectAsk(
            Asks asks,
            ActorRef target,
            Cell receiver,
            Class<?> type,
            byte[] trace,
            ActorRef within,
            long timeoutMillis) {
        this.within = within;
        this.asks = asks;
        this.receiver = receiver;
        this.type = type;
        this.trace = trace;
        this.timeoutMillis = timeoutMillis;
        future = new Answer<>(target, asks, 0, this);
    }

    /** Returns whether the ask has no reply, and was not promoted. */
    boolean isOpen() {
        return end == null;
    }

    boolean hasDirectReply() {
        return end instanceof DirectMessage;
    }

    /** Returns the number of direct asks within which an ask of this call would be. */
    static int nesting(ActorRef within) {
        DirectAsk outer = within == null ? null : within.directAsk();
        return outer == null ? 0 : 1 + nesting(outer.within);
    }

    /** Returns whether the caller is sure to wait. Otherwise the engine decides. An ask with a long timeout needs no clock. */
    boolean isAwaited() {
        return isOpen() && (timeoutMillis > PendingAsks.SAFE_MILLIS || ownNanosLeft() > 0) && !Call.isGivenUp(within);
    }

    long nanosLeft() {
        long inherited = within == null ? -1 : within.callNanosLeft();
        return inherited < 0 ? ownNanosLeft() : Math.min(inherited, ownNanosLeft());
    }

    private long ownNanosLeft() {
        return Math.max(TimeUnit.MILLISECONDS.toNanos(timeoutMillis) - (System.nanoTime() - began), 0);
    }

    void cancel() {
        if (!hasDirectReply()) {
            promote();
            asks.cancel(number);
        }
    }

    /** Ends the ask with a direct reply. Returns null if the reply must take the way of the engine. */
    Code reply(Object message, ActorRef sender, byte[] replyTrace) {
        Types types = asks.types();
        Object copy = isOpen() ? types.copy(message, types.budget()) : null;
        if (copy == null || !END.compareAndSet(this, null, new DirectMessage(copy, sender, replyTrace, 0))) {
            return null;
        }
        asks.finishAfterHandler(this);
        return Code.OK;
    }

    /** Returns the reference of the ask in the engine. The first call creates it. */
    synchronized ActorRef promote() {
        if (inEngine == null) {
            inEngine = asks.adopt(this, END.compareAndSet(this, null, PROMOTED));
            if (waiter != null) {
                waiter.setWaits(number);
            }
        }
        return inEngine;
    }

    /** Shows that a handler waits for this ask. The meter gets its number as soon as it has one. */
    synchronized void beginWait(Meter meter) {
        waiter = meter;
        meter.setWaits(inEngine == null ? Motet.METER_WAITING : number);
    }

    synchronized void endWait(Meter meter) {
        waiter = waiter == meter ? null : waiter;
    }

    @Override
    public void runElsewhere() {
        passer = Thread.currentThread();
        asks.execute(this);
        passer = null;
    }

    /** Completes the future. The executor of a program can call this inside the handler that replies. */
    @Override
    public void run() {
        if (passer == Thread.currentThread()) {
            passer = null;
            ForkJoinPool.commonPool().execute(this);
        } else {
            asks.finish(future, new Asks.Origin(trace, within, false, null), (DirectMessage) end);
        }
    }
}
