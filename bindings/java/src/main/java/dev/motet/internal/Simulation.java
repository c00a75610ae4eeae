package dev.motet.internal;

import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs the systems of a test kit, which have no threads. While the thread of the kit waits for something, it runs all
 * actors, one after the other. If there is nothing left to do, the clock of the kit jumps to the next event.
 */
public final class Simulation implements AutoCloseable, Executor {
    /** The longest time of a wait without a limit. */
    public static final Duration LONGEST = Duration.ofHours(1);

    private static final int MOST_AT_ONCE = 1_000_000;
    private static final ThreadLocal<Simulation> CURRENT = new ThreadLocal<>();

    private long kit; // 0 after close()
    private final Simulation outer = CURRENT.get();
    private final List<BooleanSupplier> runners = new CopyOnWriteArrayList<>();
    private final List<Runnable> ready = new ArrayList<>(); // Under itself.
    private final SplittableRandom order;

    /** Creates a kit for the present thread, until it is closed. */
    public Simulation(long seed) {
        kit = Motet.testkit_new(seed);
        order = new SplittableRandom(seed);
        CURRENT.set(this);
    }

    /** Returns the kit of the present thread; null if there is none. */
    public static Simulation current() {
        return CURRENT.get();
    }

    @Override
    public void close() {
        CURRENT.set(outer);
        Motet.testkit_free(kit);
        kit = 0;
    }

    public long handle() {
        if (kit == 0) {
            throw new IllegalStateException("the test kit has ended; use it only inside TestKit.run");
        }
        return kit;
    }

    /** Adds a function that runs a part of the work of a system in Java, and returns whether there was any. */
    public void add(BooleanSupplier runner) {
        runners.add(runner);
    }

    /** Adds an actor that is ready. Each step runs one of them, which the seed chooses. */
    @Override
    public void execute(Runnable actor) {
        synchronized (ready) {
            ready.add(actor);
        }
    }

    /**
     * Runs all actors until a condition holds, at most this long. Returns false at once if the present thread has no kit.
     * The caller must then wait itself.
     */
    public static boolean runUntil(BooleanSupplier condition, Duration within) {
        Simulation simulation = CURRENT.get();
        if (simulation == null) {
            return false;
        }
        long now = Motet.testkit_now(simulation.kit);
        long span = Math.max(TimeUnit.NANOSECONDS.convert(within), 0);
        simulation.run(condition, now + Math.min(span, Long.MAX_VALUE - now));
        return true;
    }

    private void run(BooleanSupplier condition, long end) {
        for (int atOnce = 0; !condition.getAsBoolean(); atOnce++) {
            if (atOnce == MOST_AT_ONCE) {
                throw new IllegalStateException(
                        MOST_AT_ONCE + " things have happened without time passing: actors keep each other busy");
            }
            if (step()) {
                continue;
            }
            long left = end - Motet.testkit_now(kit);
            if (left <= 0) {
                return;
            }
            if (Motet.testkit_skip(kit, left) > 0) {
                atOnce = 0;
            }
        }
    }

    private boolean step() {
        boolean any = Motet.testkit_step(kit) == 1;
        for (BooleanSupplier runner : runners) {
            any |= runner.getAsBoolean();
        }
        Runnable actor = takeReady();
        if (actor != null) {
            actor.run();
        }
        return any || actor != null;
    }

    private Runnable takeReady() {
        synchronized (ready) {
            if (ready.isEmpty()) {
                return null;
            }
            Collections.swap(ready, order.nextInt(ready.size()), ready.size() - 1);
            return ready.removeLast();
        }
    }
}
