package dev.motet;

import java.util.logging.ConsoleHandler;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;

/** The only class that needs the module java.logging, which a runtime can lack. */
final class JavaUtilLogging {
    private static final String FORMAT = "java.util.logging.SimpleFormatter.format";

    private JavaUtilLogging() {}

    /** Returns whether the program has chosen where the lines of the logger dev.motet go, or their form. */
    static boolean isSetUp() {
        if (Stream.of("java.util.logging.config.file", "java.util.logging.config.class", FORMAT)
                        .anyMatch(key -> System.getProperty(key) != null)
                || LogManager.getLogManager().getProperty(FORMAT) != null) {
            return true;
        }
        Logger logger = Logger.getLogger("dev.motet");
        for (; logger.getParent() != null; logger = logger.getParent()) {
            if (logger.getHandlers().length > 0 || !logger.getUseParentHandlers() || logger.getFilter() != null) {
                return true;
            }
        }
        java.util.logging.Handler[] handlers = logger.getHandlers();
        return handlers.length != 1
                || handlers[0].getClass() != ConsoleHandler.class
                || handlers[0].getFilter() != null
                || handlers[0].getFormatter().getClass() != SimpleFormatter.class
                || !java.util.logging.Level.INFO.equals(handlers[0].getLevel());
    }
}
