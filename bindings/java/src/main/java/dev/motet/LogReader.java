package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.System.Logger.Level;
import java.lang.ref.Reference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A log of the engine, and the thread that passes its lines to a logger of the program. No other thread calls that. */
final class LogReader {
    /** The levels by their numbers in the engine. */
    static final List<Level> LEVELS = List.of(Level.DEBUG, Level.INFO, Level.WARNING, Level.ERROR);
    /** For how many of its last lines this binding keeps the exception. The logger gets older ones as text. */
    private static final int MOST_EXCEPTIONS = 1000;

    private final long handle = Motet.log_new();
    private final String system;
    private final System.Logger logger;
    private final boolean isDefault;
    private final AtomicLong tags = new AtomicLong();
    private final Map<Long, Throwable> waiting = new ConcurrentHashMap<>(); // by the tag of their line
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Selects this log for the next system that is started with the configuration. */
    LogReader(Config config) {
        Handles.freeWith(this, handle, Motet::log_free);
        system = config.get("system.name");
        isDefault = config.logger() == null;
        logger = isDefault ? System.getLogger("dev.motet") : config.logger();
        Motet.config_set_log(config.handle(), handle);
        Threads.daemon(this::read, "motet-log").start();
    }

    /** Puts a line among those of the engine. thrown: null for none. */
    void add(Level level, String category, String text, Throwable thrown) {
        long tag = tags.incrementAndGet();
        StringWriter whole = new StringWriter().append(text.replace("\n", "\\n"));
        if (thrown != null) {
            thrown.printStackTrace(new PrintWriter(whole.append('\n')));
            if (!closed.get()) {
                waiting.put(tag, thrown);
            }
        }
        waiting.remove(tag - MOST_EXCEPTIONS);
        Motet.log_add(
                handle,
                LEVELS.indexOf(level),
                system,
                category,
                whole.toString().stripTrailing().replace('\0', ' '),
                tag);
        Reference.reachabilityFence(this);
    }

    /** Called when the JVM ends. java.util.logging then removes its handlers, and the default logger would lose lines. */
    void beforeExit() {
        if (isDefault) {
            close();
        }
    }

    /** Returns when the last line has been written, unless the logger is blocked. Later lines go to standard error. */
    void close() {
        if (!closed.getAndSet(true)) {
            Motet.log_flush(handle);
            Motet.log_close(handle);
            Reference.reachabilityFence(this);
        }
    }

    private void read() {
        long[] line = new long[1];
        while (take(line)) {
            try {
                write(line[0]);
            } catch (RuntimeException ofTheLogger) {
                ofTheLogger.printStackTrace();
            } finally {
                Motet.log_line_free(line[0]); // The engine now counts it as written.
            }
        }
        waiting.clear();
        Reference.reachabilityFence(this);
    }

    private void write(long line) {
        Level level = LEVELS.get(Motet.log_line_level(line));
        long tag = Motet.log_line_tag(line);
        Throwable thrown = waiting.remove(tag);
        // An operator has asked for this line, but a System.Logger cannot be made to write below its level.
        boolean bypasses = tag < 0 && !logger.isLoggable(level);
        // With its defaults, java.util.logging would write no time zone.
        if (bypasses || (isDefault && isJavaUtilLogging() && !JavaUtilLogging.isSetUp())) {
            if (bypasses || logger.isLoggable(level)) {
                Motet.log_add(
                        0,
                        Motet.log_line_level(line),
                        system,
                        Motet.log_line_category(line),
                        Motet.log_line_text(line),
                        0);
            }
        } else if (thrown != null) {
            logger.log(level, Motet.log_line_text(line).split("\n", 2)[0], thrown); // as the engine has escaped it
        } else {
            logger.log(level, Motet.log_line_system(line) + ": " + Motet.log_line_text(line));
        }
    }

    private boolean isJavaUtilLogging() {
        return "java.logging".equals(logger.getClass().getModule().getName());
    }

    private boolean take(long[] line) {
        try {
            Motet.log_take(handle, -1, line);
            return true;
        } catch (MotetException.Closed ended) {
            return false;
        }
    }
}
