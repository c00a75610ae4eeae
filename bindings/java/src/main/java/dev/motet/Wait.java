package dev.motet;

import dev.motet.internal.Simulation;
import dev.motet.internal.ffi.Motet;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Waits in Java for events of the engine. A native call that waits would block the carrier thread of a virtual thread,
 * and would not notice an interrupt.
 */
final class Wait {
    private static final long SHORTEST_PAUSE = 50_000; // nanoseconds
    private static final long LONGEST_PAUSE = 20_000_000;

    private Wait() {}

    /**
     * Waits until a condition holds, at most this long. Returns whether it holds. The pause between two checks is at most
     * a quarter of the time that has passed.
     */
    static boolean until(BooleanSupplier condition, Duration within) {
        Meter meter = Meter.current();
        if (meter == null) {
            return poll(condition, within);
        }
        meter.setWaits(Motet.METER_WAITING);
        try {
            return poll(condition, within);
        } finally {
            meter.endWait();
        }
    }

    private static boolean poll(BooleanSupplier condition, Duration within) {
        if (Simulation.runUntil(condition, within)) {
            return condition.getAsBoolean();
        }
        long begin = System.nanoTime();
        while (!condition.getAsBoolean()) {
            long passed = System.nanoTime() - begin;
            if (passed >= TimeUnit.NANOSECONDS.convert(within)) {
                return false;
            }
            if (Thread.currentThread().isInterrupted()) {
                throw interrupted();
            }
            LockSupport.parkNanos(Math.clamp(passed / 4, SHORTEST_PAUSE, LONGEST_PAUSE));
        }
        return true;
    }

    /** Waits for the end of a thread, at most this long; negative: without limit. Returns whether it has ended. */
    static boolean forEnd(Thread thread, Duration within) {
        try {
            if (within.isNegative()) {
                thread.join();
            } else if (!within.isZero()) { // For join(), zero means no limit.
                thread.join(Math.max(TimeUnit.MILLISECONDS.convert(within), 1));
            }
            return !thread.isAlive();
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw interrupted();
        }
    }

    static CancellationException interrupted() {
        return new CancellationException("the thread was interrupted while it waited");
    }
}
