package dev.motet;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs tasks on as many threads as there are processors, and on more while tasks block, for example in a future, a lock
 * or a database. While there is work, another thread monitors this.
 *
 * <p>The newest task that a thread of the pool adds runs next on this thread. So a message and its reply wake no other one.
 * If the thread stays busy, the monitor queues this task for the others.
 */
final class Pool implements Executor {
    /** The largest number of threads. If all of them block, further tasks are queued. */
    static final int MOST = 256;

    private static final int LEAST = 2;
    private static final int KEEP_MILLIS = 60_000;
    private static final int LOOK_MILLIS = 1;
    private static final int LOOKS_WITHOUT_PROGRESS = 100; // Then a task blocks in a way that the state of its thread does not show.
    private static final int OLDEST_EACH = 16;

    private final String name;
    private final int processors = Math.max(LEAST, Runtime.getRuntime().availableProcessors());
    private final Thread monitor;
    private volatile boolean monitored; // Written under this.
    private volatile int looksWithQueue; // Counts the looks of the monitor that have found queued tasks.
    private final Deque<Runnable> tasks = new ArrayDeque<>(); // Under this, as all below.
    private final Set<Worker> threads = new HashSet<>();
    private boolean ended;
    private int idle;
    private int waiting; // Threads with blocked tasks, at the last check.
    private long taken;
    private long started;

    /** The first part of the names of its threads. */
    Pool(String name) {
        this.name = name;
        monitor = new Thread(this::monitor, name + "watch");
        monitor.setDaemon(true);
        monitor.start();
    }

    @Override
    public void execute(Runnable task) {
        if (!(Thread.currentThread() instanceof Worker worker && worker.pool == this)) {
            submit(task);
            return;
        }
        Runnable older = (Runnable) Worker.NEXT.getAndSet(worker, task);
        if (older != null) {
            queue(older);
        }
        if (!monitored) {
            wakeMonitor();
        }
    }

    /** Lets other threads run the next task of the calling thread, which is about to wait. */
    static void beforeWait() {
        if (Thread.currentThread() instanceof Worker worker) {
            worker.release();
        }
    }

    /** Ends the threads when the queue is empty. */
    synchronized void end() {
        ended = true;
        notifyAll();
        LockSupport.unpark(monitor);
    }

    /** A thread of the pool. */
    static final class Worker extends Thread {
        private static final VarHandle NEXT = Fields.of(MethodHandles.lookup(), Worker.class, "next", Runnable.class);
        private static final VarHandle BEGUN = Fields.of(MethodHandles.lookup(), Worker.class, "begun", int.class);

        Scope scope; // Faster than a ThreadLocal.
        private final Pool pool;
        private volatile Runnable next;
        private int begun; // tasks
        private int begunAtLook;

        private Worker(Pool pool, String name) {
            super(name);
            this.pool = pool;
            setDaemon(true);
        }

        /** Queued tasks wait for at most one look of the monitor behind tasks that follow each other. */
        @Override
        public void run() {
            for (Runnable task = pool.take(this); task != null; task = pool.take(this)) {
                int looks = pool.looksWithQueue;
                do {
                    runTask(task);
                } while (looks == pool.looksWithQueue && (task = takeNext()) != null);
                release();
            }
        }

        private void runTask(Runnable task) {
            BEGUN.setOpaque(this, begun + 1);
            try {
                task.run();
            } catch (Throwable failure) {
                getUncaughtExceptionHandler().uncaughtException(this, failure);
            }
            Thread.interrupted(); // Clears an interrupt of the last task.
        }

        private Runnable takeNext() {
            return next == null ? null : (Runnable) NEXT.getAndSet(this, null);
        }

        private void release() {
            Runnable task = takeNext();
            if (task != null) {
                pool.queue(task);
            }
        }

        /** For the monitor. Returns whether the thread has begun a task since the last call. */
        private boolean hasAdvanced() {
            int before = begunAtLook;
            begunAtLook = (int) BEGUN.getOpaque(this);
            return begunAtLook != before;
        }
    }

    private synchronized void submit(Runnable task) {
        if (ended) {
            throw new RejectedExecutionException("the system has closed");
        }
        queue(task);
    }

    private synchronized void queue(Runnable task) {
        tasks.addLast(task);
        notify();
        if (tasks.size() > idle) {
            if (threads.size() < processors) {
                start();
            } else {
                wakeMonitor();
            }
        }
    }

    private synchronized void wakeMonitor() {
        if (!monitored) {
            monitored = true;
            LockSupport.unpark(monitor);
        }
    }

    private void start() {
        Worker thread = new Worker(this, name + ++started);
        threads.add(thread);
        thread.start();
    }

    /**
     * Returns the next task; null if the thread is no longer needed. While tasks block, the newest task comes first, except
     * each sixteenth time, because the blocked ones probably wait for it. So most tasks end before others begin and block.
     */
    private synchronized Runnable take(Worker thread) {
        long end = 0;
        while (tasks.isEmpty()) {
            end = end == 0 ? System.nanoTime() + KEEP_MILLIS * 1_000_000L : end;
            long left = (end - System.nanoTime()) / 1_000_000;
            if (ended || left <= 0) {
                threads.remove(thread);
                return null;
            }
            idle++;
            try {
                wait(left);
            } catch (InterruptedException late) {
                // No task runs that it could end.
            } finally {
                idle--;
            }
        }
        taken++;
        return waiting > 0 && taken % OLDEST_EACH != 0 ? tasks.pollLast() : tasks.pollFirst();
    }

    private void monitor() {
        long seen = 0;
        int looks = 0;
        while (true) {
            synchronized (this) {
                if (ended) {
                    return;
                }
                looks = taken == seen && !tasks.isEmpty() ? looks + 1 : 0;
                seen = taken;
                look(looks > 0 && looks % LOOKS_WITHOUT_PROGRESS == 0);
            }
            if (monitored) {
                LockSupport.parkNanos(LOOK_MILLIS * 1_000_000L);
            } else {
                LockSupport.park();
            }
        }
    }

    /** stuck: no queued task has begun for a long time. */
    private void look(boolean stuck) {
        monitored = false; // Before the threads are looked at: one that sets its next task later wakes the monitor.
        boolean advances = false;
        int waits = 0;
        for (Worker thread : threads.toArray(Worker[]::new)) {
            if (thread.hasAdvanced()) {
                advances = true;
            } else {
                thread.release();
            }
            advances |= thread.next != null;
            Thread.State state = thread.getState();
            waits += state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING ? 1 : 0;
        }
        monitored = advances || !tasks.isEmpty();
        waiting = tasks.isEmpty() ? 0 : waits - idle;
        if (!tasks.isEmpty()) {
            looksWithQueue++;
            int missing = Math.max(processors - (threads.size() - waiting), stuck ? 1 : 0);
            for (; missing > 0 && threads.size() < MOST; missing--) {
                start();
            }
        }
    }
}
