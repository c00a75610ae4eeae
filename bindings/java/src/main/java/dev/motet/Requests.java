package dev.motet;

import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Answers the requests of the engine to the program: shutdown tasks and addresses. Each has its own thread. */
final class Requests {
    private final ActorSystem system;
    private final long dispatcher;
    private final Map<Long, Shutdown.AsyncTask> tasks = new HashMap<>();
    private volatile Discovery discovery;

    /** Returns the result for the engine; null for none. */
    @FunctionalInterface
    private interface Answer {
        CompletionStage<String> get() throws Exception;
    }

    Requests(ActorSystem system, long dispatcher) {
        this.system = system;
        this.dispatcher = dispatcher;
    }

    /** Adds a task to a phase of the shutdown. Returns its number. */
    long addTask(String phase, String name, Shutdown.AsyncTask task) {
        long[] out = new long[1];
        synchronized (tasks) { // The task can begin before its number is known here.
            Motet.shutdown_add_polled(dispatcher, phase, name, out);
            tasks.put(out[0], task);
        }
        return out[0];
    }

    boolean cancelTask(long number) {
        boolean cancelled = Motet.shutdown_cancel(system.handle(), number) == Code.OK.number();
        if (cancelled) {
            takeTask(number);
        }
        return cancelled;
    }

    private Shutdown.AsyncTask takeTask(long number) {
        synchronized (tasks) {
            return tasks.remove(number);
        }
    }

    void setDiscovery(Discovery given) {
        discovery = given;
        Motet.discovery_set_polled(dispatcher);
    }

    /** Answers a request, now or later. Ignores other deliveries. */
    void take(Delivery delivery) {
        int kind = delivery.kind();
        if (kind == Motet.DELIVERY_TASK) {
            Shutdown.AsyncTask task = takeTask(delivery.correlation());
            begin(delivery, () -> task.run().thenApply(ended -> null));
        } else if (kind == Motet.DELIVERY_DISCOVERY) {
            begin(
                    delivery,
                    () -> CompletableFuture.completedFuture(String.join(
                            ",", Objects.requireNonNull(discovery.lookup(), "lookup() of the discovery gave null"))));
        }
    }

    private void begin(Delivery delivery, Answer answer) {
        long number = delivery.correlation();
        Runnable work = () -> {
            Scope outer = new Scope(system, null, null, null).enter();
            try {
                answer.get().whenComplete((text, failure) -> answer(number, text, failure));
            } catch (Throwable failure) {
                answer(number, null, failure);
            } finally {
                Scope.restore(outer);
            }
        };
        if (Simulation.current() != null) {
            work.run();
            return;
        }
        Thread thread = Threads.daemon(work, "motet-request-" + number);
        thread.start();
    }

    /** Answers a request with its result or its failure. */
    void answer(long number, String text, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause == null) {
            Motet.dispatcher_answer(dispatcher, number, Code.OK.number(), text);
        } else if (cause instanceof MotetException known && known.code() != Code.OK) {
            Motet.dispatcher_answer(dispatcher, number, known.code().number(), known.getMessage());
        } else {
            String why = Handler.describe(cause);
            try { // The line comes first, because the answer can end the shutdown, and with it the JVM.
                system.systemLog()
                        .write(System.Logger.Level.ERROR, () -> "a request of the engine failed: " + why, cause);
            } finally {
                Motet.dispatcher_answer(dispatcher, number, Code.FAILED.number(), why);
            }
        }
    }
}
