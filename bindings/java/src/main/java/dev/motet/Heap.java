package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;

/** Tells the engine how much of the heap the collector cannot free. It must work when no object can be allocated. */
final class Heap {
    private final Runtime runtime = Runtime.getRuntime();
    private OldObjects old; // Loading it takes time, which a program with a roomy heap never spends.
    private boolean isReported;

    void report(long dispatcher) {
        long limit = runtime.maxMemory();
        long used = runtime.totalMemory() - runtime.freeMemory(); // With garbage.
        boolean isCrowded = used > limit / 2;
        if (isCrowded || isReported) {
            isReported = isCrowded;
            try {
                old = old == null ? new OldObjects() : old;
                MemoryUsage collected = old.afterCollection();
                if (collected != null) {
                    used = Math.min(used, collected.getUsed());
                    limit = collected.getMax() > 0 ? collected.getMax() : limit;
                }
            } catch (OutOfMemoryError | LinkageError unavailable) {
                // The heap is full, or this runtime lacks the module java.management. Then the garbage counts too.
            }
            Motet.meter_heap(dispatcher, used, limit);
        }
    }

    /** The part of the heap in which objects stay. Once that is full, each collection is a full one. */
    private static final class OldObjects {
        private MemoryPoolMXBean pool;

        OldObjects() {
            for (MemoryPoolMXBean each : ManagementFactory.getMemoryPoolMXBeans()) {
                if (each.getType() == MemoryType.HEAP && each.isUsageThresholdSupported()) {
                    pool = each;
                }
            }
        }

        MemoryUsage afterCollection() {
            return pool == null ? null : pool.getCollectionUsage();
        }
    }
}
