package dev.motet;

import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads of one system that run its handlers and complete its futures. */
final class Threads {
    /** For actors that say that they block. What comes while all threads are busy waits for one. */
    static final Executor BLOCKING = newBlocking(Pool.MOST, "motet-blocking");
    /** For actors that must never wait for a thread, such as those that run tasks. Their number limits that of the threads. */
    static final Executor PINNED = newBlocking(Integer.MAX_VALUE, "motet-pinned");

    private static final int KEEP_SECONDS = 60;
    private static final int MOST_NESTED = 32;
    private static final ThreadLocal<int[]> NESTED = ThreadLocal.withInitial(() -> new int[1]);

    /** Runs handlers. */
    final Pool handlers;
    /** Completes futures, also while no thread is left for a handler, as those that run may wait for them. */
    final Pool answers;

    Threads(String system) {
        handlers = new Pool("motet-actors-" + system + "-");
        answers = new Pool("motet-answers-" + system + "-");
    }

    void end() {
        handlers.end();
        answers.end();
    }

    /**
     * Passes an actor to the executor of a program. That may run it on the calling thread, where it schedules the next one, and
     * so on. Before the stack overflows, the common pool makes the call.
     */
    static void execute(Executor ofProgram, Runnable actor) {
        int[] nested = NESTED.get();
        if (nested[0] == MOST_NESTED) {
            ForkJoinPool.commonPool().execute(() -> {
                try {
                    execute(ofProgram, actor);
                } catch (RuntimeException rejected) {
                    actor.run();
                }
            });
            return;
        }
        nested[0]++;
        try {
            ofProgram.execute(actor);
        } finally {
            nested[0]--;
        }
    }

    /**
     * Creates a daemon that does not inherit the thread-local values of the caller, such as its request. Java then also
     * withholds its context class loader, through which libraries find the classes and resources of the program.
     */
    static Thread daemon(Runnable work, String name) {
        Thread thread = new Thread(null, work, name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        return thread;
    }

    /** Returns one of these two for a system. All systems share its threads, so each task gets the caller's context class loader. */
    static Executor forCaller(Executor shared) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return task -> shared.execute(() -> {
            Thread.currentThread().setContextClassLoader(loader);
            task.run();
        });
    }

    private static Executor newBlocking(int most, String name) {
        LinkedTransferQueue<Runnable> queue = new LinkedTransferQueue<>() {
            private static final long serialVersionUID = 1;

            @Override
            public boolean offer(Runnable task) {
                return tryTransfer(task); // Only to an idle thread; else the pool starts another one.
            }
        };
        return new ThreadPoolExecutor(
                0,
                most,
                KEEP_SECONDS,
                TimeUnit.SECONDS,
                queue,
                task -> daemon(task, name),
                (task, pool) -> queue.put(task));
    }
}
