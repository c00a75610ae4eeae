package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * One subscription to a stream. It keeps the items until the subscriber requests them. The engine limits their number and size,
 * because it gives credit only for those that were passed on.
 */
final class StreamReader<T> implements Flow.Subscription, Runnable {
    private static final int ITEMS_PER_REPORT = 32;
    private static final Object COMPLETE = new Object();

    private final Asks asks;
    private final long number;
    private final Asks.Origin origin;
    private final Function<Delivery, T> decode;
    private final Queue<Delivery> items = new ConcurrentLinkedQueue<>();
    private final AtomicLong demand = new AtomicLong();
    private final AtomicInteger changes =
            new AtomicInteger(1); // Above 0 while one thread calls the subscriber, or will.
    private volatile Flow.Subscriber<? super T> subscriber; // Null when it must get nothing more.
    private volatile Object end; // COMPLETE or a Throwable, behind the items.
    private volatile Throwable misuse; // Before the items.

    StreamReader(
            Asks asks,
            long number,
            Asks.Origin origin,
            Function<Delivery, T> decode,
            Flow.Subscriber<? super T> subscriber) {
        this.asks = asks;
        this.number = number;
        this.origin = origin;
        this.decode = decode;
        this.subscriber = subscriber;
    }

    /** Calls onSubscribe on this thread. Nothing else reaches the subscriber before that has returned. */
    void start() {
        try {
            subscriber.onSubscribe(this);
        } catch (Throwable thrown) {
            abandon(thrown);
        }
        asks.execute(this);
    }

    @Override
    public void request(long count) {
        if (count > 0) {
            demand.accumulateAndGet(count, (before, more) -> before + more < 0 ? Long.MAX_VALUE : before + more);
        } else {
            misuse = new IllegalArgumentException("a subscriber must request 1 item or more, not " + count);
        }
        changed();
    }

    @Override
    public void cancel() {
        subscriber = null;
        asks.cancel(number);
        items.clear();
    }

    /** For the thread that polls: takes an item or the end. */
    void take(Delivery delivery) {
        if (delivery.kind() != Motet.DELIVERY_ITEM) {
            end = delivery.kind() == Motet.DELIVERY_FAILURE ? origin.failure(asks.types(), delivery) : COMPLETE;
        } else if (subscriber != null) {
            items.add(delivery);
        }
        changed();
    }

    void fail(Throwable failure) {
        end = failure;
        changed();
    }

    private void changed() {
        if (changes.getAndIncrement() == 0) {
            asks.execute(this);
        }
    }

    @Override
    public void run() {
        for (int seen = changes.get(); seen != 0; seen = changes.addAndGet(-seen)) {
            try {
                origin.run(asks.system(), this::passOn);
            } catch (Throwable thrown) {
                abandon(thrown);
            }
        }
    }

    private void passOn() {
        int unreported = 0;
        for (Flow.Subscriber<? super T> to = subscriber; to != null; to = subscriber) {
            Object last = end; // Read first, because all items arrive before the end.
            if (misuse != null || last != null && items.isEmpty()) {
                finish(to, misuse != null ? misuse : last);
                return;
            }
            Delivery item = demand.get() > 0 ? items.poll() : null;
            if (item == null) {
                break;
            }
            demand.decrementAndGet();
            passOn(to, item);
            if (++unreported == ITEMS_PER_REPORT) {
                asks.read(number, unreported);
                unreported = 0;
            }
        }
        if (unreported > 0) {
            asks.read(number, unreported);
        }
    }

    private void passOn(Flow.Subscriber<? super T> to, Delivery item) {
        T value;
        try {
            value = decode.apply(item);
        } catch (Throwable unreadable) {
            finish(to, unreadable);
            return;
        }
        to.onNext(value);
    }

    private void finish(Flow.Subscriber<? super T> to, Object last) {
        cancel();
        if (last instanceof Throwable failure) {
            to.onError(failure);
        } else {
            to.onComplete();
        }
    }

    /** A subscriber must not throw. One that does gets nothing more. */
    private void abandon(Throwable thrown) {
        cancel();
        asks.system()
                .actorLog()
                .write(System.Logger.Level.ERROR, () -> "the subscriber of a stream has failed", thrown);
    }
}
