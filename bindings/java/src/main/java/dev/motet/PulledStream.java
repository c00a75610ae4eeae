package dev.motet;

import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Gives the elements of a {@link Stream} to a {@link StreamWriter}, on the thread that requests them. It closes the stream. */
final class PulledStream implements Flow.Subscription {
    final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final Stream<?> stream;
    private final Flow.Subscriber<Object> writer;
    private final AtomicLong demand = new AtomicLong(); // Above 0 while one thread uses the stream, and after its end.
    private volatile boolean canceled;
    private Iterator<?> elements;

    PulledStream(Stream<?> stream, Flow.Subscriber<Object> writer) {
        this.stream = stream;
        this.writer = writer;
    }

    @Override
    public void request(long count) {
        if (demand.getAndAdd(count) != 0) {
            return;
        }
        Throwable failure = null;
        try {
            if (pull()) {
                return;
            }
        } catch (Throwable thrown) {
            failure = thrown;
        }
        try {
            stream.close();
        } catch (Throwable thrown) {
            failure = failure == null ? thrown : failure;
        }
        if (failure != null) {
            writer.onError(failure);
        } else if (!canceled) {
            writer.onComplete();
        }
        closed.complete(null);
    }

    @Override
    public void cancel() {
        canceled = true;
        request(1);
    }

    /** Returns false at the end. */
    private boolean pull() {
        do {
            elements = elements != null || canceled ? elements : stream.iterator();
            if (canceled || !elements.hasNext()) {
                return false;
            }
            writer.onNext(elements.next());
        } while (demand.decrementAndGet() != 0);
        return true;
    }
}
