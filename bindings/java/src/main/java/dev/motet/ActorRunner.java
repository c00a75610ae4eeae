package dev.motet;

import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Runs the actors of one system that are written in Java. One thread polls batches of deliveries. It passes the
 * deliveries of each actor to the executor as one task. The engine returns no further ones for an actor until its task
 * has completed it. So an actor never runs on two threads, and its messages stay in order.
 */
final class ActorRunner {
    private static final int BATCH_MAX = 1024;

    private final ActorSystem system;
    private final Executor executor;
    private final Executor answers; // Completes futures.
    private final long dispatcher;
    private final Thread thread; // None in a test kit, where a waiting thread runs all actors.
    private final Batch batch;
    private final Map<Long, Cell> cells = new ConcurrentHashMap<>();
    private final Map<String, Function<byte[], ? extends Actor>> types = new ConcurrentHashMap<>();
    private final Map<Long, Ask> asks = new ConcurrentHashMap<>();
    private final Set<Runnable> endings = ConcurrentHashMap.newKeySet();
    private volatile boolean ended;
    private final AtomicLong numbers = new AtomicLong();
    private final Requests requests;
    private final int tickType;

    /** An open ask, and the trace of its sender. */
    private record Ask(CompletableFuture<Object> future, byte[] trace) {}

    ActorRunner(ActorSystem system, String name, Executor executor, Executor answers) {
        this.system = system;
        this.executor = executor;
        this.answers = answers;
        long[] out = new long[1];
        Motet.dispatcher_new(system.handle(), out);
        dispatcher = out[0];
        requests = new Requests(system, dispatcher);
        tickType = system.types().number("java.Tick");
        batch = new Batch(new RefCache(system));
        Simulation simulation = Simulation.current();
        if (simulation == null) {
            thread = new Thread(this::poll, "motet-poll-" + name);
            thread.setDaemon(true);
            thread.start();
        } else {
            thread = null;
            simulation.add(() -> !ended && take(0));
        }
    }

    /** Ends the poll thread. Open asks fail. The handle of the dispatcher stays valid for handlers that end later. */
    void close() {
        Motet.dispatcher_close(dispatcher);
        if (thread == null && !ended) {
            take(0);
        }
        if (thread != null) {
            join(thread);
        }
        Motet.dispatcher_free(dispatcher);
    }

    /** Waits for the end of a thread, also if the caller is interrupted. */
    static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException again) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the executor for an actor with these props. In a test kit, all actors run on one thread. */
    Executor executorOf(Props props) {
        String dispatcher = props.settings.getOrDefault("dispatcher", "default");
        return switch (dispatcher) {
            case "default" -> executor;
            case "blocking", "pinned" -> thread == null ? executor : Threads.BLOCKING;
            default -> throw MotetException.of(Code.BAD_VALUE, "dispatcher \"" + dispatcher
                    + "\": there are default, blocking and pinned for an actor in Java");
        };
    }

    ActorRef spawn(Props props, String name, ActorRef parent) {
        long number = numbers.incrementAndGet();
        long description = props.factory == null
                ? Motet.props_of_type(props.type, props.arguments == null ? null : Encoder.encode(props.arguments))
                : Motet.props_new_polled(dispatcher, number);
        long[] out = new long[1];
        try {
            if (props.factory != null) {
                cells.put(number, new Cell(system, this, number, props));
            }
            props.settings.forEach((key, value) -> Motet.props_set(description, key, value));
            long parentHandle = parent == null ? 0 : parent.handle();
            Motet.system_spawn_in_trace(system.handle(), parentHandle, description, name, system.trace(), out);
            Reference.reachabilityFence(parent);
        } catch (RuntimeException refused) {
            cells.remove(number);
            throw refused;
        } finally {
            Motet.props_free(description);
        }
        return new ActorRef(system, out[0]);
    }

    /** Registers a type of actors, which this node and others can create. */
    void register(String type, Function<byte[], ? extends Actor> factory) {
        long description = Motet.props_new_polled(dispatcher, 0);
        boolean first = types.putIfAbsent(type, factory) == null; // Before the engine can make one.
        try {
            Motet.system_register_actor(system.handle(), type, description);
        } catch (RuntimeException refused) {
            if (first) {
                types.remove(type);
            }
            throw refused;
        } finally {
            Motet.props_free(description);
        }
    }

    /** Returns the cell of a routee or an actor of a registered type; null if it ends before its start. */
    private Cell made(Delivery first) {
        if (first.type() != Motet.TYPE_PRE_START) {
            return null;
        }
        Map<?, ?> told = (Map<?, ?>) Decoder.decode(first.payload(), Object.class, system::ref);
        Props props = told.get("props") instanceof Long router ? propsOfRouter(router) : propsOfType(told);
        if (props == null) {
            return null;
        }
        Cell cell = new Cell(system, this, first.actor(), props);
        cells.put(first.actor(), cell);
        return cell;
    }

    private Props propsOfRouter(Long router) {
        Cell cell = cells.get(router);
        return cell == null ? null : cell.props(); // null: the router was refused, and its routees stop.
    }

    private Props propsOfType(Map<?, ?> told) {
        Function<byte[], ? extends Actor> factory = types.get(told.get("type"));
        byte[] arguments = (byte[]) told.get("arguments");
        return Props.of(() -> factory.apply(arguments));
    }

    CompletableFuture<Object> ask(ActorRef target, Object message, Duration timeout) {
        Types.Outgoing outgoing = system.types().outgoing(message);
        long number = numbers.incrementAndGet();
        byte[] trace = system.trace();
        CompletableFuture<Object> future = expect(number, trace, target);
        int code = Motet.dispatcher_ask(
                dispatcher, target.handle(), number, outgoing.type(), outgoing.payload(), timeout.toMillis(), trace);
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
        byte[] trace = system.trace();
        CompletableFuture<Object> future = expect(number, trace, target);
        try {
            Motet.dispatcher_graceful_stop(
                    dispatcher, target.handle(), number, outgoing.type(), outgoing.payload(), timeout.toMillis(), trace);
        } catch (MotetException refused) {
            future.completeExceptionally(refused);
        }
        Reference.reachabilityFence(target);
        return future;
    }

    /** Creates the future for the reply with this number. */
    private CompletableFuture<Object> expect(long number, byte[] trace, ActorRef asked) {
        CompletableFuture<Object> future = new Answer<>(asked);
        asks.put(number, new Ask(future, trace));
        future.whenComplete((value, error) -> asks.remove(number));
        return future;
    }

    /** Calls a function once, when the system has ended. Returns a function that calls it earlier. */
    Runnable atEnd(Runnable call) {
        Runnable once = new Runnable() {
            @Override
            public void run() {
                if (endings.remove(this)) {
                    call.run();
                }
            }
        };
        endings.add(once);
        if (ended) {
            once.run();
        }
        return once;
    }

    Requests requests() {
        return requests;
    }

    /** Reports how many deliveries of an actor were handled, and the failure of the next one, if any. */
    void complete(long actor, int handled, Code code, String message) {
        Motet.dispatcher_complete(dispatcher, actor, handled, code.number(), message);
    }

    /** reason: an addition for the log, such as why the message cannot be decoded; null: none. */
    void unhandled(Delivery delivery, String reason) {
        Motet.dispatcher_unhandled(dispatcher, delivery.actor(), delivery.index(), reason);
    }

    /** Keeps a message of the sender of a delivery for the actor that the delivery is for. */
    void stash(Delivery delivery, Types.Outgoing message) {
        ActorRef sender = delivery.sender();
        int code = Motet.dispatcher_stash(dispatcher, delivery.actor(), sender == null ? 0 : sender.handle(),
                message.type(), message.payload(), delivery.trace());
        Reference.reachabilityFence(sender);
        if (code < 0) {
            String what = "stashing " + system.types().name(message.type()) + ": ";
            throw MotetException.of(Code.of(code), what + Motet.code_text(code));
        }
    }

    int unstashAll(long actor) {
        return (int) Math.max(Motet.dispatcher_unstash_all(dispatcher, actor), 0);
    }

    /** The message type of timers. The message contains only the number of the timer. */
    int tickType() {
        return tickType;
    }

    void startTimer(
            long actor, long number, Duration delay, Duration interval, boolean fixedRate, byte[] payload, byte[] trace) {
        if (fixedRate) {
            Motet.dispatcher_timer_fixed_rate(
                    dispatcher, actor, number, nanos(delay), nanos(interval), tickType, payload);
        } else {
            long pause = interval == null ? 0 : nanos(interval);
            Motet.dispatcher_timer(dispatcher, actor, number, nanos(delay), pause, tickType, payload, trace);
        }
    }

    void cancelTimer(long actor, long number) {
        Motet.dispatcher_timer_cancel(dispatcher, actor, number);
    }

    void setReceiveTimeout(long actor, Duration timeout) {
        Motet.dispatcher_receive_timeout(dispatcher, actor, nanos(timeout));
    }

    /** Limits a duration to 292 years. */
    private static long nanos(Duration duration) {
        return duration.getSeconds() > Long.MAX_VALUE / 1_000_000_000L - 1 ? Long.MAX_VALUE : duration.toNanos();
    }

    /** Lets the system close though handlers have called {@code System.exit}. */
    void endExiting() {
        cells.values().forEach(Cell::endIfExiting);
    }

    /** Returns the number of actors and routers in memory. */
    int cells() {
        return cells.size();
    }

    void stopped(long actor) {
        cells.remove(actor);
    }

    /** Ends when the system has closed. */
    private void poll() {
        while (!ended) {
            take(-1);
        }
        try {
            Motet.system_wait(system.handle(), -1);
        } catch (MotetException why) {
            // The system has closed. It returns the reason elsewhere.
        }
    }

    /** Waits until the system has closed, also if the caller is interrupted. */
    void joinClose() {
        if (thread == null) {
            awaitClosed(Simulation.LONGEST);
        } else {
            join(thread);
        }
    }

    /** Waits until the system has closed, at most this long; negative: without limit. Returns whether it has closed. */
    boolean awaitClosed(Duration within) {
        return thread == null
                ? Wait.until(() -> system.uid() == 0, within.isNegative() ? Simulation.LONGEST : within)
                : Wait.forEnd(thread, within);
    }

    /** Runs a batch. Waits for it at most this long; negative: without limit. Returns false if there was none. */
    private boolean take(long timeoutMillis) {
        int count = batch.poll(dispatcher, BATCH_MAX, timeoutMillis);
        if (count == Code.CLOSED.number()) {
            end();
        }
        int next;
        for (int first = 0; first < count; first = next) {
            next = first + 1;
            while (next < count && batch.kind(first) == Motet.DELIVERY_MESSAGE && batch.actor(next) == batch.actor(first)) {
                next++;
            }
            handOut(first, next);
        }
        return count > 0;
    }

    private void end() {
        batch.close();
        ended = true;
        endings.forEach(this::call);
        asks.values().forEach(ask -> call(() -> ask.future().completeExceptionally(
                MotetException.of(Code.CLOSED, "the system was closed before the answer came"))));
    }

    /**
     * Runs the deliveries of one actor, or one reply or request. If this fails, for example without memory, only that
     * actor, ask or request fails.
     */
    private void handOut(int first, int end) {
        try {
            if (batch.kind(first) == Motet.DELIVERY_MESSAGE) {
                run(first, end);
            } else if (batch.kind(first) == Motet.DELIVERY_CANCEL) {
                Cell cell = cells.get(batch.correlation(first));
                if (cell != null) {
                    cell.cancel();
                }
            } else {
                Delivery delivery = batch.get(first);
                if (!requests.take(delivery)) {
                    answer(delivery);
                }
            }
        } catch (Throwable failure) {
            refuse(first, failure);
        }
    }

    private void run(int first, int end) {
        long actor = batch.actor(first);
        if (!batch.reaches(first)) {
            complete(actor, 0, Code.OK, null); // The engine will deliver it again.
            return;
        }
        List<Delivery> deliveries = batch.copy(first, end);
        Cell known = cells.get(actor);
        Cell cell = known != null ? known : made(deliveries.get(0));
        if (cell == null) {
            complete(actor, deliveries.size(), Code.OK, null); // The actor has stopped, so these have no receiver.
        } else {
            cell.start(deliveries);
        }
    }

    private void refuse(int number, Throwable failure) {
        int kind = batch.kind(number);
        if (kind == Motet.DELIVERY_MESSAGE) {
            if (batch.type(number) == Motet.TYPE_POST_STOP) {
                stopped(batch.actor(number));
            }
            complete(batch.actor(number), 0, Code.FAILED, Cell.describe(failure));
        } else if (kind == Motet.DELIVERY_REPLY || kind == Motet.DELIVERY_FAILURE) {
            Ask ask = asks.get(batch.correlation(number));
            if (ask != null) {
                call(() -> ask.future().completeExceptionally(failure));
            }
        } else {
            requests.answer(batch.correlation(number), null, failure);
        }
    }

    private void answer(Delivery delivery) {
        Ask ask = asks.get(delivery.correlation());
        if (ask == null) {
            late(delivery);
            return;
        }
        CompletableFuture<Object> future = ask.future();
        byte[] trace = delivery.trace() == null ? ask.trace() : delivery.trace();
        call(() -> {
            Scope outer = new Scope(system, null, trace).enter();
            try {
                finish(future, delivery);
            } catch (Throwable unreadable) {
                future.completeExceptionally(unreadable);
            } finally {
                Scope.restore(outer);
            }
        });
    }

    private void finish(CompletableFuture<Object> future, Delivery delivery) {
        if (delivery.kind() == Motet.DELIVERY_FAILURE) {
            String text = new String(delivery.payload(), StandardCharsets.UTF_8);
            future.completeExceptionally(MotetException.of(Code.of(delivery.type()), text));
        } else if (!future.complete(system.types().incoming(delivery.type(), delivery.payload(), delivery.sender()))) {
            late(delivery);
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

    /** Completes futures on the executor, or on the common pool if the executor rejects the task. */
    private void call(Runnable task) {
        try {
            answers.execute(task);
        } catch (Throwable refused) {
            ForkJoinPool.commonPool().execute(task);
        }
    }
}
