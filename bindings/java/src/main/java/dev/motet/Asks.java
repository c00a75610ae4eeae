package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The open asks of one system, and how their futures are completed. */
final class Asks {
    /** How long a thread waits for its reply in the engine, where it notices no interrupt. The poll thread takes later ones. */
    private static final int AWAIT_MILLIS = 1;
    /** The engine rejects timeouts above 146 years. */
    private static final long LONGEST_MILLIS = Duration.ofDays(146 * 365).toMillis();

    private final ActorSystem system;
    private final long dispatcher;
    private final Executor executor;
    private final Map<Long, Ask> open = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Queue<Batch> batches = new ConcurrentLinkedQueue<>(); // One for each thread that may wait in the engine.

    /** An open ask, and the trace of its sender. */
    private record Ask(CompletableFuture<Object> future, byte[] trace) {}

    /** executor: completes futures, and rejects no task. */
    Asks(ActorSystem system, long dispatcher, Executor executor) {
        this.system = system;
        this.dispatcher = dispatcher;
        this.executor = executor;
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            batches.add(new Batch(new RefCache(system)));
        }
    }

    CompletableFuture<Object> ask(ActorRef target, Object message, Duration timeout) {
        Types.Outgoing outgoing = system.types().outgoing(message);
        long number = numbers.incrementAndGet();
        long millis = Math.min(TimeUnit.MILLISECONDS.convert(timeout), LONGEST_MILLIS);
        byte[] trace = system.trace();
        CompletableFuture<Object> future = expect(number, trace, target);
        int code = Motet.dispatcher_ask(
                dispatcher, target.handle(), number, outgoing.type(), outgoing.payload(), millis, trace);
        Reference.reachabilityFence(target);
        if (code < 0) {
            String why = code == Code.INVALID.number()
                    ? "the timeout must be 1 ms or more, it is " + timeout
                    : Motet.code_text(code);
            String what = "ask of " + target + " with " + system.types().name(outgoing.type()) + ": ";
            future.completeExceptionally(MotetException.of(Code.of(code), what + why));
        }
        return future;
    }

    /** Stops an actor. Its end is reported like the reply to an ask. */
    CompletableFuture<Object> gracefulStop(ActorRef target, Object message, Duration timeout) {
        Types.Outgoing outgoing = system.types().outgoing(message);
        long number = numbers.incrementAndGet();
        long millis = Math.min(TimeUnit.MILLISECONDS.convert(timeout), LONGEST_MILLIS);
        byte[] trace = system.trace();
        CompletableFuture<Object> future = expect(number, trace, target);
        try {
            Motet.dispatcher_graceful_stop(
                    dispatcher, target.handle(), number, outgoing.type(), outgoing.payload(), millis, trace);
        } catch (MotetException refused) {
            future.completeExceptionally(refused);
        }
        Reference.reachabilityFence(target);
        return future;
    }

    /** Completes the future of an ask on the calling thread if its reply comes soon. This saves waking two other threads. */
    void await(long number) {
        Batch batch = batches.poll();
        if (batch == null) {
            return;
        }
        Delivery delivery = null;
        try {
            delivery = batch.await(dispatcher, number, AWAIT_MILLIS) ? batch.get(0) : null;
        } catch (Throwable unreadable) {
            fail(number, unreadable);
        } finally {
            batches.add(batch);
        }
        if (delivery != null) {
            finish(delivery);
        }
    }

    /** Completes the future of an ask with a delivery that the poll thread has taken. */
    void answer(Delivery delivery) {
        executor.execute(() -> finish(delivery));
    }

    void fail(long number, Throwable failure) {
        Ask ask = open.get(number);
        if (ask != null) {
            executor.execute(() -> ask.future().completeExceptionally(failure));
        }
    }

    /** Fails the asks that are still open after the replies that were taken before. */
    void close() {
        open.keySet().forEach(number -> fail(number, MotetException.of(Code.CLOSED, "the system was closed before the answer came")));
    }

    /** Creates the future for the reply with this number. */
    private CompletableFuture<Object> expect(long number, byte[] trace, ActorRef asked) {
        CompletableFuture<Object> future = new Answer<>(asked, this, number);
        open.put(number, new Ask(future, trace));
        future.whenComplete((value, error) -> open.remove(number));
        return future;
    }

    private void finish(Delivery delivery) {
        Ask ask = open.get(delivery.correlation());
        if (ask == null) {
            late(delivery);
            return;
        }
        CompletableFuture<Object> future = ask.future();
        byte[] trace = delivery.trace() == null ? ask.trace() : delivery.trace();
        Scope outer = new Scope(system, null, trace).enter();
        Runnable unshare = null;
        try {
            unshare = system.shareTrace(trace);
            if (delivery.kind() == Motet.DELIVERY_FAILURE) {
                String text = new String(delivery.payload(), StandardCharsets.UTF_8);
                future.completeExceptionally(MotetException.of(Code.of(delivery.type()), text));
            } else if (!future.complete(system.types().incoming(delivery.type(), delivery.payload(), delivery.sender()))) {
                late(delivery);
            }
        } catch (Throwable unreadable) {
            future.completeExceptionally(unreadable);
        } finally {
            Scope.restore(outer);
            if (unshare != null) {
                unshare.run();
            }
        }
    }

    /** The owner of the future has canceled the ask. A later reply is a dead letter. */
    private void late(Delivery delivery) {
        if (delivery.kind() == Motet.DELIVERY_REPLY) {
            ActorRef sender = delivery.sender();
            Motet.dispatcher_late_reply(
                    dispatcher, sender == null ? 0 : sender.handle(), delivery.type(), delivery.payload());
            Reference.reachabilityFence(sender);
        }
    }
}
