package dev.motet;

import dev.motet.internal.ffi.Motet;
import dev.motet.ticket.FinishSpan;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * A unit of work in a trace. Until it is closed, it is the current span of the thread that has started it. Any
 * thread can close it, and spans can be closed in any order. With a {@link TraceBridge}, the rules of its library apply:
 * OpenTelemetry needs the same thread, and the innermost span first.
 */
public final class Span implements AutoCloseable {
    private final ActorSystem system;
    private final Scope own;
    private final Deque<Runnable> unshare = new ArrayDeque<>(0);
    private long handle;
    private Code code = Code.OK;
    private String text;

    Span(ActorSystem system, String name, byte[] parent) {
        long[] out = new long[1];
        Motet.span_start(system.handle(), name, parent, out);
        handle = out[0];
        this.system = system;
        own = Scope.enterSpan(readTrace());
        share();
    }

    /** Adds an attribute. It has no effect after {@link #handOff}: use the attributes of {@link FinishSpan}. */
    public synchronized Span set(String key, String value) {
        Motet.span_set(open(), key, value);
        return this;
    }

    /** Adds a key with its value to the baggage of all later messages. This must be the current span. */
    public Span setBaggage(String key, String value) {
        return changeBaggage(() -> Motet.span_set_baggage(handle, key, value));
    }

    /** Does the same with all members in the value of a baggage header (W3C Baggage). */
    public Span addBaggage(String header) {
        return changeBaggage(() -> Motet.span_add_baggage(handle, header));
    }

    /**
     * Reports that the work of this span has failed. It has no effect after {@link #handOff}: use the error of {@link
     * FinishSpan}.
     */
    public synchronized Span fail(Throwable error) {
        code = error instanceof MotetException told ? told.code() : Code.FAILED;
        text = error.toString().replace('\0', ' ');
        return this;
    }

    /** Returns the value of a traceparent header for this span. */
    public synchronized String traceparent() {
        return format(own.trace());
    }

    /**
     * Hands the span off, and returns its ticket. {@link #close} then no longer ends the span. Any node can finish it:
     * ask its actor /system/tickets a {@link FinishSpan} with the ticket.
     *
     * @throws IllegalStateException after {@link #fail}, because a ticket cannot carry a failure. The span stays open,
     *     and {@link #close} ends it as failed
     */
    public synchronized String handOff() {
        if (text != null) {
            throw new IllegalStateException("a failed span cannot be handed off; close it, or hand it off without "
                    + "fail() and put the error into its FinishSpan. The failure is " + text);
        }
        return text(out -> Motet.span_hand_off(open(), out));
    }

    /** Ends the span. */
    @Override
    public synchronized void close() {
        if (handle != 0) {
            own.end();
            unshare.forEach(Runnable::run);
            Motet.span_end(handle, code.number(), text);
            handle = 0;
        }
    }

    static boolean isSampled(byte[] trace) {
        return (trace[Motet.TRACE_SIZE - 1] & 1) != 0;
    }

    static String format(byte[] trace) {
        String traceparent = trace == null ? "" : Buffers.text(buffer -> Motet.trace_format(trace, buffer));
        return traceparent.isEmpty() ? null : traceparent; // A context can have only baggage.
    }

    /** The context in the value of a traceparent header; null if it is malformed. */
    static byte[] parse(String traceparent) {
        byte[] trace = new byte[Motet.TRACE_SIZE];
        return Motet.trace_parse(traceparent, trace) < 0 ? null : trace;
    }

    static String text(Consumer<long[]> call) {
        return new String(Codecs.take(call), StandardCharsets.UTF_8);
    }

    private synchronized Span changeBaggage(Runnable change) {
        open();
        if (Scope.current() != own) {
            throw new IllegalStateException("only the current span of a thread can change its baggage");
        }
        change.run();
        own.setTrace(readTrace());
        share();
        return this;
    }

    private void share() {
        Runnable restore = system.shareTrace(own.trace());
        if (restore != null) {
            unshare.push(restore);
        }
    }

    /** Returns a new array, because earlier messages can still have the previous one. */
    private byte[] readTrace() {
        byte[] trace = new byte[Motet.TRACE_SIZE];
        Motet.span_trace(handle).get(trace);
        return trace;
    }

    private long open() {
        if (handle == 0) {
            throw new IllegalStateException("the span is closed");
        }
        return handle;
    }
}
