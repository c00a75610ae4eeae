package dev.motet.internal;

import dev.motet.Actor;
import dev.motet.ActorRef;
import dev.motet.ActorSystem;
import dev.motet.Code;
import dev.motet.Context;
import dev.motet.Failure;
import dev.motet.MotetException;
import dev.motet.Props;
import dev.motet.Terminated;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Publishes the messages of a subscription. Each subscriber has an actor that takes each change at once, so a
 * subscriber without demand blocks neither a mailbox nor the close of the system.
 *
 * @param request sends the request, in that actor
 * @param read makes a value of a message of the class kind
 * @param key tells several values apart; null: there is one value
 */
public record Changes<M, T>(
        Target source, Function<Context, Code> request, Class<M> kind, Function<M, T> read, Function<T, String> key)
        implements Flow.Publisher<T> {
    /** The number of keys with unread changes at which a subscription fails. */
    static final int MOST_UNREAD = 1_000_000;

    private static volatile BiFunction<ActorSystem, Runnable, Runnable> atEnd;

    /** Sets the function that calls another at the end of a system. Its result calls that one earlier. */
    public static void setAtEnd(BiFunction<ActorSystem, Runnable, Runnable> function) {
        atEnd = function;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        Unread<T> unread = new Unread<>(Objects.requireNonNull(subscriber, "subscriber"), key);
        try {
            ActorRef actor = source.system().spawn(Props.of(() -> new Reader<>(this, unread)));
            Runnable end =
                    atEnd.apply(source.system(), () -> unread.end(null)); // An actor that is cut off has no hook.
            unread.begin(() -> {
                end.run();
                stop(actor);
            });
        } catch (MotetException refused) {
            unread.end(refused);
            unread.begin(() -> {});
        }
    }

    private static void stop(ActorRef actor) {
        try {
            actor.stop();
        } catch (MotetException ended) {
            // It has stopped already, or its system has closed.
        }
    }

    private record Reader<M, T>(Changes<M, T> of, Unread<T> unread) implements Actor {
        @Override
        public void preStart(Context context) {
            Code code = of.request.apply(context);
            if (code != Code.OK && code != Code.CLOSED) {
                fail(context, code, "the subscription was not delivered");
            }
        }

        @Override
        public void receive(Context context, Object message) {
            if (message instanceof Failure failure) {
                fail(context, failure.code(), failure.error());
            } else if (message instanceof Terminated) {
                fail(context, Code.STOPPED, "it has stopped, or its node was lost");
            } else if (!of.kind.isInstance(message)) {
                context.unhandled();
            } else if (!unread.put(of.read.apply(of.kind.cast(message)))) {
                fail(context, Code.QUEUE_FULL, "the reader has not taken the changes of " + MOST_UNREAD + " keys");
            }
        }

        @Override
        public void postStop(Context context) {
            unread.end(null);
        }

        private void fail(Context context, Code code, String reason) {
            unread.end(MotetException.of(code, "the changes of " + of.source.ref() + " end: " + reason));
            context.stop();
        }
    }

    /** The latest unread value of each key. One thread at a time calls the subscriber, without the lock. */
    static final class Unread<T> implements Flow.Subscription {
        private final Flow.Subscriber<? super T> subscriber;
        private final Function<T, String> key;
        private final Map<String, T> values = new LinkedHashMap<>();
        private Runnable release = () -> {};
        private T last; // only without keys
        private long demand;
        private boolean calling = true; // until onSubscribe has returned
        private boolean ended;
        private boolean canceled;
        private RuntimeException error;

        Unread(Flow.Subscriber<? super T> subscriber, Function<T, String> key) {
            this.subscriber = subscriber;
            this.key = key;
        }

        void begin(Runnable atCancel) {
            synchronized (this) {
                release = atCancel;
            }
            callFrom(() -> subscriber.onSubscribe(this));
        }

        /** Returns false if too many keys are unread. */
        boolean put(T value) {
            boolean fits;
            synchronized (this) {
                if (!ended && key == null && value.equals(last)) {
                    values.clear();
                } else if (!ended) {
                    values.put(key == null ? "" : key.apply(value), value);
                }
                fits = values.size() < MOST_UNREAD;
            }
            deliver();
            return fits;
        }

        /** A failure drops the unread values, because it needs no demand. */
        void end(RuntimeException failure) {
            synchronized (this) {
                if (!ended && failure != null) {
                    error = failure;
                    values.clear();
                }
                ended = true;
            }
            deliver();
        }

        @Override
        public void request(long count) {
            if (count <= 0) {
                end(new IllegalArgumentException("a request for " + count + " changes; accepted are 1 or more"));
                return;
            }
            synchronized (this) {
                demand = Math.min(demand, Long.MAX_VALUE - count) + count;
            }
            deliver();
        }

        @Override
        public void cancel() {
            Runnable once;
            synchronized (this) {
                canceled = true;
                ended = true;
                values.clear();
                once = release;
                release = () -> {};
            }
            once.run();
        }

        private void deliver() {
            synchronized (this) {
                if (calling) {
                    return;
                }
                calling = true;
            }
            callFrom(() -> {});
        }

        private void callFrom(Runnable first) {
            try {
                for (Runnable call = first; call != null; call = next()) {
                    call.run();
                }
            } catch (RuntimeException thrown) {
                boolean open = isOpen();
                cancel();
                if (!open) {
                    throw thrown;
                }
                subscriber.onError(thrown);
            }
        }

        private synchronized boolean isOpen() {
            return !canceled;
        }

        /** Returns the next call of the subscriber; null if there is none now. */
        private synchronized Runnable next() {
            if (demand > 0 && !values.isEmpty()) {
                Iterator<T> oldest = values.values().iterator();
                T value = oldest.next();
                oldest.remove();
                demand--;
                last = key == null ? value : null;
                return () -> subscriber.onNext(value);
            }
            if (ended && values.isEmpty() && !canceled) {
                RuntimeException failure = error;
                return () -> {
                    cancel();
                    if (failure == null) {
                        subscriber.onComplete();
                    } else {
                        subscriber.onError(failure);
                    }
                };
            }
            calling = false;
            return null;
        }
    }
}
