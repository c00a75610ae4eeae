package dev.motet;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Objects;

/**
 * When a reminder is due. Immutable. Times are rounded up to milliseconds. Several missed times cause one message. {@link
 * EntityContext#remind} checks the values.
 */
public final class Schedule {
    private static final long BELOW_MILLISECOND_NANOS = 999_999;

    private final String text;

    private Schedule(String text) {
        this.text = text;
    }

    /** Once, after a delay. */
    public static Schedule after(Duration delay) {
        return new Schedule("after " + millis(delay));
    }

    /** Once, at a time. One in the past is due at once. */
    public static Schedule at(Instant time) {
        return new Schedule("at " + time.plusNanos(BELOW_MILLISECOND_NANOS).toEpochMilli() + "ms");
    }

    /** Again and again, first after one interval. */
    public static Schedule every(Duration interval) {
        return new Schedule("every " + millis(interval));
    }

    /**
     * At the times of a cron expression: {@code Schedule.cron("0 6 1 * *", ZoneId.of("Europe/Berlin"))}.
     *
     * @param expression minute, hour, day, month and weekday
     * @param zone a zone of the IANA database, or {@link ZoneOffset#UTC}
     */
    public static Schedule cron(String expression, ZoneId zone) {
        String name = zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId();
        return new Schedule("cron " + Objects.requireNonNull(expression, "expression") + " " + name);
    }

    /** Whenever a node takes the actor over. So an entity starts without another message. */
    public static Schedule onStart() {
        return new Schedule("start");
    }

    /** Returns the schedule as the engine reads it, such as {@code every 60000ms}. */
    @Override
    public String toString() {
        return text;
    }

    private static String millis(Duration duration) {
        return duration.plusNanos(duration.isNegative() ? -BELOW_MILLISECOND_NANOS : BELOW_MILLISECOND_NANOS)
                        .toMillis() + "ms";
    }
}
