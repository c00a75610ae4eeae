package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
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
    /** The stashed messages that have no encoding, by negative numbers. They outlast the instance, as the stash does. */
    private final Map<Long, Object> stashed = new HashMap<>();

    private long last;
    private long lastStashed;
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
        Types.Outgoing sent = message instanceof PoisonPill || message instanceof Kill
                ? runner.types().outgoing(message)
                : tick(number);
        long first = TimeUnit.NANOSECONDS.convert(delay); // At most 292 years.
        long pause = interval == null ? 0 : TimeUnit.NANOSECONDS.convert(interval);
        Motet.dispatcher_timer(
                runner.dispatcher(),
                actor,
                number,
                first,
                pause,
                fixedRate ? 1 : 0,
                sent.type(),
                sent.payload(),
                trace);
        last = Math.max(last, number);
        numbers.put(key, number);
        timers.put(number, timer);
    }

    void cancel(Object key) {
        Long number = numbers.remove(key);
        if (number != null) {
            timers.remove(number);
            Motet.dispatcher_timer_cancel(runner.dispatcher(), actor, number);
        }
    }

    void setReceiveTimeout(Duration timeout) {
        Motet.dispatcher_receive_timeout(runner.dispatcher(), actor, TimeUnit.NANOSECONDS.convert(timeout));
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
                setReceiveTimeout(receiveTimeout);
            } catch (MotetException closed) {
                // The system has closed while the handler ran.
            }
        }
    }

    /** The message of a tick; null when it is of no timer. */
    Object take(byte[] payload) {
        long number = payload.length == Long.BYTES ? ByteBuffer.wrap(payload).getLong() : 0;
        Timer timer = timers.get(number);
        if (timer == null) {
            return stashed.remove(number);
        }
        if (timer.once()) {
            timers.remove(numbers.remove(timer.key()));
        }
        return timer.message().get();
    }

    /** Stashes the message of a timer. If it has no encoding, it stays here, and a tick stands for it. */
    void stash(Object message, Consumer<Types.Outgoing> push) {
        if (runner.types().hasType(message)) {
            push.accept(runner.types().outgoing(message));
        } else {
            push.accept(tick(--lastStashed));
            stashed.put(lastStashed, message);
        }
    }

    private Types.Outgoing tick(long number) {
        return new Types.Outgoing(
                runner.tickType(),
                ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }
}
