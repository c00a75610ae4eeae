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
    private final Executor handlers;
    private final YoungAsks young;
    private final ActorRef afterClose; // Stands for the direct asks that the engine no longer takes.
    private final Map<Long, Ask> open = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Queue<Batch> batches = new ConcurrentLinkedQueue<>(); // One for each thread that may wait in the engine.

    /** An open ask, and the trace of its sender. */
    private record Ask(CompletableFuture<Object> future, byte[] trace) {}

    /** executor: completes futures, and rejects no task. */
    Asks(ActorSystem system, long dispatcher, Executor executor, Executor handlers) {
        this.system = system;
        this.dispatcher = dispatcher;
        this.executor = executor;
        this.handlers = handlers;
        young = new YoungAsks(() -> Motet.dispatcher_wakeup(dispatcher));
        afterClose = system.ref("/temp/closed");
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            batches.add(new Batch(new RefCache(system)));
        }
    }

    CompletableFuture<Object> ask(ActorRef target, Object message, Duration timeout) {
        long millis = Math.min(TimeUnit.MILLISECONDS.convert(timeout), LONGEST_MILLIS);
        byte[] trace = system.trace();
        CompletableFuture<Object> future = askDirectly(target, message, millis, trace);
        if (future != null) {
            return future;
        }
        Types.Outgoing outgoing = system.types().outgoing(message);
        long number = numbers.incrementAndGet();
        future = expect(number, new Answer<>(target, this, number), trace);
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

    /** Returns null if the ask must take the way of the engine. */
    private CompletableFuture<Object> askDirectly(ActorRef target, Object message, long millis, byte[] trace) {
        Cell cell = millis > YoungAsks.MARGIN_MILLIS && message != null ? target.receiver(message) : null;
        DirectAsk ask = cell == null ? null : new DirectAsk(this, target, message.getClass(), trace, millis);
        if (ask == null || cell.tell(message, new ActorRef(system, ask), trace) == null) {
            return null;
        }
        if (system.runner().isSimulated()) {
            ask.handOver(); // Only the engine knows the simulated time.
        } else {
            young.add(ask);
        }
        return ask.future;
    }

    /** Creates the ask of the engine for a direct one. Unless that is open, it ends at once, so that replies are dead letters. */
    ActorRef adopt(DirectAsk ask, boolean isOpen) {
        long number = numbers.incrementAndGet();
        boolean isSimulated = system.runner().isSimulated();
        long elapsed = isSimulated ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - ask.began);
        if (isOpen) {
            expect(number, ask.future, ask.trace);
        }
        long[] out = new long[1];
        try {
            Motet.direct_ask(dispatcher, ask.target.handle(), number, types().register(ask.type), ask.timeoutMillis, elapsed, out);
            Reference.reachabilityFence(ask);
        } catch (MotetException refused) {
            fail(number, refused.code() == Code.CLOSED ? closed() : refused);
            return afterClose;
        }
        ActorRef adopted = new ActorRef(system, out[0]);
        if (!isOpen) {
            adopted.tell(new Failure(Code.STOPPED, ""), null, null);
        }
        return adopted;
    }

    /** For the poll thread. Returns how many milliseconds it may wait; negative: without limit. */
    long tick() {
        return young.tick();
    }

    /** Completes the future of a direct ask. If possible, the replying thread does so when it has left its actor. */
    void finishAfterHandler(DirectAsk ask) {
        if (!(handlers instanceof Pool pool && pool.addSequel(ask))) {
            ask.runElsewhere();
        }
    }

    void execute(Runnable completion) {
        executor.execute(completion);
    }

    Types types() {
        return system.types();
    }

    /** Stops an actor. Its end is reported like the reply to an ask. */
    CompletableFuture<Object> gracefulStop(ActorRef target, Object message, Duration timeout) {
        Types.Outgoing outgoing = system.types().outgoing(message);
        long number = numbers.incrementAndGet();
        long millis = Math.min(TimeUnit.MILLISECONDS.convert(timeout), LONGEST_MILLIS);
        byte[] trace = system.trace();
        CompletableFuture<Object> future = expect(number, new Answer<>(target, this, number), trace);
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

    void fail(long number, Throwable failure) {
        Ask ask = open.get(number);
        if (ask != null) {
            executor.execute(() -> ask.future().completeExceptionally(failure));
        }
    }

    /** Fails the asks that are still open after the replies that were taken before. */
    void close() {
        young.close();
        open.keySet().forEach(number -> fail(number, closed()));
    }

    private static MotetException closed() {
        return MotetException.of(Code.CLOSED, "the system was closed before the answer came");
    }

    /** Keeps the future for the reply with this number, and returns it. */
    private CompletableFuture<Object> expect(long number, CompletableFuture<Object> future, byte[] trace) {
        open.put(number, new Ask(future, trace));
        future.whenComplete((value, error) -> open.remove(number));
        return future;
    }

    /** Completes the future of an ask with its reply or failure. */
    void finish(Delivery delivery) {
        Ask ask = open.get(delivery.correlation());
        if (ask == null) {
            late(delivery);
        } else {
            finish(ask.future(), ask.trace(), delivery);
        }
    }

    /** Completes a future in the trace of its reply, or else in that of the ask. */
    void finish(CompletableFuture<Object> future, byte[] askTrace, Incoming reply) {
        byte[] trace = reply.trace() == null ? askTrace : reply.trace();
        Scope outer = new Scope(system, null, trace).enter();
        Runnable unshare = null;
        try {
            unshare = system.shareTrace(trace);
            if (reply instanceof Delivery delivery && delivery.kind() == Motet.DELIVERY_FAILURE) {
                String text = new String(delivery.payload(), StandardCharsets.UTF_8);
                future.completeExceptionally(MotetException.of(Code.of(delivery.type()), text));
            } else if (!future.complete(valueOf(reply))) {
                late(reply);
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

    private Object valueOf(Incoming reply) {
        return reply instanceof Delivery delivery ? types().incoming(delivery.type(), delivery.payload(), delivery.sender())
                : ((DirectMessage) reply).message;
    }

    /** The owner of the future has canceled the ask. A later reply is a dead letter. */
    private void late(Incoming reply) {
        if (!(reply instanceof Delivery delivery) || delivery.kind() == Motet.DELIVERY_REPLY) {
            Types.Outgoing message = reply.encode(types());
            Motet.dispatcher_late_reply(dispatcher, reply.senderHandle(), message.type(), message.payload());
            Reference.reachabilityFence(reply);
        }
    }
}
