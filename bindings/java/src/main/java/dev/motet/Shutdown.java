package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Ends a system in phases, and runs tasks of the program on the way. docs/shutdown.md lists the phases, such as
 * "service-stop".
 */
public final class Shutdown {
    private final ActorSystem system;
    private volatile ShutdownReason last;
    private volatile MotetException cause; // Of an end that the program did not ask for.
    private volatile MotetException outcome; // Of the shutdown.
    private volatile MotetException joining; // Why the node is not up.

    /** A task that ends when it returns. */
    @FunctionalInterface
    public interface Task {
        void run() throws Exception;
    }

    /** A task that ends when its stage is complete. */
    @FunctionalInterface
    public interface AsyncTask {
        CompletionStage<?> run() throws Exception;
    }

    Shutdown(ActorSystem system) {
        this.system = system;
    }

    /**
     * Adds a task to a phase. It has its own thread, so it may block. The tasks of a phase run at the same time. The
     * next phase begins when all of them have ended, or when the time is over. An exception of a task is logged.
     *
     * @param name for the log
     */
    public ShutdownTask add(String phase, String name, Task task) {
        return addAsync(phase, name, () -> {
            task.run();
            return CompletableFuture.completedFuture(null);
        });
    }

    /** Adds a task that continues after it has returned. */
    public ShutdownTask addAsync(String phase, String name, AsyncTask task) {
        return new ShutdownTask(system, system.runner().requests().addTask(phase, name, task));
    }

    /** Runs the shutdown, or joins it, and waits for its end. In a handler or a task it does not wait. */
    public void run(ShutdownReason reason) {
        system.shutDown(reason, null, -1);
    }

    /** Does the same. timeout is the time for the whole shutdown. */
    public void run(ShutdownReason reason, Duration timeout) {
        system.shutDown(reason, null, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** Does the same. from is the first phase to run. */
    public void run(ShutdownReason reason, String from, Duration timeout) {
        system.shutDown(reason, from, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** Returns the reason for the shutdown; null if it has not begun. */
    public ShutdownReason reason() {
        return last != null ? last : ShutdownReason.of(Motet.shutdown_reason(system.handle()));
    }

    /** Fails if the cluster ended the system, or if the close has lost messages. */
    void checkReason() {
        Motet.system_wait(system.handle(), 0);
        check(cause);
    }

    /** Fails if handlers were abandoned, if messages were lost, or if a phase that does not recover has failed. */
    void checkOutcome() {
        check(outcome);
    }

    /** Fails if a cluster had refused the node whose handle is now freed. */
    void checkRefusal() {
        if (joining != null && joining.code() == Code.JOIN_REFUSED) {
            check(joining);
        }
    }

    /** Called when the system has closed, before its handle is freed. */
    void remember() {
        last = reason();
        cause = failureOf(() -> Motet.system_wait(system.handle(), 0));
        joining = failureOf(() -> Motet.cluster_wait_up(system.handle(), 0));
        outcome = failureOf(() -> Motet.shutdown_run(system.handle(), last.number(), null, 0));
    }

    private static MotetException failureOf(Runnable call) {
        try {
            call.run();
            return null;
        } catch (MotetException failure) {
            return failure;
        }
    }

    private static void check(MotetException failure) {
        if (failure != null) { // A new one, with the stack of this thread.
            throw MotetException.of(failure.code(), failure.getMessage());
        }
    }
}
