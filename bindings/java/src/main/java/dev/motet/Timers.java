package dev.motet;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The timers of one instance, by key. The engine keeps the time, and knows each by a number; here are the messages, which
 * never leave the actor. A cancelled or replaced timer delivers nothing more.
 */
final class Timers {
    private record Timer(Object key, Supplier<Object> message, boolean once) {}

    private final ActorRunner runner;
    private final long actor;
    private final Map<Object, Long> numbers = new HashMap<>();
    private final Map<Long, Timer> timers = new HashMap<>();
    private long last;
    private Duration receiveTimeout = Duration.ZERO;

    Timers(ActorRunner runner, long actor) {
        this.runner = runner;
        this.actor = actor;
    }

    /** Sends a message once, or again and again when interval is not null. */
    void start(Object key, Object message, Duration delay, Duration interval, boolean fixedRate, byte[] trace) {
        if (interval != null && interval.isZero()) { // Which for the engine means once.
            throw MotetException.of(Code.INVALID, "the interval of timer " + key + " must be above 0");
        }
        Timer timer = new Timer(key, runner.types().snapshot(message), interval == null);
        long number = numbers.getOrDefault(key, last + 1);
        byte[] payload = ByteBuffer.allocate(Long.BYTES).putLong(number).array();
        runner.startTimer(actor, number, delay, interval, fixedRate, payload, trace);
        last = Math.max(last, number);
        numbers.put(key, number);
        timers.put(number, timer);
    }

    void cancel(Object key) {
        Long number = numbers.remove(key);
        if (number != null) {
            timers.remove(number);
            runner.cancelTimer(actor, number);
        }
    }

    void setReceiveTimeout(Duration timeout) {
        runner.setReceiveTimeout(actor, timeout);
        receiveTimeout = timeout;
    }

    /** The instance has ended, and for the engine its timers with it. */
    void clear() {
        numbers.clear();
        timers.clear();
        receiveTimeout = Duration.ZERO;
    }

    /** The engine does not see direct messages, so it is told that the actor was not idle. */
    void restartReceiveTimeout() {
        if (!receiveTimeout.isZero()) {
            try {
                runner.setReceiveTimeout(actor, receiveTimeout);
            } catch (MotetException closed) {
                // The system has closed while the handler ran.
            }
        }
    }

    /** The message of a tick; null when it is of no timer. */
    Object take(byte[] payload) {
        Timer timer = payload.length == Long.BYTES
                ? timers.get(ByteBuffer.wrap(payload).getLong())
                : null;
        if (timer == null) {
            return null;
        }
        if (timer.once()) {
            timers.remove(numbers.remove(timer.key()));
        }
        return timer.message().get();
    }
}
