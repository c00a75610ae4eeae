package dev.motet;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Reads the items of a call as a {@link Stream}, whose thread waits for each. */
final class BlockingItems extends Spliterators.AbstractSpliterator<Object> implements Flow.Subscriber<Object> {
    private static final int BATCH = 32; // So many items are decoded ahead, which saves waking a thread for each.

    /** An item, which can be null, or the end. failure: null unless the stream has failed. */
    private record Event(boolean isEnd, Object item, Throwable failure) {}

    private final ActorRef source;
    private final Deque<Event> events = new ArrayDeque<>(); // Under this, as is the next field.
    private CompletableFuture<Void> arrival; // Null unless the reader waits.
    private Flow.Subscription subscription; // The publisher sets it on the thread that subscribes.
    private int requested;
    private boolean hasEnded;

    private BlockingItems(ActorRef source) {
        super(Long.MAX_VALUE, Spliterator.ORDERED);
        this.source = source;
    }

    @SuppressWarnings("unchecked")
    static <T> Stream<T> of(Flow.Publisher<T> publisher, ActorRef source) {
        BlockingItems items = new BlockingItems(source);
        publisher.subscribe(items);
        return (Stream<T>) StreamSupport.stream(items, false).onClose(items::close);
    }

    @Override
    public boolean tryAdvance(Consumer<? super Object> action) {
        if (hasEnded) {
            return false;
        }
        if (requested == 0) {
            requested = BATCH;
            subscription.request(BATCH);
        }
        requested--;
        try {
            Event next = take();
            hasEnded = next.isEnd;
            if (next.failure != null) {
                Invocation.await(CompletableFuture.failedFuture(next.failure));
            } else if (!hasEnded) {
                action.accept(next.item);
            }
            return !hasEnded;
        } catch (RuntimeException
                | Error thrown) { // The reader will not come back, so the entity must not wait for it.
            subscription.cancel();
            throw thrown;
        }
    }

    private Event take() {
        while (true) {
            CompletableFuture<Void> awaited;
            synchronized (this) {
                if (!events.isEmpty()) {
                    return events.poll();
                }
                awaited =
                        arrival = new Answer<>(source, source.system().runner().asks(), 0, null);
            }
            Invocation.await(awaited);
        }
    }

    /** Another thread can close the stream while the reader waits. */
    private void close() {
        subscription.cancel();
        onError(new CancellationException("the stream was closed"));
    }

    private void add(Event event) {
        CompletableFuture<Void> awaited;
        synchronized (this) {
            events.add(event);
            awaited = arrival;
            arrival = null;
        }
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
        subscription = given;
    }

    @Override
    public void onNext(Object item) {
        add(new Event(false, item, null));
    }

    @Override
    public void onError(Throwable failure) {
        add(new Event(true, null, failure));
    }

    @Override
    public void onComplete() {
        add(new Event(true, null, null));
    }
}
