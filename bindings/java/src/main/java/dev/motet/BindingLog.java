package dev.motet;

import java.lang.System.Logger.Level;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Writes the lines of this binding in one category, such as stack traces, if the settings of its system allow them.
 *
 * <p>A logger that blocks must not stop the handlers. So each line is written by a thread, for which the caller waits at
 * most a second. While that thread is stuck, lines are dropped and counted.
 */
final class BindingLog {
    private static final System.Logger LOGGER = System.getLogger("dev.motet");

    private final Level lowest;
    private final AtomicLong dropped = new AtomicLong();
    private volatile Thread stuck;

    BindingLog(Config config, String category) {
        lowest = Level.valueOf(config.get("log.category." + category).toUpperCase(Locale.ROOT));
    }

    /** thrown: null for a line without a stack trace. */
    void write(Level level, Supplier<String> text, Throwable thrown) {
        if (level.getSeverity() < lowest.getSeverity() || !LOGGER.isLoggable(level)) {
            return;
        }
        Thread last = stuck;
        if (last != null && last.isAlive()) {
            dropped.incrementAndGet();
            return;
        }
        String line = text.get();
        long before = dropped.getAndSet(0);
        Thread thread = new Thread(() -> {
            if (before > 0) {
                LOGGER.log(Level.WARNING, before + " lines of the log were dropped: the logger was blocked");
            }
            LOGGER.log(level, line, thrown);
        }, "motet-log");
        thread.setDaemon(true);
        thread.start();
        if (!awaitLogger(thread)) {
            stuck = thread;
        }
    }

    /** Waits at most a second for a thread that calls a logger. Returns whether it has ended. */
    static boolean awaitLogger(Thread thread) {
        boolean interrupted = Thread.interrupted();
        try {
            thread.join(1000);
        } catch (InterruptedException again) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }
}
