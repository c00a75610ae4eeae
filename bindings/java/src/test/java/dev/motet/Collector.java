package dev.motet;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.motet.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;

/** A subscriber that keeps its values, followed by its error or COMPLETE. */
final class Collector<T> implements Flow.Subscriber<T> {
    static final String COMPLETE = "complete";

    final List<Object> signals = new CopyOnWriteArrayList<>();
    volatile Flow.Subscription subscription;
    private final long demand;

    Collector(Flow.Publisher<T> publisher, long demand) {
        this.demand = demand;
        publisher.subscribe(this);
    }

    Object await(int index) {
        Await.until(() -> signals.size() > index, Duration.ofSeconds(60));
        return signals.get(index);
    }

    MotetException failure() {
        return assertInstanceOf(MotetException.class, await(0));
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
        subscription = given;
        given.request(demand);
    }

    @Override
    public void onNext(T value) {
        signals.add(value);
    }

    @Override
    public void onError(Throwable error) {
        signals.add(error);
    }

    @Override
    public void onComplete() {
        signals.add(COMPLETE);
    }
}
