package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.concurrent.atomic.AtomicBoolean;

/** A log of the engine, and the thread that passes its lines to a logger of the program. */
final class LogReader {
    private final long handle = Motet.log_new();
    private final AtomicBoolean released = new AtomicBoolean();
    private final Thread thread;
    private volatile long written;

    LogReader(System.Logger logger) {
        thread = new Thread(() -> read(logger), "motet-log");
        thread.setDaemon(true);
        thread.start();
    }

    long handle() {
        return handle;
    }

    /** Returns when the last line has been written, unless the logger is blocked. */
    void close() {
        Motet.log_close(handle);
        release();
        long before;
        do {
            before = written;
        } while (!BindingLog.awaitLogger(thread) && written != before);
    }

    /** Frees the log when both close() and the thread are done with it. */
    private void release() {
        if (released.getAndSet(true)) {
            Motet.log_free(handle);
        }
    }

    private void read(System.Logger logger) {
        long[] line = new long[1];
        while (take(line)) {
            try {
                logger.log(
                        level(Motet.log_line_level(line[0])),
                        Motet.log_line_system(line[0]) + ": " + Motet.log_line_text(line[0]));
            } catch (RuntimeException ofTheLogger) {
                ofTheLogger.printStackTrace();
            } finally {
                Motet.log_line_free(line[0]);
                written++;
            }
        }
        release();
    }

    private boolean take(long[] line) {
        try {
            Motet.log_take(handle, -1, line);
            return true;
        } catch (MotetException.Closed ended) {
            return false;
        }
    }

    private static System.Logger.Level level(int number) {
        return switch (number) {
            case Motet.LOG_DEBUG -> System.Logger.Level.DEBUG;
            case Motet.LOG_INFO -> System.Logger.Level.INFO;
            case Motet.LOG_WARNING -> System.Logger.Level.WARNING;
            default -> System.Logger.Level.ERROR;
        };
    }
}
