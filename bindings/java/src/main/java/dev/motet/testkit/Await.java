package dev.motet.testkit;

import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for a condition: in the time of a {@link TestKit} if it runs in one, otherwise in real time. */
public final class Await {
    private static final long BETWEEN_CHECKS_NS = 10_000_000;

    private Await() {}

    /** Waits for at most {@link Probe#PATIENCE}. */
    public static void until(BooleanSupplier condition) {
        until(condition, Probe.PATIENCE);
    }

    /**
     * Checks a condition every 10 ms until it is true. If it throws an AssertionError, it does not hold yet. Throws an
     * AssertionError after the time, or if the thread is interrupted.
     */
    public static void until(BooleanSupplier condition, Duration within) {
        long began = now();
        long limit = Math.max(TimeUnit.NANOSECONDS.convert(within), 0);
        while (true) {
            AssertionError cause = null;
            try {
                if (condition.getAsBoolean()) {
                    return;
                }
            } catch (AssertionError failure) {
                cause = failure;
            }
            long pause = Math.min(BETWEEN_CHECKS_NS, limit - (now() - began));
            if (pause <= 0 || Thread.currentThread().isInterrupted()) {
                throw new AssertionError("a condition did not hold within " + limit / 1_000_000 + " ms", cause);
            }
            if (!Simulation.runUntil(() -> false, Duration.ofNanos(pause))) {
                LockSupport.parkNanos(pause);
            }
        }
    }

    private static long now() {
        Simulation simulation = Simulation.current();
        return simulation != null ? Motet.testkit_now(simulation.handle()) : System.nanoTime();
    }
}
