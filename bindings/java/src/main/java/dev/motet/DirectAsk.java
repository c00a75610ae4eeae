package dev.motet;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;

/**
 * An ask whose message is direct. The engine does not know it, and its reference has no handle. It ends here with a direct
 * reply, or is handed over to the engine as soon as anything else needs the handle.
 */
final class DirectAsk implements Pool.Sequel {
    private static final Object HANDED_OVER = new Object();
    private static final VarHandle END = Fields.of(MethodHandles.lookup(), DirectAsk.class, "end", Object.class);

    final ActorRef target;
    final Class<?> type; // Of the message.
    final byte[] trace;
    final long timeoutMillis;
    final long began = System.nanoTime();
    final CompletableFuture<Object> future;
    DirectAsk next; // For YoungAsks.

    private final Asks asks;
    private volatile Object end; // The reply, or HANDED_OVER; null while the ask is open.
    private ActorRef inEngine; // Under this.
    private Thread passer; // The thread that passes the reply to the executor at this moment.

    DirectAsk(Asks asks, ActorRef target, Class<?> type, byte[] trace, long timeoutMillis) {
        this.asks = asks;
        this.target = target;
        this.type = type;
        this.trace = trace;
        this.timeoutMillis = timeoutMillis;
        future = new Answer<>(target, asks, 0);
    }

    /** Returns whether the ask has no reply, and was not handed over. */
    boolean isOpen() {
        return end == null;
    }

    boolean hasDirectReply() {
        return end instanceof DirectMessage;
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
    synchronized ActorRef handOver() {
        if (inEngine == null) {
            inEngine = asks.adopt(this, END.compareAndSet(this, null, HANDED_OVER));
        }
        return inEngine;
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
            asks.finish(future, trace, (DirectMessage) end);
        }
    }
}
