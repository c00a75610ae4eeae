package dev.motet;

import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;

/**
 * The meters of one system. A thread of its pool keeps one for its life. Any other thread borrows one for a slice.
 *
 * <p>The watcher is a thread that tells the engine about slow handlers: their stacks, and the direct messages that wait behind
 * them. It also reports the heap. It needs no lock that a handler can hold.
 */
final class Meters {
    private static final int SPARE = 64; // A power of two.
    private static final long TICK_NANOS = 250_000_000;

    final ActorRunner runner;
    private final long dispatcher;
    private final Simulation simulation; // Null outside of a test kit.
    private final Thread watcher; // None in a test kit.
    private final Set<Meter> open = ConcurrentHashMap.newKeySet();
    private final AtomicReferenceArray<Meter> spare = new AtomicReferenceArray<>(SPARE);
    private volatile boolean ended;

    Meters(ActorRunner runner, long dispatcher, String name) {
        this.runner = runner;
        this.dispatcher = dispatcher;
        simulation = Simulation.current();
        watcher = simulation != null ? null : Threads.daemon(this::watch, "motet-watcher-" + name);
        if (watcher != null) {
            watcher.start();
        }
    }

    /** Returns a time in nanoseconds. */
    long now() {
        return simulation == null ? System.nanoTime() : Motet.testkit_now(simulation.handle());
    }

    /** Returns a meter for a slice of the calling thread. executor: that of the actor. */
    Meter take(Executor executor) {
        if (Thread.currentThread() instanceof Pool.Worker worker) {
            if (worker.meter == null && worker.isOf(executor)) {
                worker.meter = borrow(false);
            }
            Meter own = worker.meter;
            if (own != null && own.owner == this && !own.isInUse) { // A slice can run inside another one.
                own.isInUse = true;
                return own;
            }
        }
        return borrow(runner.isBlocking(executor));
    }

    /** Ends the use of the result of {@link #take}. */
    void release(Meter meter) {
        meter.clear();
        if (meter.isInUse) {
            meter.isInUse = false;
        } else {
            giveBack(meter);
        }
    }

    /** Each thread begins its search at another place, so few threads share one. */
    private Meter borrow(boolean mayBlock) {
        Thread thread = Thread.currentThread();
        Meter meter = null;
        for (int i = 0, first = System.identityHashCode(thread); i < SPARE && meter == null; i++) {
            int place = (first + i) & (SPARE - 1);
            meter = spare.get(place) == null ? null : spare.getAndSet(place, null);
        }
        if (meter == null) {
            meter = new Meter(this, Motet.meter_open(dispatcher));
            open.add(meter);
        }
        meter.thread = thread;
        meter.setMayBlock(mayBlock);
        return meter;
    }

    /** Keeps a meter for another thread, or closes it. */
    void giveBack(Meter meter) {
        meter.thread = null;
        for (int i = 0, first = System.identityHashCode(Thread.currentThread()); i < SPARE; i++) {
            int place = (first + i) & (SPARE - 1);
            if (spare.get(place) == null && spare.compareAndSet(place, null, meter)) {
                if (ended) {
                    close(spare.getAndSet(place, null));
                }
                return;
            }
        }
        close(meter);
    }

    /** Ends the watcher. Closes the meters that are not in use, now and later. */
    void end() {
        ended = true;
        LockSupport.unpark(watcher);
        for (int place = 0; place < SPARE; place++) {
            close(spare.getAndSet(place, null));
        }
    }

    /** Returns the number of meters that are not closed. */
    int count() {
        return open.size();
    }

    private void close(Meter meter) {
        if (meter != null) {
            open.remove(meter);
            meter.close();
        }
    }

    private void watch() {
        Heap heap = new Heap();
        while (!ended) {
            LockSupport.parkNanos(TICK_NANOS);
            Thread.interrupted(); // It would end each pause at once.
            try {
                heap.report(dispatcher);
                open.forEach(this::tick);
            } catch (OutOfMemoryError noMemory) {
                // The next tick may have more.
            }
        }
    }

    private void tick(Meter meter) {
        long actor = meter.tick(Stacks::of);
        Cell slow = actor == 0 ? null : runner.cell(actor);
        if (slow != null) {
            slow.reportBacklog();
        }
    }
}
